//! Lives of the data services: generated sequences of operations, with the same checks after each one.
//! [`orlop_suites::lives`] has the idea, and `docs/reference/lives.md` says how to run and to shorten a life.

mod backups;
mod checks;
mod cluster;
mod files;
mod life;
mod losses;
mod manifests;
mod replayed;
mod seeded;
mod settling;
mod witness;

use anyhow::Result;
use orlop_suites::{in_namespace, lives::Step};

use self::life::Life;

#[tokio::test]
async fn a_short_life_of_a_database_loses_no_row() -> Result<()> {
    let steps =
        r#"start:backup=null wrong:postgres.image="orlop.dev/absent:1" lose-pod:0 +move:claims"#;
    live("postgres", &parse(steps)?).await
}

fn parse(steps: &str) -> Result<Vec<Step>> {
    steps.split_whitespace().map(str::parse).collect()
}

async fn live(name: &str, steps: &[Step]) -> Result<()> {
    in_namespace(&format!("life-{name}"), async |namespace| {
        let life = Life::begin(namespace, name).await?;
        Box::pin(life.live(steps)).await
    })
    .await
}
