//! Validation of a Restore.

use jiff::Timestamp;
use orlop_contract::backup::Target;
use orlop_crds::{
    DeletionPolicy, Restore, RestoreSpec, RestoreStatus,
    restore::{RestoreOrigin, RestoreTarget},
};

use crate::{Invalid, Settings, tier::Tier};

/// A validated Restore.
#[derive(Clone, Debug)]
pub struct ValidatedRestore {
    pub(super) identity: Tier,
    /// Name of the DatabaseTier whose data is replaced, or that of the volume.
    pub(super) subject: String,
    pub(super) is_volume: bool,
    pub(super) from: RestoreOrigin,
    /// A backup is the name of a Backup or a label.
    pub(super) target: Target,
    pub(super) is_confirmed: bool,
    pub(super) settings: Settings,
    pub(super) recorded: RestoreStatus,
}

pub(super) fn validate(object: &Restore, settings: &Settings) -> Result<ValidatedRestore, Invalid> {
    let RestoreSpec {
        database: _,
        volume,
        from,
        to,
        confirmed,
    } = &object.spec;
    Ok(ValidatedRestore {
        identity: Tier::new("Restore", &object.metadata, DeletionPolicy::Delete)?,
        subject: object.spec.subject().to_owned(),
        is_volume: volume.is_some(),
        from: from.clone().unwrap_or_default(),
        target: to.as_ref().map_or(Ok(Target::Latest), target)?,
        is_confirmed: *confirmed,
        settings: settings.clone(),
        recorded: object.status.clone().unwrap_or_default(),
    })
}

fn target(
    RestoreTarget {
        time,
        backup,
        point,
    }: &RestoreTarget,
) -> Result<Target, Invalid> {
    match (time, backup, point) {
        (Some(text), None, None) => parse_time(text).map(Target::Time).ok_or_else(|| {
            let message = "must be a time with its offset, such as 2026-03-01T14:30:00+01:00 or \
                           2026-03-01 13:30:00 UTC";
            Invalid::new("spec.to.time", message)
        }),
        (None, Some(backup), None) => Ok(Target::Backup(backup.clone())),
        (None, None, Some(point)) => Ok(Target::Point(point.clone())),
        _ => {
            let message = "must have exactly one of `time`, `backup`, `point`";
            Err(Invalid::new("spec.to", message))
        }
    }
}

/// Accepts RFC 3339, and what PostgreSQL writes in results and in its log. A time without an offset
/// is refused, because a guess could lose hours of data.
fn parse_time(text: &str) -> Option<Timestamp> {
    let text = text.trim().replace(" UTC", "Z");
    text.replace(" +", "+").replace(" -", "-").parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_usual_spellings_of_a_time_are_equal() {
        for text in [
            "2026-03-01T13:30:00Z",
            "2026-03-01T14:30:00+01:00",
            "2026-03-01 13:30:00.000 UTC",
            "2026-03-01 14:30:00.000000+01",
            "2026-03-01 08:30:00 -0500",
            " 2026-03-01t13:30z\r\n",
        ] {
            let time = parse_time(text).map(|time| time.to_string());
            assert_eq!(time.as_deref(), Some("2026-03-01T13:30:00Z"), "{text}");
        }
    }

    #[test]
    fn a_time_without_an_offset_is_refused() {
        for text in ["2026-03-01 13:30:00", "2026-03-01", "01/03/2026 13:30 CET"] {
            assert_eq!(parse_time(text), None, "{text}");
        }
    }
}
