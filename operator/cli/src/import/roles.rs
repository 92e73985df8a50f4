//! What a program is, judging by its command: a worker on a queue, a scheduler, or a task that ends.

use serde_json::{Value, json};

use super::{Notes, container::Container, environment::Mention, tiers::Engine};

const WORKERS_MAX: u32 = 5;
/// Options of `rq worker` that take no value.
const RQ_SWITCHES: [&str; 8] = [
    "-b",
    "--burst",
    "-q",
    "--quiet",
    "-s",
    "--with-scheduler",
    "-v",
    "--verbose",
];

/// A scheduler would send each task twice while two revisions run.
pub(super) fn is_scheduler(program: &Container) -> bool {
    let words = program.words();
    // A name or a word of the command, such as `beat`, `celerybeat` or `start-celerybeat`.
    let is_beat = |word: &str| word == "beat" || word.ends_with("celerybeat");
    let is_celery_beat = program
        .name
        .split('-')
        .chain(words.iter().copied())
        .any(is_beat);
    let is_worker_with_beat = program.runs(&["celery"]) && program.runs(&["--beat", "-B"]);
    // The main process of n8n starts its scheduled workflows.
    let is_main_of_n8n =
        program.image_name().ends_with("n8n") && matches!(words[..], [] | ["start"]);
    is_celery_beat || is_worker_with_beat || is_main_of_n8n
}

pub(super) fn waits_for_end(program: &Container, task: &Container) -> bool {
    program
        .depends_on(task)
        .and_then(|entry| entry.text_of("condition"))
        == Some("service_completed_successfully")
}

pub(super) fn is_migration(program: &Container) -> bool {
    program.name.contains("migrat")
        || program
            .words()
            .last()
            .is_some_and(|word| word.ends_with("migrate") && !word.starts_with('-'))
}

/// Whether a program ends by itself. As a service, it would be started again and again.
pub(super) fn is_task(program: &Container) -> bool {
    is_migration(program)
        || program.rest.text_of("restart") == Some("no")
        || !program.is_restarted && program.is_called(&["bootstrap", "init", "seed", "setup"])
}

/// The values of an option, as in `-Q a,b`, `-Qa` or `--queues=a`.
fn option<'a>(words: &[&'a str], names: &[&str]) -> Vec<&'a str> {
    let following = words.iter().skip(1).chain(&[""]);
    let pairs = words.iter().zip(following).map(|(word, next)| {
        let joined = word
            .split_at_checked(2)
            .filter(|(name, value)| names.contains(name) && !value.is_empty());
        word.split_once('=').or(joined).unwrap_or((word, next))
    });
    pairs
        .filter(|(name, _)| names.contains(name))
        .flat_map(|(_, value)| value.split(','))
        .collect()
}

/// What a worker takes jobs from, and how it behaves by default.
struct Worker<'a> {
    library: &'static str,
    /// The queues of its command.
    named: Vec<&'a str>,
    /// Its queues if the command names none.
    usual: &'static [&'static str],
    concurrency: u32,
    /// Whether one worker must run also while these queues are empty.
    must_run_when_idle: bool,
}

/// `None` if the program is no worker of a known library. Each product comes before the library that it uses.
fn worker<'a>(program: &Container, words: &[&'a str]) -> Option<Worker<'a>> {
    let is_worker_of = |product: &str| words.contains(&"worker") && words.contains(&product);
    let is_of = |product: &str| program.image.contains(product) || words.contains(&product);
    let is_rq = words.contains(&"rqworker") || is_worker_of("rq");
    let of = |library, named| Worker {
        library,
        named,
        usual: &["default"],
        concurrency: 1,
        must_run_when_idle: false,
    };
    Some(if is_worker_of("celery") && is_of("airflow") {
        Worker {
            concurrency: 16,
            ..of("Celery", option(words, &["-q", "--queues"]))
        }
    } else if is_worker_of("celery") {
        Worker {
            usual: &["celery"],
            ..of("Celery", option(words, &["-Q", "--queues"]))
        }
    } else if words.contains(&"sidekiq") {
        // Each name can have a weight. There are usually further queues, and often schedules, in a file of the image.
        let mut named = option(words, &["-q", "--queue"]);
        named.retain(|name| name.parse::<u32>().is_err());
        Worker {
            concurrency: 5,
            must_run_when_idle: true,
            ..of("Sidekiq", named)
        }
    } else if is_rq && is_of("netbox") {
        // NetBox refuses to run a script while it sees no worker.
        Worker {
            usual: &["high", "default", "low"],
            must_run_when_idle: true,
            ..of("RQ", queues_of_rq(words))
        }
    } else if is_rq {
        of("RQ", queues_of_rq(words))
    } else if words.contains(&"worker") && is_of("n8n") {
        Worker {
            usual: &["jobs"],
            concurrency: 10,
            ..of("Bull", Vec::new())
        }
    } else {
        return None;
    })
}

/// The arguments after `worker` that are neither options nor their values.
fn queues_of_rq<'a>(words: &[&'a str]) -> Vec<&'a str> {
    let start = words
        .iter()
        .rposition(|word| ["worker", "rqworker"].contains(word));
    let has_value = |word: &str| {
        word.starts_with('-')
            && !word.contains('=')
            && !RQ_SWITCHES.contains(&word)
            && !word.starts_with("--disable")
    };
    words
        .windows(2)
        .skip(start.unwrap_or(words.len()))
        .filter(|pair| !has_value(pair[0]) && !pair[1].starts_with('-'))
        .map(|pair| pair[1])
        .collect()
}

/// Makes a worker pool of a program whose queues are known. Returns whether it is one.
pub(super) fn make_pool(
    program: &Container,
    mentions: &[Mention],
    spec: &mut Value,
    notes: &Notes,
) -> bool {
    let words = program.words();
    let Some(worker) = worker(program, &words) else {
        return false;
    };
    let library = worker.library;
    let queues = if worker.named.is_empty() {
        worker.usual
    } else {
        &worker.named
    };
    let can_hold_jobs = |mention: &&Mention| {
        mention.engine == Some(Engine::Redis)
            || mention.engine == Some(Engine::RabbitMq) && library == "Celery"
    };
    let has_any = |mention: &Mention, words: &[&str]| {
        words.iter().any(|word| mention.variable.contains(word))
    };
    let rank = |mention: &&Mention| {
        (
            !has_any(mention, &["BROKER", "QUEUE", "SIDEKIQ"]),
            has_any(mention, &["CACHE", "RESULT"]),
        )
    };
    let Some(tier) = mentions.iter().filter(can_hold_jobs).min_by_key(rank) else {
        return false;
    };
    spec["source"] = match (tier.engine, queues) {
        _ if queues.iter().any(|name| name.contains('$')) => return false,
        (Some(Engine::Redis), _) => {
            json!({"redis": {"cache": tier.component, "library": library, "queues": queues}})
        }
        (_, [queue]) => json!({"rabbitmq": {"broker": tier.component, "queue": queue}}),
        _ => return false,
    };
    if let Some(database) = tier
        .database
        .filter(|number| *number > 0 && tier.engine == Some(Engine::Redis))
    {
        spec["source"]["redis"]["database"] = json!(database);
    }
    let declared = option(&words, &["-c", "--concurrency"])
        .iter()
        .find_map(|number| number.parse().ok());
    spec["concurrency"] = json!(declared.unwrap_or(worker.concurrency));
    spec["scale"] = json!({"max": WORKERS_MAX});
    if worker.must_run_when_idle {
        spec["scale"]["min"] = json!(1);
    }
    notes.add(&program.place, format!(
        "guess: '{}' takes jobs of {library} from '{}' in '{}'; jobs of any other queue start no worker",
        program.name, queues.join("', '"), tier.component
    ));
    true
}
