//! Pools whose jobs are in a cache or in a database: where the operator counts them, and what it reports.

use std::time::Duration;

use jiff::Timestamp;
use orlop_contract::{
    cache::{DIRECT_AUTHORITY, DIRECT_URI, PORT, SCHEMES},
    postgres,
    url::Url,
};
use orlop_crds::{
    BindingReference,
    worker_pool::{PostgresSource, RedisSource, Scale},
};

use super::{
    rq_scheduler,
    validate::{Size, ValidatedPool},
};
use crate::{
    JobQueuesSource, Observed, Password,
    kinds::cache,
    names,
    protocols::job_queues::{JobQueuesReading, Question, RedisQueues, Subject},
    tier::{credentials, external::AUTHORITY},
};

/// Sidekiq lists its running jobs every 10 seconds, so each listed job seems to take that long.
const LONG_AFTER_MIN: Duration = Duration::from_secs(15);

/// `None` while the tier or its binding is missing.
///
/// Only the address of an external server comes from the binding. So an edited Secret cannot lead the operator
/// away from a server that Orlop runs.
pub(super) fn source(pool: &ValidatedPool, observed: &Observed) -> Option<JobQueuesSource> {
    let binding = observed.secret(&BindingReference::of(&pool.tier.name).name)?;
    let entry = |key: &str| credentials::text(binding, key);
    match &pool.source.redis {
        Some(source) => of_cache(pool, source, entry, observed),
        None => of_database(pool, pool.source.postgres.as_ref()?, entry, observed),
    }
}

/// The operator asks the server itself, because a proxy may only admit TLS with a certificate for another name.
fn of_cache(
    pool: &ValidatedPool,
    source: &RedisSource,
    entry: impl Fn(&str) -> Option<String>,
    observed: &Observed,
) -> Option<JobQueuesSource> {
    let tier = observed.cache(&source.cache)?;
    let is_external = tier.spec.external.is_some();
    let url = Url::parse(
        &entry(if is_external { DIRECT_URI } else { "uri" })?,
        SCHEMES,
    )?;
    let (user, password) = url.credentials.unwrap_or_default();
    let database = url.path.trim_start_matches('/').parse().unwrap_or(0);
    let question = Question {
        user,
        password: Password::new(password),
        subject: Subject::Redis(RedisQueues::new(source, &pool.identity.name, database)),
    };
    let service = format!("{}.{}-nodes", cache::primary_pod(tier), source.cache);
    let mut server = own_server(pool, &service, PORT, question);
    if is_external {
        (server.host, server.port) = (url.host, url.port);
        server.authorities = url
            .has_tls
            .then(|| entry(DIRECT_AUTHORITY).unwrap_or_default());
    }
    Some(server)
}

fn of_database(
    pool: &ValidatedPool,
    source: &PostgresSource,
    entry: impl Fn(&str) -> Option<String>,
    observed: &Observed,
) -> Option<JobQueuesSource> {
    let question = Question {
        user: entry("username")?,
        password: Password::new(entry("password")?),
        subject: Subject::Postgres {
            database: entry("database")?,
            query: source.query.clone(),
        },
    };
    let mut server = own_server(pool, &source.database, postgres::PORT, question);
    if observed.database(&source.database)?.spec.external.is_some() {
        // A port that is no number is reported as one that does not answer.
        (server.host, server.port) = (entry("host")?, entry("port")?.trim().parse().unwrap_or(0));
        let uri = entry("uri")?;
        let needs_tls = uri.contains("sslmode=require") || uri.contains("sslmode=verify");
        server.authorities = entry(AUTHORITY).or_else(|| needs_tls.then(String::new));
    }
    Some(server)
}

fn own_server(
    pool: &ValidatedPool,
    service: &str,
    port: u16,
    question: Question,
) -> JobQueuesSource {
    JobQueuesSource {
        host: names::host(service, &pool.identity.namespace, &pool.cluster_domain),
        port,
        authorities: None,
        question,
        service_time: match &pool.size {
            Size::Scaled(policy) => policy.expected_service_time,
            Size::Fixed(_) => {
                Duration::from_millis(Scale::DEFAULT_EXPECTED_SERVICE_TIME.as_millis())
            }
        },
        long_after: Duration::from_millis(pool.drain.as_millis() / 2).max(LONG_AFTER_MIN),
    }
}

/// What is doubtful about a pool that works. A missing queue is no failure, because the program may only create it
/// with its first job.
pub(super) fn warning(
    pool: &ValidatedPool,
    reading: &JobQueuesReading,
    now: Timestamp,
) -> Option<String> {
    let (cache, missing) = (&pool.tier.name, reading.missing());
    let mut remarks = Vec::new();
    if !missing.is_empty() {
        let others: Vec<_> = reading.others.iter().map(String::as_str).collect();
        let others = if others.is_empty() {
            "no other queue of that library".to_owned()
        } else {
            format!("'{}'", others.join("', '"))
        };
        remarks.push(format!(
            "no queue '{}' has appeared in cache '{cache}', which has {others}; if this lasts, compare \
             `queues`, `library`, `database` and `prefix` in `source.redis` with your program",
            missing.join("' or '")
        ));
    }
    let paused = reading.queues.iter().filter(|queue| queue.is_paused);
    remarks.extend(paused.map(|queue| format!("the queue '{}' is paused", queue.name)));
    if rq_scheduler::missing_since(reading, now).is_some() {
        remarks.push(
            "delayed jobs are due, and no worker runs the scheduler of RQ; if this lasts, start the workers with \
             `--with-scheduler`"
                .to_owned(),
        );
    }
    if reading.evicts_jobs {
        remarks.push(format!(
            "cache '{cache}' removes jobs when it is full: set its `maxmemory-policy` to `noeviction`"
        ));
    }
    (!remarks.is_empty()).then(|| remarks.join("; "))
}
