//! The Markdown tables of `docs/cache-proxy.md`.
//!
//! Each figure is the median of the rounds. A ratio is taken within each round.

use crate::{Measurement, Round, Run, load::Load};

const LOAD: [&str; 4] = ["requests", "keys", "connections", "pipeline"];

/// Prints one figure of all contestants.
pub(crate) fn contestants(title: &str, all: &[Measurement], digits: usize, figure: fn(Run) -> f64) {
    let columns = [
        "direct",
        "nutcracker",
        "Envoy",
        "orlop-cache",
        "with near cache",
        "orlop-cache / Envoy",
    ];
    header(&format!("{title}, with the ratio to nutcracker"), &columns);
    for it in all {
        let with_ratio = |run: fn(&Round) -> Run| {
            let value = it.median(|round| figure(run(round)));
            let ratio = it.median(|round| figure(run(round)) / figure(round.nutcracker));
            format!("{value:.digits$} ({ratio:.2})")
        };
        let nutcracker = it.median(|round| figure(round.nutcracker));
        let to_envoy = it.median(|round| figure(round.plain) / figure(round.envoy));
        let cells = [
            with_ratio(|round| round.direct),
            format!("{nutcracker:.digits$}"),
            with_ratio(|round| round.envoy),
            with_ratio(|round| round.plain),
            with_ratio(|round| round.near),
            format!("{to_envoy:.2}"),
        ];
        row(it.load, &cells);
    }
}

/// Prints the cost of reads from the near cache. The share of hits shows whether they were such reads.
pub(crate) fn hits(all: &[Measurement]) {
    header(
        "CPU time of one read in µs, on the server and in the near cache",
        &["server", "near cache", "near cache / server", "hits"],
    );
    for it in all.iter().filter(|it| it.load.writes == 0) {
        let figures = [
            it.median(|round| round.direct.cpu_micros),
            it.median(|round| round.near.cpu_micros),
            it.median(|round| round.near.cpu_micros / round.direct.cpu_micros),
        ];
        let mut cells = figures.map(|figure| format!("{figure:.2}")).to_vec();
        let share = it.median(|round| round.hits / round.near.requests);
        cells.push(format!("{:.1} %", share * 100.0));
        row(it.load, &cells);
    }
}

fn header(title: &str, columns: &[&str]) {
    let names = [&LOAD, columns].concat();
    let numbers = "---:|".repeat(names.len() - 2);
    println!("\n{title}:\n\n| {} |", names.join(" | "));
    println!("|---|---|{numbers}");
}

fn row(load: Load, cells: &[String]) {
    let requests = match load.writes {
        0 => "GET".to_owned(),
        100 => "SET".to_owned(),
        writes => format!("{writes} % SET"),
    };
    let keys = if load.is_zipf { "Zipf" } else { "uniform" };
    let (connections, pipeline, cells) = (load.connections, load.pipeline, cells.join(" | "));
    println!("| {requests} | {keys} | {connections} | {pipeline} | {cells} |");
}

impl Measurement {
    fn median(&self, figure: impl Fn(&Round) -> f64) -> f64 {
        let mut values: Vec<_> = self.rounds.iter().map(figure).collect();
        values.sort_by(f64::total_cmp);
        values[values.len() / 2]
    }
}
