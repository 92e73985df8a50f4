//! Commands that the proxy refuses because the cache has shards. Libraries often report them in a way
//! that hides the cause, so the status names it.

use jiff::Timestamp;
use orlop_contract::cache::Conflict;
use orlop_crds::CacheTierStatus;

use super::proxy;
use crate::Observed;

/// The recent conflicts of all proxies. The recorded ones stay until the proxies have answered.
pub(super) fn of(
    recorded: Option<&CacheTierStatus>,
    observed: &Observed,
    now: Timestamp,
) -> Vec<Conflict> {
    let snapshot = observed.snapshots.cache_proxies.as_ref();
    match (snapshot.and_then(|it| it.recent(now)), recorded) {
        (Some(reading), _) => reading.iter().copied().collect(),
        (None, Some(recorded)) if proxy::source(observed).is_some() => recorded.conflicts.clone(),
        (None, _) => Vec::new(),
    }
}

/// The cause and the fix. `None` without conflicts.
pub(crate) fn warning(conflicts: &[Conflict]) -> Option<String> {
    let parts = conflicts.iter().map(|conflict| match conflict {
        Conflict::CrossSlot => (
            "use keys of several slots at once (`CROSSSLOT`)",
            "give these keys one hash tag, such as `{jobs}`",
        ),
        Conflict::Database => (
            "select another database than 0",
            "use database 0 with prefixes",
        ),
        Conflict::KeylessScript => ("search for keys in scripts", "send `SCAN` as a command"),
    });
    let (causes, fixes): (Vec<_>, Vec<_>) = parts.unzip();
    (!causes.is_empty()).then(|| {
        format!(
            "clients {}, which a cache with shards refuses: use a cache with `mode: Replicated`, or {}",
            causes.join(" and "),
            fixes.join(" and ")
        )
    })
}

/// The warning as the end of the message of a ready cache.
pub(super) fn remark(conflicts: &[Conflict]) -> String {
    warning(conflicts).map_or_default(|it| format!("; {it}"))
}
