//! `orlop release history`: lists the kept revisions and their states.

use std::collections::BTreeSet;

use anyhow::Context as _;
use jiff::Timestamp;
use k8s_openapi::api::apps::v1::ControllerRevision;
use kube::{Api, api::ListParams};
use orlop_crds::release::ReleaseRecord;
use orlop_plan::labels;
use serde::Serialize;
use serde_json::Value;

use super::target::{self, ReleaseTarget};
use crate::{
    Failure,
    args::History,
    cluster::{Cluster, list_all},
    output,
    status::age,
    terminal::{Cell, Level, Style},
};

/// Fewest digits that identify a revision. Shorter texts are numbers in the history.
const PREFIX_MIN: usize = 4;

pub(super) async fn run(args: &History, cluster: &Cluster) -> Result<(), Failure> {
    let target = target::find(&args.target.name, cluster).await?;
    let kept = kept(&target, cluster).await?;
    match args.output {
        Some(format) => output::print_value(&Items { items: &kept }, format)?,
        None => output::print(&table(
            &target,
            &kept,
            Style::of(&std::io::stdout()),
            Timestamp::now(),
        ))?,
    }
    Ok(())
}

#[derive(Serialize)]
struct Items<'a> {
    items: &'a [KeptRevision],
}

/// A revision whose pod template is kept.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct KeptRevision {
    revision: String,
    /// Position in the history, from 1.
    number: i64,
    created_at: Option<Timestamp>,
    images: Vec<String>,
    states: Vec<State>,
}

/// Present state of a revision. It can have several.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum State {
    Served,
    Declared,
    Coming,
    Held,
    Previous,
}

impl State {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Served => "served",
            Self::Declared => "declared",
            Self::Coming => "being released",
            Self::Held => "held back",
            Self::Previous => "previous",
        }
    }

    const fn level(self) -> Level {
        match self {
            Self::Served => Level::Good,
            Self::Coming => Level::Waiting,
            Self::Held => Level::Bad,
            Self::Declared | Self::Previous => Level::Plain,
        }
    }
}

/// Returns the kept revisions, the newest first.
pub(super) async fn kept(
    target: &ReleaseTarget,
    cluster: &Cluster,
) -> anyhow::Result<Vec<KeptRevision>> {
    let api: Api<ControllerRevision> = Api::namespaced(cluster.client(), cluster.namespace());
    let uid = target.metadata.uid.as_deref().unwrap_or_default();
    let params = ListParams::default().labels(&format!("{}={uid}", labels::OWNER));
    let listed = list_all(&api, &params).await;
    let listed =
        listed.with_context(|| format!("failed to list the revisions of {}", target.title()))?;
    let mut kept: Vec<_> = listed
        .iter()
        .filter_map(|object| KeptRevision::new(object, target))
        .collect();
    kept.sort_by_key(|kept| std::cmp::Reverse(kept.number));
    Ok(kept)
}

impl KeptRevision {
    fn new(object: &ControllerRevision, target: &ReleaseTarget) -> Option<Self> {
        let metadata = &object.metadata;
        let labels = metadata.labels.as_ref()?;
        let revision = labels.get(labels::REVISION)?.clone();
        let template = object.data.as_ref()?.0.pointer("/template/spec/containers");
        let containers = template.and_then(Value::as_array).into_iter().flatten();
        Some(Self {
            number: object.revision,
            created_at: metadata.creation_timestamp.as_ref().map(|time| time.0),
            images: containers
                .filter_map(|container| container["image"].as_str().map(str::to_owned))
                .collect(),
            states: states(&revision, target),
            revision,
        })
    }
}

fn states(revision: &str, target: &ReleaseTarget) -> Vec<State> {
    let ReleaseRecord {
        active_revision,
        previous_revision,
        release,
        hold,
        unverified_revision: _,
        shortage: _,
        command: _,
    } = &target.record;
    let is = |other: Option<&String>| other.is_some_and(|other| other == revision);
    let next = release
        .as_ref()
        .filter(|release| active_revision.as_ref() != Some(&release.to));
    [
        (State::Served, is(active_revision.as_ref())),
        (
            State::Declared,
            target.declared_revision() == Some(revision),
        ),
        (State::Coming, is(next.map(|release| &release.to))),
        (State::Held, is(hold.as_ref().map(|hold| &hold.revision))),
        (State::Previous, is(previous_revision.as_ref())),
    ]
    .into_iter()
    .filter_map(|(state, holds)| holds.then_some(state))
    .collect()
}

fn table(target: &ReleaseTarget, kept: &[KeptRevision], style: Style, now: Timestamp) -> String {
    if kept.is_empty() {
        return format!("no revision of {} is kept yet\n", target.title());
    }
    let rows: Vec<_> = kept
        .iter()
        .map(|kept| {
            let states: Vec<_> = kept.states.iter().map(|state| state.as_str()).collect();
            // The first state with a colour decides.
            let levels = kept.states.iter().map(|state| state.level());
            let level = levels.fold(Level::Plain, |first, level| match first {
                Level::Plain => level,
                first => first,
            });
            let age = kept.created_at.map(|created| age(created, now));
            vec![
                Cell::plain(kept.number.to_string()),
                Cell::plain(&kept.revision),
                Cell::plain(age.unwrap_or_default()),
                Cell::new(states.join(", "), level),
                Cell::plain(kept.images.join(", ")),
            ]
        })
        .collect();
    style.table(&["NUMBER", "REVISION", "AGE", "STATE", "IMAGE"], &rows)
}

/// Finds a revision by its first digits or by its number in the history.
pub(super) fn find(
    text: &str,
    target: &ReleaseTarget,
    kept: &[KeptRevision],
) -> Result<String, Failure> {
    let list = || {
        let names: Vec<_> = kept.iter().map(|kept| kept.revision.as_str()).collect();
        match names.as_slice() {
            [] => format!("no revision of {} is kept", target.title()),
            names => format!("kept are {}", names.join(", ")),
        }
    };
    if text.len() < PREFIX_MIN {
        let number = text.parse::<i64>().ok();
        let numbered = kept.iter().find(|kept| Some(kept.number) == number);
        return match (numbered, number) {
            (Some(kept), _) => Ok(kept.revision.clone()),
            (None, Some(number)) => Err(Failure::Unfit(format!(
                "there is no number {number} in the history; {}",
                list()
            ))),
            (None, None) => Err(Failure::Unfit(format!(
                "'{text}' is too short: name a revision by at least {PREFIX_MIN} digits; {}",
                list()
            ))),
        };
    }
    let prefix = text.to_lowercase();
    let matching: Vec<_> = known_revisions(target, kept)
        .into_iter()
        .filter(|known| known.starts_with(&prefix))
        .collect();
    match matching.as_slice() {
        [one] => Ok((*one).to_owned()),
        [] => Err(Failure::Unfit(format!(
            "there is no revision '{prefix}'; {}",
            list()
        ))),
        several => Err(Failure::Unfit(format!(
            "several revisions begin with '{prefix}': {}",
            several.join(", ")
        ))),
    }
}

/// Returns the kept revisions and those in the status.
fn known_revisions<'a>(target: &'a ReleaseTarget, kept: &'a [KeptRevision]) -> BTreeSet<&'a str> {
    let ReleaseRecord {
        active_revision,
        previous_revision,
        release,
        hold,
        unverified_revision: _,
        shortage: _,
        command: _,
    } = &target.record;
    let release = release.iter().flat_map(|it| [&it.from, &it.to]);
    let hold = hold.iter().flat_map(|it| [&it.revision, &it.instead]);
    let named = active_revision.iter().chain(previous_revision);
    let named = named.chain(release).chain(hold).map(String::as_str);
    kept.iter()
        .map(|kept| kept.revision.as_str())
        .chain(named)
        .collect()
}
