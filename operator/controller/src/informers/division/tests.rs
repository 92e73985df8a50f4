use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Pod};
use orlop_crds::Environment;
use serde_json::json;
use tokio::time::advance;

use super::*;

const OWN: Turn = Turn::Own { since: None };

/// Tells the division that the namespace has this label.
pub(crate) fn label(division: &Division, name: &str, operator: Option<&str>) -> bool {
    let labels = operator.map(|operator| json!({labels::SERVED_BY: operator}));
    let namespace = json!({"metadata": {"name": name, "labels": labels}});
    division.assign(name, Some(&serde_json::from_value(namespace).unwrap()))
}

pub(crate) fn main() -> Share {
    Share::Main(vec!["second".to_owned(), "third".to_owned()])
}

fn additional(name: &str) -> Share {
    Share::Additional(name.to_owned())
}

#[test]
fn each_namespace_has_one_operator_whatever_its_label_is() {
    let shares = [main(), additional("second"), additional("third")];
    let cases = [
        (None, 0),
        (Some(""), 0),
        (Some("misspelt"), 0),
        (Some("second"), 1),
        (Some("third"), 2),
    ];
    for (operator, expected) in cases {
        for (index, share) in shares.iter().enumerate() {
            let division = Division::new(share.clone());
            label(&division, "shop", operator);
            let turn = if index == expected { OWN } else { Turn::Other };
            assert_eq!(division.turn("shop"), turn, "{operator:?} for {share:?}");
        }
    }
}

#[test]
fn a_single_operator_ignores_the_label_and_needs_no_namespace() {
    let division = Division::default();
    label(&division, "shop", Some("second"));
    for namespace in ["shop", "unknown", ""] {
        assert_eq!(division.turn(namespace), OWN);
        assert!(!division.leaves_out::<Pod>(namespace));
    }
}

#[test]
fn the_main_operator_has_the_environments_and_sees_all_their_namespaces() {
    let (main, second) = (Division::new(main()), Division::new(additional("second")));
    for division in [&main, &second] {
        label(division, "shop", Some("third"));
        assert!(!division.leaves_out::<Namespace>(""));
    }
    assert_eq!([main.turn(""), second.turn("")], [OWN, Turn::Other]);
    assert!(!main.leaves_out::<Environment>("") && second.leaves_out::<Environment>(""));
    assert!(!main.leaves_out::<EnvironmentNamespace>("shop"));
    assert!(second.leaves_out::<EnvironmentNamespace>("shop"));
}

#[test]
fn objects_that_arrive_before_their_namespace_are_kept_and_wait_for_it() {
    let division = Division::new(additional("second"));
    assert!(!division.leaves_out::<Pod>("shop"));
    assert!(matches!(division.turn("shop"), Turn::Later(_)));
    assert!(!label(&division, "shop", Some("second")));
    assert_eq!(division.turn("shop"), OWN);
    assert!(!division.needs_list::<Pod>());
}

#[tokio::test(start_paused = true)]
async fn a_moved_namespace_waits_for_its_previous_operator_and_for_each_list() {
    let division = Division::new(main());
    label(&division, "shop", Some("second"));
    assert!(division.leaves_out::<Pod>("shop") && division.leaves_out::<StatefulSet>("shop"));
    assert!(!label(&division, "shop", Some("third")));
    assert!(!division.needs_list::<Pod>());

    assert!(label(&division, "shop", None));
    let since = Instant::now() + HANDOVER;
    assert!(division.needs_list::<Pod>());
    division.listed::<Pod>(BTreeSet::new());
    assert!(!division.needs_list::<Pod>());
    assert_eq!(division.turn("shop"), Turn::Later(since));

    advance(HANDOVER).await;
    // This list began before the move.
    division.listed::<StatefulSet>(["shop".to_owned()].into());
    assert!(matches!(division.turn("shop"), Turn::Later(_)));
    assert!(division.needs_list::<StatefulSet>());
    division.listed::<StatefulSet>(BTreeSet::new());
    assert!(!label(&division, "shop", Some("misspelt")));
    assert_eq!(division.turn("shop"), Turn::Own { since: Some(since) });
}

#[test]
fn a_namespace_that_is_created_again_for_this_operator_is_listed_again() {
    let division = Division::new(main());
    label(&division, "shop", Some("second"));
    // A pod of the new namespace arrives before the deletion of the old one.
    assert!(division.leaves_out::<Pod>("shop"));
    division.assign("shop", None);
    label(&division, "shop", None);
    assert!(matches!(division.turn("shop"), Turn::Later(_)));
    assert!(division.needs_list::<Pod>());
}
