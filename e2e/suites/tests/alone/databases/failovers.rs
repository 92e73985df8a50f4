//! No confirmed write is lost with a primary, and two primaries never confirm writes at once.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use kube::{ResourceExt as _, api::ListParams};
use orlop_suites::{
    ZoneFault,
    database::{Database, Ledger, connect, socket_of},
    figure_seconds, in_namespace, observe_for, soak_value, without_operator,
};
use tokio::time::Instant;

use super::{manifest, start};

/// Kills of the primary with the operator, and as many without it.
const KILLS: &str = "ORLOP_PRIMARY_KILLS";
const OUTAGE: Duration = Duration::from_mins(1);
/// This machine sends its requests through the node of this zone, which therefore cannot be cut.
const OWN_ZONE: &str = "zone-1";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes ten minutes: cargo xtask soak database"]
async fn killed_primaries_lose_no_confirmed_write() -> Result<()> {
    in_namespace("killed-primaries", async |namespace| {
        let (database, ledger) = start(namespace, &manifest("database", 2, None)?).await?;
        kill(&database, &ledger, "with-operator").await?;
        database.has_nodes(3).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes fifteen minutes: cargo xtask soak database"]
async fn without_the_operator_standbys_take_over_with_every_confirmed_write() -> Result<()> {
    in_namespace("no-operator", async |namespace| {
        let (database, ledger) = start(namespace, &manifest("database", 2, None)?).await?;
        let kills = async || kill(&database, &ledger, "without-operator").await;
        without_operator(&namespace.cluster, kills).await?;
        database.has_nodes(3).await
    })
    .await
}

async fn kill(database: &Database, ledger: &Ledger, case: &str) -> Result<()> {
    let (access, times) = (database.access("uri").await?, soak_value(KILLS, 25_usize)?);
    let _writers = [(); 2].map(|()| ledger.writer(access.clone()));
    let mut pauses = Vec::new();
    for _ in 0..times {
        database.has_quorum(2).await?;
        pauses.push(database.kill_primary(ledger).await?);
        println!("{case}: writes went on after {:.1?}", pauses.last());
        ledger.verify(&access).await?;
    }
    pauses.sort();
    figure_seconds(&format!("failover.{case}.median"), pauses[times / 2]);
    figure_seconds(&format!("failover.{case}.longest"), pauses[times - 1]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "cuts a zone for a minute: cargo xtask soak database"]
async fn a_primary_in_a_cut_zone_confirms_nothing_beside_its_successor() -> Result<()> {
    in_namespace("cut-primary", async |namespace| {
        let (database, ledger) = start(namespace, &manifest("database", 2, None)?).await?;
        let access = database.access("uri").await?;
        let _outside = ledger.writer(access.clone());
        let zone = zone_of_primary(&database, &ledger).await?;
        // A client in the zone of the primary still reaches it.
        let inside = socket_of(&database.primary().await?)?;
        connect(&inside).await?;
        let _inside = ledger.writer(inside);

        let (began, cluster) = (Instant::now(), &namespace.cluster);
        let pause = ledger
            .pause_around(async || cluster.zone(ZoneFault::Cut, zone).await)
            .await;
        observe_for(OUTAGE.saturating_sub(began.elapsed()), "a cut zone").await;
        cluster.zone(ZoneFault::Heal, zone).await?;
        let pause = pause?;
        figure_seconds("failover.cut-zone", pause);
        ensure!(
            pause < OUTAGE,
            "no standby took over while the zone was cut"
        );
        database.has_nodes(3).await?;
        database.has_quorum(2).await?;
        ledger.next_moment().await?;
        ledger.verify(&access).await.map(drop)
    })
    .await
}

/// Moves the primary to a zone that can be cut, and returns the number of that zone.
pub(super) async fn zone_of_primary(database: &Database, ledger: &Ledger) -> Result<u8> {
    for _ in 0..2 {
        database.has_nodes(3).await?;
        database.has_quorum(2).await?;
        let zones = database.namespace.pod_zones(&ListParams::default()).await?;
        let zone = zones.get(&database.primary().await?.name_any());
        let zone = zone.context("the primary has no zone")?;
        if zone != OWN_ZONE {
            return Ok(zone.trim_start_matches("zone-").parse()?);
        }
        ledger
            .pause_around(async || database.request_switchover().await)
            .await?;
    }
    bail!("the primary stays in {OWN_ZONE}")
}
