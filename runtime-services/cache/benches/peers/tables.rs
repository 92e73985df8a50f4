//! The figures of the benchmark, as the rows from which `cargo xtask bench` makes its tables.
//!
//! Each figure is the median of the rounds. A ratio is taken within each round.

use std::{fs::OpenOptions, io::Write as _};

use serde_json::json;

use crate::{CONTESTANTS, DIRECT, HAPROXY, Measurement, NEAR, PLAIN, Round, Run};

/// Records one figure of all contestants.
pub(crate) fn contestants(case: &str, all: &[Measurement], unit: &str, figure: fn(Run) -> f64) {
    for it in all {
        for (at, party) in CONTESTANTS.iter().enumerate() {
            it.record(case, party, unit, |round| figure(round.runs[at]));
        }
    }
}

/// Records the ratios of the rates. The share of hits shows whether reads came from the near cache.
pub(crate) fn ratios(case: &str, all: &[Measurement]) {
    for it in all {
        let ratio = |one: usize, other: usize| {
            move |round: &Round| 100.0 * round.runs[one].rate / round.runs[other].rate
        };
        it.record(case, "orlop / HAProxy", "%", ratio(PLAIN, HAPROXY));
        it.record(case, "near cache / direct", "%", ratio(NEAR, DIRECT));
        it.record(case, "hits", "%", |round| {
            100.0 * round.hits / round.runs[NEAR].requests
        });
    }
}

impl Measurement {
    fn record(&self, case: &str, party: &str, unit: &str, figure: impl Fn(&Round) -> f64) {
        let mut values: Vec<_> = self.rounds.iter().map(figure).collect();
        values.sort_by(f64::total_cmp);
        let load = self.load;
        let requests = match load.writes {
            0 => "GET".to_owned(),
            100 => "SET".to_owned(),
            writes => format!("{writes} % SET"),
        };
        let keys = if load.is_zipf { "Zipf" } else { "uniform" };
        let metric = format!(
            "{requests}, {keys}, {} connections, pipeline {}",
            load.connections, load.pipeline
        );
        let value = values[values.len() / 2].round();
        let row =
            json!({"party": party, "case": case, "metric": metric, "value": value, "unit": unit});
        match std::env::var_os("ORLOP_BENCH_ROWS") {
            Some(path) => {
                writeln!(OpenOptions::new().append(true).open(path).unwrap(), "{row}").unwrap();
            }
            None => println!("{row}"),
        }
    }
}
