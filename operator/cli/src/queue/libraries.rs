//! The queues that job libraries keep in caches and databases. Only the pools know that they exist.

use anyhow::{Context as _, anyhow, bail};
use kube::ResourceExt as _;
use orlop_contract::{cache, postgres};
use orlop_crds::{BindingReference, WorkerPool, app_service::UseTarget};
use orlop_job_queues::Session;
use orlop_plan::{
    Password,
    job_queues::{Question, QueueCount, RedisQueues, Subject},
    labels,
};

use crate::{cluster::Cluster, forward, object::AnyObject};

/// A pool whose jobs are in a cache or a database.
pub(super) struct Pool {
    /// Name of that tier.
    pub(super) tier: String,
    object: WorkerPool,
}

/// Those of the namespace, or only those of an application or a tier.
pub(super) async fn pools(owner: Option<&String>, cluster: &Cluster) -> anyhow::Result<Vec<Pool>> {
    let mut pools = Vec::new();
    for stored in forward::step("find the pools", cluster.labelled("WorkerPool", "")).await? {
        if let AnyObject::WorkerPool(pool) = &stored.object
            && let UseTarget::Cache(tier) | UseTarget::Database(tier) = pool.spec.source.target()
            && owner.is_none_or(|owner| {
                owner == tier || pool.labels().get(labels::PART_OF) == Some(owner)
            })
        {
            pools.push(Pool {
                tier: tier.to_owned(),
                object: WorkerPool::clone(pool),
            });
        }
    }
    Ok(pools)
}

impl Pool {
    /// The jobs of a query have the name of the pool.
    pub(super) fn queues(&self) -> Vec<String> {
        let source = self.object.spec.source.redis.as_ref();
        source.map_or_else(
            || vec![self.object.name_any()],
            |source| source.queues.clone(),
        )
    }

    /// The numbers in the order of [`Self::queues`].
    pub(super) async fn count(&self, cluster: &Cluster) -> anyhow::Result<Vec<QueueCount>> {
        let count = async {
            let (pod, port, subject) = self.server(cluster).await?;
            let binding = BindingReference::of(&self.tier).name;
            let question = Question {
                user: forward::secret(&binding, "username", cluster).await?,
                password: Password::new(forward::secret(&binding, "password", cluster).await?),
                subject,
            };
            let failed = |failure| anyhow!("{} {failure}", self.tier);
            let stream = forward::connect(&pod, port, cluster).await?;
            let mut session = Session::open(&question, stream).await.map_err(failed)?;
            anyhow::Ok(session.count().await.map_err(failed)?.queues)
        };
        forward::step(
            &format!("count the jobs of {}", self.object.name_any()),
            Box::pin(count),
        )
        .await
    }

    /// Pod and port of the tier's primary, and what it is asked.
    async fn server(&self, cluster: &Cluster) -> anyhow::Result<(String, u16, Subject)> {
        let (source, name) = (&self.object.spec.source, &self.tier);
        let kind = source
            .redis
            .as_ref()
            .map_or("DatabaseTier", |_| "CacheTier");
        let stored = cluster.get(kind, name, cluster.namespace()).await?;
        let stored = stored.with_context(|| format!("there is no {kind} '{name}'"))?;
        match (stored.object, &source.redis, &source.postgres) {
            (AnyObject::CacheTier(tier), Some(source), _) if tier.spec.external.is_none() => {
                let queues = RedisQueues::new(source, &self.object.name_any(), 0);
                Ok((
                    orlop_plan::cache::primary_pod(&tier),
                    cache::PORT,
                    Subject::Redis(queues),
                ))
            }
            (AnyObject::DatabaseTier(tier), _, Some(source)) if tier.spec.external.is_none() => {
                let primary = tier.status.and_then(|status| status.primary);
                let subject = Subject::Postgres {
                    database: postgres::DATABASE.to_owned(),
                    query: source.query.clone(),
                };
                Ok((
                    primary
                        .with_context(|| format!("{name} has not started"))?
                        .pod,
                    postgres::PORT,
                    subject,
                ))
            }
            _ => bail!(
                "{name} is external, so only the operator reaches it: see the metric orlop_pool_waiting_jobs"
            ),
        }
    }
}
