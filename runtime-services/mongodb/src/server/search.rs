//! Finds the way to a target before any database is stopped.

use anyhow::Result;
use jiff::{SignedDuration, Timestamp};
use orlop_contract::backup::{Answer, Recovery, Search, Target};

use super::{Server, archive_now, archive_until};
use crate::{catalog::Catalog, position::Position};

/// A time that is at most this far in the future may come from another clock, and is waited for.
const CLOCK_SKEW_MAX: SignedDuration = SignedDuration::from_secs(5);

pub(super) async fn run(server: &Server, search: &Search) -> Result<Answer> {
    let backups = &server.engine;
    backups.list().await?;
    let is_near = |time| Timestamp::now().duration_until(time) <= CLOCK_SKEW_MAX;
    // The database stops next. So the log is archived also for an early target, and later ones stay reachable.
    let archived = match (&server.config.protects, &search.target) {
        (Some(protected), Target::Time(time)) if is_near(*time) => {
            archive_until(server, protected, Position::before(*time)).await
        }
        (Some(protected), _) => archive_now(server, protected).await.map(drop),
        (None, _) => Ok(()),
    };
    // Without a running database, the archive is all that there is.
    if let Err(error) = archived {
        tracing::info!(
            error = format!("{error:#}"),
            "the newest changes are not archived"
        );
    }
    Ok(answer(&*backups.catalog.lock().await, search))
}

fn answer(catalog: &Catalog, search: &Search) -> Answer {
    let owner = catalog.backups.last().map_or("", |it| &it.database);
    let mut marks = catalog.backups.iter().flat_map(|it| &it.restores);
    if let Some(mark) = marks.find(|it| it.is_of(owner) && Some(&it.key) == search.restore.as_ref())
    {
        return Answer::HasRun(mark.at);
    }
    let Some(latest) = catalog.latest() else {
        return Answer::Unreachable("the store has no backup of a MongoDB".to_owned());
    };
    let found = match &search.target {
        Target::Latest => Ok(latest),
        Target::Time(time) => {
            let target = Position::before(*time);
            let found = catalog.leading_to(target).map(|backup| (backup, target));
            found.ok_or_else(|| {
                format!("no backup leads to {time:.0}; {}", nearest(catalog, target))
            })
        }
        Target::Backup(label) => {
            let mut whole = catalog
                .backups
                .iter()
                .filter(|it| catalog.reach(it).is_some());
            let found = whole.find(|it| it.label == *label).map(|it| (it, it.end));
            found.ok_or_else(|| format!("the store has no backup '{label}'"))
        }
        Target::Point(_) => {
            Err("a MongoDB has no named points, so name a time or a Backup".to_owned())
        }
    };
    found.map_or_else(Answer::Unreachable, |(backup, target)| {
        Answer::Found(Recovery {
            backup: backup.label.clone(),
            position: Some(target.to_string()),
            shards: backup.shards,
            ..Recovery::default()
        })
    })
}

/// The reachable times on both sides of a position that is not reachable.
fn nearest(catalog: &Catalog, target: Position) -> String {
    let (earlier, later): (Vec<_>, Vec<_>) =
        catalog.backups.iter().partition(|it| it.end <= target);
    let before = earlier.into_iter().filter_map(|it| catalog.reach(it)).max();
    let after = later.into_iter().find(|it| catalog.reach(it).is_some());
    let before = before.map(|it| {
        format!(
            "the last reachable time before it is {}",
            it.next().second()
        )
    });
    let after = after.map(|it| format!("the first reachable time after it is {}", it.ended_at()));
    before
        .into_iter()
        .chain(after)
        .collect::<Vec<_>>()
        .join(", and ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        catalog::tests::{at, catalog},
        cluster::Mark,
    };

    fn search(target: Target) -> Search {
        Search {
            id: String::new(),
            restore: Some("shop/db/undo".to_owned()),
            target,
        }
    }

    #[test]
    fn a_time_in_a_gap_is_refused_with_the_times_around_it() {
        let time = at(7).end_of_second();
        let expected = "no backup leads to 1970-01-01T07:00:00Z; the last reachable time before it is \
                        1970-01-01T05:00:00Z, and the first reachable time after it is 1970-01-01T09:00:00Z";
        assert_eq!(
            answer(&catalog(), &search(Target::Time(time))),
            Answer::Unreachable(expected.to_owned())
        );
    }

    #[test]
    fn each_target_has_its_backup_and_its_position() {
        let within_second = at(4).end_of_second() + SignedDuration::from_millis(999);
        for (target, label, position) in [
            (Target::Latest, "at9", at(10)),
            (Target::Time(within_second), "at3", at(4)),
            (Target::Backup("at1".to_owned()), "at1", at(1)),
        ] {
            let expected = Recovery {
                backup: label.to_owned(),
                position: Some(position.to_string()),
                ..Recovery::default()
            };
            assert_eq!(answer(&catalog(), &search(target)), Answer::Found(expected));
        }
    }

    #[test]
    fn a_restore_that_a_backup_remembers_does_not_run_again() {
        let (mut catalog, at) = (catalog(), Timestamp::UNIX_EPOCH);
        "shop/db".clone_into(&mut catalog.backups[2].database);
        catalog.backups[1].restores = vec![Mark {
            key: "shop/db/undo".to_owned(),
            at,
        }];
        assert_eq!(
            answer(&catalog, &search(Target::Latest)),
            Answer::HasRun(at)
        );
    }
}
