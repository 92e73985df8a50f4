//! Holds back a spec that breaks a rule of its Environment.
//!
//! A rule stops nothing that runs. A spec that was accepted before the rule was made is still reconciled,
//! so that its pods are repaired and its certificates renewed. The status names the rule, and the next
//! change of the spec must follow it.

mod checks;

use jiff::{SignedDuration, Timestamp};
use orlop_crds::{CommonStatus, Fix, Reason, status::BrokenField};

pub use self::checks::BrokenRule;
pub(crate) use self::checks::{
    broken_rules, foreign_images, may_be_limited_to_one_pod, missing_backup,
};
use super::{Observed, Reconcile, Report, report};

/// Interval of the passes of an object that is held back. Its application may be about to report that
/// the broken rule is tolerated, which does not wake the object.
const INTERVAL: SignedDuration = SignedDuration::from_secs(15);
/// Most broken rules in a message. The rest is counted.
const NAMED_MAX: usize = 3;

/// The report of `plan`, unless the object is held back.
pub(super) fn apply<K: Reconcile>(
    (object, valid): (&K, &K::Valid),
    observed: &Observed,
    now: Timestamp,
    plan: impl FnOnce() -> Report<K::Status>,
) -> Report<K::Status> {
    let surroundings = &observed.surroundings;
    let rules = surroundings
        .environment
        .as_ref()
        .and_then(|it| it.spec.rules.as_ref());
    let broken = rules.map_or_else(Vec::new, |rules| {
        object.broken_rules(valid, rules, observed)
    });
    let Some((environment, first)) = surroundings.environment_name().zip(broken.first()) else {
        let mut report = plan();
        report.status.set_broken_rules(Vec::new());
        return report;
    };
    let named: Vec<_> = broken
        .iter()
        .take(NAMED_MAX)
        .map(|rule| rule.sentence.as_str())
        .collect();
    let mut text = format!("breaks a rule of {environment}: {}", named.join("; "));
    if broken.len() > NAMED_MAX {
        text = format!("{text} (+{} more)", broken.len() - NAMED_MAX);
    }
    if !was_accepted(object) && !is_tolerated::<K>(&broken, observed) {
        let BrokenField {
            object: owner,
            field,
            value,
        } = &first.field;
        let mut fix = Fix::change(field, Reason::RuleBroken.fix()).in_object(owner);
        fix.remedy.value = Some(value.clone()).filter(|value| !value.is_empty());
        return Report {
            wake_at: now.checked_add(INTERVAL).ok(),
            ..report::unchanged(object, Reason::RuleBroken, text, fix)
        };
    }
    let mut report = plan();
    let broken = broken.into_iter().map(|rule| (rule.sentence, rule.field));
    report.status.set_broken_rules(broken.collect());
    report.readiness = report.readiness.map(|it| match it.reason() {
        Reason::Available => it.with_remark(&format!("; it {text}")),
        _ => it,
    });
    report
}

/// Whether an earlier pass has acted on the present spec.
fn was_accepted<K: Reconcile>(object: &K) -> bool {
    object.status().is_some_and(|status| {
        // An application repeats the cause of a component.
        let is_refused = status.cause().is_some_and(|cause| {
            matches!(cause.reason, Reason::RuleBroken | Reason::InvalidSpec)
                && cause.object == report::title(object)
        });
        status.observed_generation() == object.meta().generation && !is_refused
    })
}

/// Whether the object is a component whose application runs with these broken rules. It is then
/// created again, and gets changed defaults. Developers cannot write the status that says so.
fn is_tolerated<K: Reconcile>(broken: &[BrokenRule], observed: &Observed) -> bool {
    let application = observed.surroundings.application.as_ref();
    let status = application.and_then(|it| it.status.as_ref());
    K::kind(&()) != crate::Kind::AppPlatform.as_str()
        && status.is_some_and(|status| {
            broken
                .iter()
                .all(|rule| status.broken_fields.contains(&rule.field))
        })
}
