//! The loss of a shared volume, and the objects of its backups.

use jiff::Timestamp;
use orlop_crds::{AppPlatform, CommonStatus as _, ConditionType, Reason, Restore};
use orlop_plan::{Action, AgentsReading, Kind, Object, Observed, Write};
use serde_json::{Value, from_value, json};

use crate::{
    one_image::settings,
    pass::{plan, store},
    tier::answer,
};

fn application() -> AppPlatform {
    let volumes = json!([{"name": "files", "path": "/files", "shared": {"name": "files"}}]);
    from_value(json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "AppPlatform",
        "metadata": {"name": "shop", "namespace": "test", "uid": "uid-1", "generation": 1},
        "spec": {
            "volumes": [{"name": "files", "size": "1Gi", "backup": {}}, {"name": "more", "size": "1Gi", "backup": {}}],
            "services": [{"name": "web", "image": "web", "volumes": volumes}, {"name": "other", "image": "web"}],
            "jobs": [{"name": "seed", "image": "web", "volumes": volumes}],
        },
    }))
    .unwrap()
}

/// Makes one pass, and returns the objects of this kind that it creates, by their names.
fn created(kind: Kind, application: &mut AppPlatform, observed: &Observed) -> Value {
    let planned = plan(application, observed, &settings(), Timestamp::UNIX_EPOCH);
    application.status = Some(planned.status);
    let named = |object: Object| (object.name().name, object.to_value().unwrap());
    let objects = planned.writes.into_iter().filter_map(|write| match write {
        Write::Create(object) if object.kind() == kind => Some(named(object)),
        _ => None,
    });
    objects.collect()
}

fn with_claim(name: &str, uid: &str) -> Observed {
    let metadata = json!({
        "name": name, "uid": uid, "creationTimestamp": Timestamp::UNIX_EPOCH,
        "annotations": {"volume.kubernetes.io/selected-node": "node-2"},
    });
    Observed {
        claims: from_value(json!([{"metadata": metadata, "status": {"phase": "Bound"}}])).unwrap(),
        ..Observed::default()
    }
}

fn selected_node(claim: &Value) -> &Value {
    &claim["metadata"]["annotations"]["volume.kubernetes.io/selected-node"]
}

fn restore(phase: Option<&str>) -> Vec<Restore> {
    from_value(json!([{"metadata": {"name": "back"}, "spec": {"volume": "shop.files"}, "status": {"phase": phase}}])).unwrap()
}

#[test]
fn a_lost_claim_returns_only_for_a_restore_or_for_the_annotation_of_this_loss() {
    let claim = |application: &mut _, observed: &_| {
        created(Kind::PersistentVolumeClaim, application, observed)["shop.files"].take()
    };
    let shop = &mut application();
    claim(shop, &with_claim("shop.files", "first"));
    let mut lost = with_claim("shop-files-files-backup", "store");
    lost.restores = restore(Some("Accepted"));
    assert_eq!(selected_node(&claim(shop, &lost)), "node-2");
    for phase in [None, Some("Refused"), Some("Succeeded")] {
        lost.restores = restore(phase);
        assert!(claim(shop, &lost).is_null());
    }

    let commands = shop
        .status
        .clone()
        .unwrap()
        .cause
        .unwrap()
        .remedy
        .unwrap()
        .commands;
    let (name, value) = commands[1]
        .split(' ')
        .find_map(|word| word.split_once('='))
        .unwrap();
    shop.metadata.annotations = Some([(name.to_owned(), value.to_owned())].into());
    assert!(claim(shop, &lost).is_object());
    claim(shop, &with_claim("shop.files", "second"));
    assert!(shop.status.as_ref().unwrap().volumes[0].lost_at.is_some());
    assert!(claim(shop, &lost).is_null());
}

#[test]
fn a_lost_volume_that_is_removed_and_added_again_is_still_lost() {
    let absent = with_claim("shop.files", "other");
    let mut present = with_claim("shop.more", "first");
    present.claims.extend(absent.claims.clone());
    for (at_removal, is_lost) in [(&absent, true), (&present, false)] {
        let shop = &mut application();
        created(Kind::PersistentVolumeClaim, shop, &present);
        let entry = shop.spec.volumes.remove(1);
        for observed in [at_removal, &absent] {
            created(Kind::PersistentVolumeClaim, shop, observed);
            assert_ne!(
                shop.status.clone().unwrap().cause.unwrap().reason,
                Reason::DataConflict
            );
        }
        shop.spec.volumes.push(entry);
        let claims = created(Kind::PersistentVolumeClaim, shop, &absent);
        assert_eq!(claims["shop.more"].is_null(), is_lost);
    }
}

/// An application whose volume `more` has had a backup, and has just left the spec.
fn after_removal() -> (AppPlatform, Observed) {
    let (mut shop, mut observed) = (application(), with_claim("shop.more", "first"));
    let secret = created(Kind::Secret, &mut shop, &observed)["shop-more-files-backup"].take();
    observed.secrets = from_value(json!([secret])).unwrap();
    report_store(&mut observed, None);
    created(Kind::Deployment, &mut shop, &observed);
    shop.spec.volumes.remove(1);
    (shop, observed)
}

/// Lets the server of `more` answer with one backup, which was made for `request`.
fn report_store(observed: &mut Observed, request: Option<&str>) {
    let backup =
        json!({"label": "one", "endedAt": Timestamp::UNIX_EPOCH, "bytes": 1, "request": request});
    let store = from_value(json!({"isRead": true, "backups": [backup]})).unwrap();
    let reading = AgentsReading {
        volumes: [(
            "shop-more-files-backup.test.svc.cluster.local".to_owned(),
            store,
        )]
        .into(),
        ..AgentsReading::default()
    };
    observed.snapshots.agents = Some(answer(reading, Timestamp::UNIX_EPOCH));
}

/// Whether the next pass wants the server of `more`.
fn has_server(shop: &mut AppPlatform, observed: &Observed) -> bool {
    let exists = created(Kind::Deployment, shop, observed)["shop-more-files-backup"].is_object();
    let flows = json!(shop.status.as_ref().unwrap().flows).to_string();
    assert_eq!(flows.contains("more-files-backup"), exists);
    exists
}

/// Checks that the application asks for a backup until the store has it.
fn make_requested_backup(shop: &mut AppPlatform, observed: &mut Observed) {
    report_store(observed, None);
    assert!(has_server(shop, observed) && has_server(shop, observed));
    let planned = plan(shop, observed, &settings(), Timestamp::UNIX_EPOCH);
    let [Action::Agent(task)] = &planned.actions[..] else {
        panic!("{:?}", planned.actions);
    };
    report_store(observed, Some(&task.argument));
    assert!(has_server(shop, observed));
    assert_eq!(
        plan(shop, observed, &settings(), Timestamp::UNIX_EPOCH).actions,
        []
    );
}

#[test]
fn a_removed_volume_has_its_server_while_a_revision_mounts_it_and_until_its_last_backup() {
    let (mut shop, mut observed) = after_removal();
    let mut web = created(Kind::AppService, &mut shop.clone(), &observed)["shop-web"].take();
    (web["metadata"]["uid"], web["status"]) =
        (json!("uid-2"), json!({"sharedClaims": ["shop.more"]}));
    let with_old_revision = vec![Object::from_value(Kind::AppService, web).unwrap()];

    observed.children = with_old_revision.clone();
    make_requested_backup(&mut shop, &mut observed);
    // The second round is an undo.
    for _ in 0..2 {
        observed.children = with_old_revision.clone();
        assert!(has_server(&mut shop, &observed));
        observed.children.clear();
        make_requested_backup(&mut shop, &mut observed);
        assert!(!has_server(&mut shop, &observed));
    }
}

/// The last pod of a component that was deleted.
fn with_ending_pod(observed: &mut Observed) {
    let volume = json!({"name": "shared-1", "persistentVolumeClaim": {"claimName": "shop.more"}});
    let pod = json!({"metadata": {"name": "old"}, "spec": {"containers": [], "volumes": [volume]}});
    observed.pods_with_claims = from_value(json!([pod])).unwrap();
}

#[test]
fn the_last_backup_follows_the_last_pod_also_if_the_claim_is_deleted_meanwhile() {
    let (mut shop, mut observed) = after_removal();
    with_ending_pod(&mut observed);
    make_requested_backup(&mut shop, &mut observed);
    let metadata = &mut observed.claims[0].metadata;
    metadata.deletion_timestamp = metadata.creation_timestamp.clone();
    assert!(has_server(&mut shop, &observed));
    let cause = shop
        .status
        .clone()
        .unwrap()
        .volumes
        .remove(1)
        .protection_cause
        .unwrap();
    assert!(cause.detail.contains("is being deleted"), "{cause}");

    observed.pods_with_claims.clear();
    make_requested_backup(&mut shop, &mut observed);
    assert!(!has_server(&mut shop, &observed));
}

#[test]
fn a_last_backup_that_cannot_be_made_is_reported_until_the_claim_is_deleted() {
    let (mut shop, mut observed) = after_removal();
    let server = shop.status.as_mut().unwrap().volumes[1]
        .server
        .as_mut()
        .unwrap();
    server.volume.backup =
        from_value(json!({"store": {"encryptionSecretName": "deleted"}})).unwrap();
    assert!(has_server(&mut shop, &observed));
    let status = shop.status.clone().unwrap();
    let cause = status.volumes[1].protection_cause.as_ref().unwrap();
    assert!(
        cause.fix.contains("delete the claim 'shop.more'"),
        "{cause}"
    );
    assert_eq!(
        status
            .condition(ConditionType::DataProtected)
            .unwrap()
            .status,
        "False"
    );

    observed.claims[0].metadata.deletion_timestamp =
        observed.claims[0].metadata.creation_timestamp.clone();
    assert!(!has_server(&mut shop, &observed));
    assert_eq!(shop.status.unwrap().volumes.len(), 1);
}

#[test]
fn a_restore_from_a_volume_that_was_just_removed_waits_for_its_backup() {
    let (mut shop, mut observed) = after_removal();
    let starts = |shop: &AppPlatform| search_starts(shop, ("more", "files"));
    assert!(!starts(&shop));
    has_server(&mut shop, &observed);
    assert!(!starts(&shop));
    let mut failing = shop.clone();
    let cause =
        json!({"reason": "BackupFailed", "component": "", "object": "", "detail": "", "fix": ""});
    failing.status.as_mut().unwrap().volumes[1].protection_cause = from_value(cause).unwrap();
    assert!(!starts(&failing));
    make_requested_backup(&mut shop, &mut observed);
    assert!(starts(&shop));
    // This one belongs to a change that takes the old name back, and that has not arrived yet.
    assert!(!search_starts(&shop, ("files", "more")));
}

/// Whether a new Restore between two volumes of the application starts its first Job.
fn search_starts(shop: &AppPlatform, (from, to): (&str, &str)) -> bool {
    let back: Restore = from_value(json!({
        "metadata": {"name": "back", "namespace": "test", "uid": "uid-3", "generation": 1},
        "spec": {"volume": format!("shop.{to}"), "from": {"volume": format!("shop.{from}")}},
    }))
    .unwrap();
    let observed = Observed {
        referenced: vec![shop.clone().into()],
        ..with_claim(&format!("shop-{from}-files-backup"), "store")
    };
    let planned = plan(&back, &observed, &settings(), Timestamp::UNIX_EPOCH);
    !planned.writes.is_empty()
}

#[test]
fn a_new_volume_is_created_where_another_claim_of_its_programs_is() {
    let shop = &mut application();
    let own = json!({"name": "own", "path": "/own", "claim": {"size": "1Gi"}});
    let web = &mut shop.spec.services[0].container.extensions;
    web.volumes.push(from_value(own).unwrap());
    let claims = created(
        Kind::PersistentVolumeClaim,
        shop,
        &with_claim("shop-web-own", "own"),
    );
    let node = |claim: &str| selected_node(&claims[claim]);
    assert_eq!(node("shop.files"), "node-2");
    assert!(claims["shop.more"].is_object() && node("shop.more").is_null());
}

#[test]
fn a_new_volume_is_created_where_the_claim_that_it_replaces_is() {
    let shop = &mut application();
    let mut web = created(Kind::AppService, shop, &Observed::default())["shop-web"].take();
    web["metadata"]["uid"] = json!("uid-2");
    web["spec"]["volumes"] = json!([{"name": "own", "path": "/files", "claim": {"size": "1Gi"}}]);
    let mut observed = with_claim("shop-web-own", "own");
    observed.children = vec![Object::from_value(Kind::AppService, web).unwrap()];
    let claims = created(Kind::PersistentVolumeClaim, shop, &observed);
    assert_eq!(selected_node(&claims["shop.files"]), "node-2");
}

#[test]
fn a_renamed_volume_is_created_beside_its_old_store_also_if_the_first_pass_does_not_write() {
    let (mut shop, mut observed) = after_removal();
    observed.claims[0].metadata.annotations = None;
    observed
        .claims
        .extend(with_claim("shop-more-files-backup", "store").claims);
    shop.spec
        .volumes
        .push(from_value(json!({"name": "media", "size": "1Gi"})).unwrap());
    for _ in 0..2 {
        let claims = created(Kind::PersistentVolumeClaim, &mut shop, &observed);
        assert_eq!(selected_node(&claims["shop.media"]), "node-2");
    }
}

#[test]
fn the_new_claim_of_running_programs_is_not_ready_after_a_failed_restore() {
    let shop = &mut application();
    let mut web = created(Kind::AppService, shop, &Observed::default())["shop-web"].take();
    web["metadata"]["uid"] = json!("uid-2");
    let mut observed = with_claim("shop.files", "second");
    observed.children = vec![Object::from_value(Kind::AppService, web).unwrap()];
    for (phase, is_held) in [
        ("Failed", false),
        ("Accepted", true),
        ("Failed", true),
        ("Succeeded", false),
        ("Failed", false),
    ] {
        observed.restores = restore(Some(phase));
        observed.restores[0].metadata.creation_timestamp =
            observed.claims[0].metadata.creation_timestamp.clone();
        created(Kind::AppService, shop, &observed);
        let cause = shop.status.clone().unwrap().cause.unwrap();
        assert_eq!(cause.object == "Restore/back", is_held, "{phase}");
    }
}

#[test]
fn only_the_programs_of_a_new_volume_wait_for_its_restore() {
    let shop = &mut application();
    for (phase, starts) in [
        (None, false),
        (Some("Refused"), false),
        (Some("Succeeded"), true),
    ] {
        let observed = Observed {
            restores: restore(phase),
            ..Observed::default()
        };
        assert_eq!(
            created(Kind::Job, shop, &observed) != json!({}),
            starts,
            "{phase:?}"
        );
        let services = created(Kind::AppService, shop, &observed);
        assert_eq!(
            (
                services["shop-web"].is_object(),
                services["shop-other"].is_object()
            ),
            (starts, true)
        );
    }
}

#[test]
fn new_programs_wait_only_for_a_failed_restore_that_is_not_newer_than_their_claim() {
    let at = |minute: u8| from_value(json!(format!("2026-01-01T00:0{minute}:00Z"))).unwrap();
    for (restored, starts) in [(1, false), (2, false), (3, true)] {
        let mut observed = with_claim("shop.files", "first");
        observed.restores = restore(Some("Refused"));
        observed.claims[0].metadata.creation_timestamp = at(2);
        observed.restores[0].metadata.creation_timestamp = at(restored);
        let services = created(Kind::AppService, &mut application(), &observed);
        assert_eq!(services["shop-web"].is_object(), starts, "{restored}");
    }
}

#[test]
fn a_running_program_that_gets_such_a_volume_is_not_deleted_while_it_waits() {
    let mut before = application();
    before.spec.services[0].container.extensions.volumes.clear();
    let mut web = created(Kind::AppService, &mut before, &Observed::default())["shop-web"].take();
    web["metadata"]["uid"] = json!("uid-2");
    // A component with a status decides itself when it is stalled, which must not apply to this wait.
    web["status"] = json!({});
    let observed = Observed {
        children: vec![Object::from_value(Kind::AppService, web).unwrap()],
        restores: restore(None),
        ..Observed::default()
    };
    let mut shop = application();
    created(Kind::AppService, &mut shop, &observed);
    let status = shop.status.unwrap();
    assert_eq!(
        (status.pruning.len(), &*status.cause.unwrap().object),
        (0, "Restore/back")
    );
}

#[test]
fn each_volume_has_its_own_server_and_only_the_spec_can_make_it_root() {
    for (found, of_program, expected) in [
        (991, None, Some(991)),
        (0, None, None),
        (991, Some(0), Some(0)),
    ] {
        let shop = &mut application();
        shop.spec.services[0].container.extensions.run_as.user = of_program;
        shop.status = from_value(json!({"volumes": [{"name": "files", "user": found}]})).unwrap();
        let servers = created(Kind::Deployment, shop, &Observed::default());
        let [files, more] =
            ["files", "more"].map(|name| &servers[format!("shop-{name}-files-backup")]["spec"]);
        assert_ne!(files["selector"], more["selector"]);
        let users = [files, more].map(|server| {
            server["template"]["spec"]["containers"][0]["securityContext"]["runAsUser"].as_i64()
        });
        assert_eq!(users, [expected, None]);
    }
}

#[test]
fn the_job_of_a_restore_that_has_never_started_as_root_is_deleted_when_root_is_no_longer_asked_for()
{
    let back: Restore = from_value(json!({
        "metadata": {"name": "back", "namespace": "test", "uid": "uid-3", "generation": 1},
        "spec": {"volume": "shop.files", "from": {"oldData": "earlier"}},
        "status": {"phase": "Accepted"},
    }))
    .unwrap();
    let with_user = |user| {
        let mut shop = application();
        shop.spec.services[0].container.extensions.run_as.user = Some(user);
        Observed {
            referenced: vec![shop.into()],
            ..with_claim("shop.files", "first")
        }
    };
    let mut jobs = Vec::new();
    for write in plan(&back, &with_user(0), &settings(), Timestamp::UNIX_EPOCH).writes {
        store(&mut jobs, write, 1);
    }
    for (user, deleted) in [(0, 0), (1000, 1)] {
        let observed = Observed {
            children: jobs.clone(),
            ..with_user(user)
        };
        let status = plan(&back, &observed, &settings(), Timestamp::UNIX_EPOCH).status;
        assert_eq!(status.pruning().len(), deleted, "{user}");
    }
}
