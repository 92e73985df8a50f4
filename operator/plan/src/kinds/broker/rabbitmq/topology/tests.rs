use super::*;

fn topology(attempts: u32) -> Topology {
    let app = User {
        password_hash: "salted".to_owned(),
        ..User::default()
    };
    let rights = Permission {
        configure: "^$".to_owned(),
        write: "^amq\\.default$".to_owned(),
        read: ".*".to_owned(),
    };
    let jobs = DeclaredQueue {
        name: "jobs".to_owned(),
        attempts,
        backoff: Duration::from_secs(2),
        max_backoff: Duration::from_secs(5),
        declares_retry: true,
        keep_dead_letters: Setting::Declared(Duration::from_hours(1)),
    };
    Topology::new(
        BTreeMap::from([("app".to_owned(), app)]),
        BTreeMap::from([("app".to_owned(), rights)]),
        &[jobs],
    )
}

/// Applies an action to the simulated state of the broker.
fn perform(reading: &mut BrokerReading, action: Action) {
    match action {
        Action::PutVhost => {
            reading.vhosts.insert(VHOST.to_owned());
            reading.has_quorum_default = true;
        }
        Action::AddMember(_) | Action::RemoveMember(_) => panic!("{action:?}"),
        Action::PutUser { name, user } => {
            reading.users.insert(name, user);
        }
        Action::PutPermission { user, permission } => {
            assert!(reading.users.contains_key(&user) && reading.vhosts.contains(VHOST));
            reading.permissions.insert(user, permission);
        }
        Action::PutPolicy { name, policy } => {
            reading.policies.insert(name, policy);
        }
        Action::DeletePolicy { name } => {
            reading.policies.remove(&name);
        }
        Action::DeclareQueue { name } => {
            let policy = &reading.policies[&policy_name(&name)];
            if let Some(Argument::Text(next)) = policy.definition.get("dead-letter-routing-key") {
                assert!(reading.queues.contains_key(next), "{name} before {next}");
            }
            reading.queues.insert(name, quorum());
        }
    }
}

fn quorum() -> Queue {
    let kind = Argument::Text(QUORUM.to_owned());
    Queue {
        kind: QUORUM.to_owned(),
        durable: true,
        arguments: BTreeMap::from([(QUEUE_TYPE.to_owned(), kind)]),
        ..Queue::default()
    }
}

fn apply_all(topology: &Topology, reading: &mut BrokerReading) {
    for action in topology.diff(reading).actions {
        perform(reading, action);
    }
}

fn number(reading: &BrokerReading, queue: &str, key: &str) -> Option<i64> {
    match reading.policies[&policy_name(queue)].definition.get(key)? {
        Argument::Number(number) => Some(*number),
        other => panic!("{other:?}"),
    }
}

#[test]
fn an_empty_broker_gets_all_queues_in_a_valid_order() {
    let (topology, mut reading) = (topology(5), BrokerReading::default());
    apply_all(&topology, &mut reading);
    let queues: Vec<&str> = reading.queues.keys().map(String::as_str).collect();
    let retries = ["jobs.retry.1", "jobs.retry.2", "jobs.retry.3"];
    assert_eq!(queues[..2], ["jobs", "jobs.dead"]);
    assert_eq!(queues[2..], retries);
    let waits = retries.map(|queue| number(&reading, queue, "message-ttl"));
    assert_eq!(waits, [Some(2_000), Some(4_000), Some(5_000)]);
    assert_eq!(
        number(&reading, "jobs.dead", "message-ttl"),
        Some(3_600_000)
    );
}

#[test]
fn a_worker_may_hold_its_jobs_until_it_has_run_all_of_them() {
    let (topology, mut reading) = (topology(5), BrokerReading::default());
    apply_all(&topology, &mut reading);
    let timeout = number(&reading, "jobs", "consumer-timeout").unwrap();
    // `concurrency: 1, prefetch: 8, timeout: 5m`, and the largest values of a WorkerPool.
    for (prefetch, minutes) in [(8, 5), (1024, 10)] {
        assert!(timeout >= prefetch * minutes * 60_000, "{timeout} ms");
    }
}

#[test]
fn a_complete_broker_needs_no_action() {
    let (topology, mut reading) = (topology(5), BrokerReading::default());
    assert!(!topology.diff(&reading).is_declared("jobs"));
    apply_all(&topology, &mut reading);
    let diff = topology.diff(&reading);
    assert_eq!(diff, TopologyDiff::default());
    assert!(diff.is_declared("jobs"));
}

#[test]
fn deleted_queues_policies_and_users_are_created_again() {
    let (topology, mut whole) = (topology(3), BrokerReading::default());
    apply_all(&topology, &mut whole);
    let mut without = vec![whole.clone(); 5];
    without[0].queues.remove("jobs.dead");
    without[1].policies.remove("orlop.jobs");
    without[2].users.clear();
    without[3].permissions.clear();
    without[4].vhosts.clear();
    for mut reading in without {
        assert_eq!(topology.diff(&reading).actions.len(), 1);
        apply_all(&topology, &mut reading);
        assert_eq!(reading, whole);
    }
}

#[test]
fn an_edited_policy_is_restored() {
    let (topology, mut reading) = (topology(3), BrokerReading::default());
    apply_all(&topology, &mut reading);
    let whole = reading.clone();
    reading
        .policies
        .get_mut("orlop.jobs")
        .unwrap()
        .definition
        .insert("max-length".to_owned(), Argument::Number(1));
    apply_all(&topology, &mut reading);
    assert_eq!(reading, whole);
}

#[test]
fn a_broker_stays_complete_while_a_policy_of_an_existing_queue_changes() {
    let (topology, mut reading) = (topology(3), BrokerReading::default());
    apply_all(&topology, &mut reading);
    let policy = reading.policies.get_mut("orlop.jobs").unwrap();
    policy.definition.remove("consumer-timeout");
    let diff = topology.diff(&reading);
    assert_eq!(diff.actions.len(), 1);
    assert!(diff.is_declared("jobs") && !diff.is_incomplete);
}

#[test]
fn a_queue_that_is_no_longer_declared_keeps_its_policy_until_it_is_deleted() {
    let mut reading = BrokerReading::default();
    apply_all(&topology(5), &mut reading);
    let fewer = topology(2);
    let diff = fewer.diff(&reading);
    assert_eq!(diff.actions, []);
    let undeclared: Vec<&str> = diff.undeclared.iter().map(String::as_str).collect();
    assert_eq!(undeclared, ["jobs.retry.2", "jobs.retry.3"]);

    reading.queues.remove("jobs.retry.3");
    let name = "orlop.jobs.retry.3".to_owned();
    assert_eq!(
        fewer.diff(&reading).actions,
        [Action::DeletePolicy { name }]
    );
}

#[test]
fn a_users_policy_is_not_changed() {
    let (topology, mut reading) = (topology(1), BrokerReading::default());
    apply_all(&topology, &mut reading);
    let mut foreign = reading.policies["orlop.jobs"].clone();
    foreign.pattern = "^amq".to_owned();
    reading.policies.insert("audit".to_owned(), foreign);
    assert_eq!(topology.diff(&reading).actions, []);
}

#[test]
fn a_queue_with_other_properties_is_reported_and_not_changed() {
    let topology = topology(1);
    let mut reading = BrokerReading::default();
    apply_all(&topology, &mut reading);
    let jobs = reading.queues.get_mut("jobs").unwrap();
    jobs.kind = "classic".to_owned();
    let diff = topology.diff(&reading);
    assert_eq!(diff.actions, []);
    assert_eq!(diff.conflicts["jobs"], "a queue of type classic");
    assert!(!diff.is_declared("jobs"));

    *reading.queues.get_mut("jobs").unwrap() = quorum();
    let dead = reading.queues.get_mut("jobs.dead").unwrap();
    let ttl = ("x-message-ttl".to_owned(), Argument::Number(5));
    dead.arguments.extend([ttl]);
    let diff = topology.diff(&reading);
    let found = &diff.conflicts["jobs.dead"];
    assert_eq!(found, "a queue with the argument 'x-message-ttl'");
}

/// The queue `jobs` on an external broker. Without `keep`, the spec has nothing but its name.
fn external(keep: Option<Duration>) -> Topology {
    let jobs = DeclaredQueue {
        name: "jobs".to_owned(),
        attempts: 2,
        backoff: Duration::from_secs(1),
        max_backoff: Duration::from_secs(1),
        declares_retry: false,
        keep_dead_letters: Setting::new(keep, Duration::from_hours(336)),
    };
    Topology::new(BTreeMap::new(), BTreeMap::new(), &[jobs])
}

#[test]
fn queues_of_others_get_no_policy_unless_the_spec_has_its_setting() {
    let mut reading = BrokerReading::default();
    let theirs = ["jobs", "jobs.dead"].map(str::to_owned);
    reading.queues = theirs.clone().map(|name| (name, quorum())).into();
    apply_all(&external(None), &mut reading);
    assert!(reading.policies.keys().eq(["orlop.jobs.retry.1"]));
    let diff = external(None).diff(&reading);
    assert!(diff.is_declared("jobs") && diff.actions.is_empty());
    assert_eq!(diff.of_others, theirs.into());

    apply_all(&external(Some(Duration::from_mins(1))), &mut reading);
    assert_eq!(number(&reading, "jobs.dead", "message-ttl"), Some(60_000));

    reading.policies.clear();
    let conflicts = external(None).diff(&reading).conflicts;
    assert!(conflicts.keys().eq(["jobs.retry.1"]));
}

#[test]
fn the_defaults_of_a_second_application_do_not_replace_the_settings_of_the_first() {
    let mut reading = BrokerReading::default();
    apply_all(&topology(5), &mut reading);
    assert_eq!(external(None).diff(&reading).actions, []);
}

#[test]
fn of_two_applications_that_declare_one_queue_the_longer_keep_stays() {
    let [short, long] = [1, 2].map(|minutes| Topology {
        keeps_longer_times: true,
        ..external(Some(Duration::from_mins(minutes)))
    });
    let mut reading = BrokerReading::default();
    apply_all(&short, &mut reading);
    apply_all(&long, &mut reading);
    assert_eq!(number(&reading, "jobs.dead", "message-ttl"), Some(120_000));
    let diff = short.diff(&reading);
    assert_eq!(diff.actions, []);
    assert!(diff.with_other_settings.iter().eq(["jobs.dead"]));

    // A new spec lowers it.
    apply_all(&external(Some(Duration::from_mins(1))), &mut reading);
    assert_eq!(number(&reading, "jobs.dead", "message-ttl"), Some(60_000));
}

#[test]
fn the_policy_of_a_queue_that_another_application_is_about_to_create_stays() {
    let mut reading = BrokerReading::default();
    apply_all(&external(None), &mut reading);
    let theirs = reading.policies["orlop.jobs"].clone();
    reading.policies.insert("orlop.mail".to_owned(), theirs);
    assert_eq!(external(None).diff(&reading).actions, []);
}

#[test]
fn a_refused_queue_gets_no_queues_for_retries_and_dead_letters() {
    let mut classic = quorum();
    classic.kind = "classic".to_owned();
    let mut reading = BrokerReading::default();
    reading.queues.insert("jobs".to_owned(), classic);
    let diff = external(None).diff(&reading);
    assert_eq!(diff.actions, []);
    assert!(diff.conflicts.keys().eq(["jobs"]));
}

#[test]
fn a_setting_that_has_left_the_spec_of_an_external_broker_is_reported() {
    let (mut reading, brief) = (
        BrokerReading::default(),
        external(Some(Duration::from_mins(1))),
    );
    apply_all(&brief, &mut reading);
    assert!(brief.diff(&reading).with_other_settings.is_empty());
    let kept = external(None).diff(&reading).with_other_settings;
    assert!(kept.iter().eq(["jobs.dead"]));
}

#[test]
fn the_policies_of_a_guest_stay_while_its_queues_are_created() {
    let (host, mut reading) = (topology(3), BrokerReading::default());
    apply_all(&host, &mut reading);
    let mut guest = Topology::default();
    guest.put("orders", Purpose::Jobs, []);
    apply_all(&guest, &mut reading);
    reading.queues.remove("orders");
    assert!(reading.policies.contains_key("orlop.orders"));
    assert_eq!(host.diff(&reading).actions, []);
}
