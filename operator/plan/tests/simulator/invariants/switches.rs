//! Requests switch between revisions a limited number of times.

use std::collections::BTreeMap;

use orlop_crds::release::COMMAND;
use orlop_plan::Object;

use super::{AppliedWrite, RuleResult, observed_ready};

/// Most switches without a cause: the end of a release that was under way, the release of the declared
/// revision, and its rollback.
const SWITCHES_MAX: usize = 3;

/// What has caused the last switches of each service, and their number. The key is the service's UID.
#[derive(Clone, Debug, Default)]
pub(super) struct Switches(BTreeMap<String, (Cause, usize)>);

/// Generation, command, and the revision that changed values have declared during a hold.
type Cause = (Option<i64>, Option<String>, Option<String>);

impl Switches {
    /// The count begins again with a new spec, a command, a removed status, and when the active
    /// revision has lost all its replicas.
    pub(super) fn are_bounded(
        &mut self,
        write: &AppliedWrite<'_>,
        reported: &Object,
    ) -> RuleResult {
        let (Some(before), Object::AppService(after)) =
            (write.pass.main.body.app_service(), reported)
        else {
            return Ok(());
        };
        let metadata = &before.metadata;
        let name = &write.pass.name.name;
        let annotations = metadata.annotations.as_ref();
        let command = annotations.and_then(|it| it.get(COMMAND)).cloned();
        let [before, after] =
            [before, after].map(|it| it.status.clone().unwrap_or_default().record);
        let renewed = after.hold.as_ref().filter(|hold| hold.origin.is_some());
        let cause = (
            metadata.generation,
            command,
            renewed.map(|hold| hold.revision.clone()),
        );
        let (known, switches) = self.0.entry(metadata.uid.clone().unwrap()).or_default();
        let was_ready = |revision: &String| observed_ready(write.pass, name, revision);
        if *known != cause {
            (*known, *switches) = (cause, 0);
        }
        if before.active_revision == after.active_revision {
            return Ok(());
        }
        *switches = match before.active_revision.filter(was_ready) {
            Some(_) => *switches + 1,
            None => 0,
        };
        if *switches > SWITCHES_MAX {
            return Err(format!(
                "{name}: requests switch {switches} times without a cause"
            ));
        }
        Ok(())
    }
}
