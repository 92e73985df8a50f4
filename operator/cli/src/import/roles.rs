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
    program.is_called(&["beat", "celerybeat"])
        || program.runs(&["beat"])
        || program.runs(&["celery"]) && program.runs(&["--beat", "-B"])
        || program
            .words()
            .iter()
            .any(|word| word.ends_with("celerybeat"))
        // The main process of n8n starts its scheduled workflows.
        || program.image_name().ends_with("n8n") && matches!(program.words()[..], [] | ["start"])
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

/// The library of a worker, its queues, and the number of jobs that it runs at once by default.
fn library<'a>(
    program: &Container,
    words: &[&'a str],
) -> Option<(&'static str, Vec<&'a str>, u32)> {
    let is_worker = words.contains(&"worker");
    let is_of = |product: &str| program.image.contains(product) || words.contains(&product);
    let (library, mut queues, usual, concurrency): (_, _, &[&str], _) =
        if is_worker && words.contains(&"celery") {
            if is_of("airflow") {
                (
                    "Celery",
                    option(words, &["-q", "--queues"]),
                    &["default"],
                    16,
                )
            } else {
                ("Celery", option(words, &["-Q", "--queues"]), &["celery"], 1)
            }
        } else if words.contains(&"sidekiq") {
            (
                "Sidekiq",
                option(words, &["-q", "--queue"]),
                &["default"],
                5,
            )
        } else if words.contains(&"rqworker") || is_worker && words.contains(&"rq") {
            let own = &words[words
                .iter()
                .rposition(|word| ["worker", "rqworker"].contains(word))?..];
            let has_value = |word: &str| {
                word.starts_with('-')
                    && !word.contains('=')
                    && !RQ_SWITCHES.contains(&word)
                    && !word.starts_with("--disable")
            };
            let names = own
                .windows(2)
                .filter(|pair| !has_value(pair[0]) && !pair[1].starts_with('-'))
                .map(|pair| pair[1]);
            (
                "RQ",
                names.collect(),
                if is_of("netbox") {
                    &["high", "default", "low"]
                } else {
                    &["default"]
                },
                1,
            )
        } else if is_worker && is_of("n8n") {
            ("Bull", Vec::new(), &["jobs"], 10)
        } else {
            return None;
        };
    // Sidekiq has a weight after each name.
    queues.retain(|name| name.parse::<u32>().is_err());
    Some((
        library,
        if queues.is_empty() {
            usual.to_vec()
        } else {
            queues
        },
        concurrency,
    ))
}

/// Makes a worker pool of a program whose queues are known. Returns whether it is one.
pub(super) fn make_pool(
    program: &Container,
    mentions: &[Mention],
    spec: &mut Value,
    notes: &Notes,
) -> bool {
    let words = program.words();
    let Some((library, queues, concurrency)) = library(program, &words) else {
        return false;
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
    spec["source"] = match (tier.engine, &queues[..]) {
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
    spec["concurrency"] = json!(declared.unwrap_or(concurrency));
    spec["scale"] = json!({"max": WORKERS_MAX});
    // Sidekiq usually has further queues, and often schedules, in a file of its image. NetBox refuses to run a
    // script while it sees no worker.
    if library == "Sidekiq" || program.image.contains("netbox") {
        spec["scale"]["min"] = json!(1);
    }
    notes.add(&program.place, format!(
        "guess: '{}' takes jobs of {library} from '{}' in '{}'; jobs of any other queue start no worker",
        program.name, queues.join("', '"), tier.component
    ));
    true
}
