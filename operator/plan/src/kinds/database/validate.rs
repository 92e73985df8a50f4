//! Validation of a DatabaseTier.

use orlop_crds::{
    DatabaseTier, Quantity,
    database_tier::{EffectiveDatabase, Postgres, PostgresVersion},
    pod::{PodOptions, Resources},
};

use crate::{
    Invalid, Settings,
    engine::validation,
    kinds::tier::{Storage, Tier, Volumes},
};

/// A validated DatabaseTier.
#[derive(Clone, Debug)]
pub struct ValidatedDatabase {
    pub(super) tier: Tier,
    pub(super) engine: Engine,
    pub(super) cluster_domain: String,
}

impl ValidatedDatabase {
    /// `None` for an external database.
    pub(super) fn volumes(&self) -> Option<&Volumes> {
        match &self.engine {
            Engine::Postgres(postgres) => Some(&postgres.volumes),
            Engine::External { .. } => None,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) enum Engine {
    Postgres(Box<ValidatedPostgres>),
    /// A database outside Orlop.
    External {
        /// Secret with its binding.
        secret_name: String,
    },
}

/// A PostgreSQL server that Orlop runs.
#[derive(Clone, Debug)]
pub(super) struct ValidatedPostgres {
    pub(super) image: String,
    pub(super) version: PostgresVersion,
    pub(super) volumes: Volumes,
    pub(super) resources: Option<Resources>,
    pub(super) pods: PodOptions,
}

/// Repeats the checks of the schema whose violation would do harm. An object may have been stored
/// under another version of the definition.
pub(super) fn validate(
    object: &DatabaseTier,
    settings: &Settings,
) -> Result<ValidatedDatabase, Invalid> {
    let spec = &object.spec;
    let tier = Tier::new("DatabaseTier", &object.metadata, spec.deletion())?;
    let status = object.status.as_ref();
    let fixed = status.and_then(|status| status.effective.as_ref());
    let engine = match (&spec.postgres, &spec.external) {
        (Some(declared), None) => {
            Engine::Postgres(Box::new(postgres(declared, &spec.pods, fixed, settings)?))
        }
        (None, Some(external)) if fixed.is_none() => Engine::External {
            secret_name: external.secret_name.clone(),
        },
        (None, Some(_)) => {
            let message = "must not replace `postgres`, whose data would be left behind; create another database";
            return Err(Invalid::new("spec.external", message));
        }
        _ => {
            let message = "must have exactly one of `postgres`, `external`";
            return Err(Invalid::new("spec", message));
        }
    };
    Ok(ValidatedDatabase {
        tier,
        engine,
        cluster_domain: settings.cluster_domain.clone(),
    })
}

/// `fixed`: values of the existing database. They stay when the defaults change.
fn postgres(
    declared: &Postgres,
    pods: &PodOptions,
    fixed: Option<&EffectiveDatabase>,
    settings: &Settings,
) -> Result<ValidatedPostgres, Invalid> {
    let Postgres {
        image,
        version,
        storage,
        storage_class_name,
        resources,
    } = declared;
    let default_image = fixed.map_or(&settings.images.postgres, |fixed| &fixed.image);
    let version = match (version, fixed) {
        (Some(version), Some(fixed)) if *version != fixed.version => {
            let fixed = fixed.version.as_str();
            let message =
                format!("must stay '{fixed}': it cannot be changed once the database exists");
            return Err(Invalid::new("spec.postgres.version", message));
        }
        (_, Some(fixed)) => fixed.version,
        (_, None) => declared.version(),
    };
    let volumes = Volumes::new(
        storage.as_ref(),
        &Quantity::new(Postgres::DEFAULT_STORAGE),
        storage_class_name.as_ref(),
        fixed.map(|it| Storage::new(&it.storage, it.storage_class_name.as_ref())),
    );
    Ok(ValidatedPostgres {
        image: validation::image("spec.postgres.image", image.as_ref(), default_image)?,
        version,
        volumes,
        resources: resources.clone(),
        pods: pods.clone(),
    })
}
