//! Metrics in the text format of Prometheus.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Result, ensure};

/// All metrics of a process at one time.
#[derive(Clone, Debug)]
pub struct Metrics {
    text: String,
}

/// Cumulative counts by upper bound, in seconds.
#[derive(Clone, Debug, PartialEq)]
pub struct Histogram {
    /// Upper bound and number of values at or below it. The last bound is infinity.
    buckets: Vec<(f64, f64)>,
}

impl Metrics {
    #[must_use]
    pub fn parse(text: String) -> Self {
        Self { text }
    }

    /// Number of time series that Prometheus would store.
    #[must_use]
    pub fn series(&self) -> usize {
        self.text
            .lines()
            .filter(|line| !line.starts_with('#'))
            .count()
    }

    /// Sum over all label sets of a counter or gauge.
    #[must_use]
    pub fn sum(&self, name: &str) -> f64 {
        self.samples(name).map(|(_, value)| value).sum()
    }

    /// The growth of a counter in each second since the `earlier` metrics, which were read `elapsed` ago.
    #[must_use]
    pub fn rate(&self, name: &str, earlier: &Self, elapsed: Duration) -> f64 {
        (self.sum(name) - earlier.sum(name)) / elapsed.as_secs_f64()
    }

    /// Sum over the label sets of a counter or gauge that name this namespace.
    #[must_use]
    pub fn sum_in(&self, name: &str, namespace: &str) -> f64 {
        self.sum_with(name, "namespace", namespace)
    }

    /// Sum over the label sets of a counter or gauge in which the label `key` has this value.
    #[must_use]
    pub fn sum_with(&self, name: &str, key: &str, wanted: &str) -> f64 {
        let samples = self.samples(name);
        let samples = samples.filter(|(labels, _)| label(labels, key) == Some(wanted));
        samples.map(|(_, value)| value).sum()
    }

    /// A histogram, summed over all label sets.
    #[must_use]
    pub fn histogram(&self, name: &str) -> Histogram {
        let mut counts: BTreeMap<u64, (f64, f64)> = BTreeMap::new();
        for (labels, value) in self.samples(&format!("{name}_bucket")) {
            let Some(bound) = label(labels, "le").and_then(|bound| bound.parse::<f64>().ok())
            else {
                continue;
            };
            // Positive floats sort as their bits do.
            counts.entry(bound.to_bits()).or_insert((bound, 0.0)).1 += value;
        }
        Histogram {
            buckets: counts.into_values().collect(),
        }
    }

    fn samples<'a>(&'a self, name: &'a str) -> impl Iterator<Item = (&'a str, f64)> {
        self.text.lines().filter_map(move |line| {
            let rest = line.strip_prefix(name)?;
            let (labels, value) = match rest.strip_prefix('{') {
                Some(rest) => rest.split_once('}')?,
                None => ("", rest),
            };
            // After a longer name there is no space here.
            let value = value.strip_prefix(' ')?;
            let value = value.split_whitespace().next()?.parse().ok()?;
            Some((labels, value))
        })
    }
}

fn label<'a>(labels: &'a str, name: &str) -> Option<&'a str> {
    labels.split(',').find_map(|pair| {
        let (key, value) = pair.split_once('=')?;
        (key == name).then(|| value.trim_matches('"'))
    })
}

impl Histogram {
    /// Values that were added since an earlier reading.
    ///
    /// # Errors
    /// When a count is smaller than before, because the process was restarted.
    pub fn since(&self, earlier: &Self) -> Result<Self> {
        let same = self.buckets.len() == earlier.buckets.len();
        ensure!(same, "the histogram's bounds have changed");
        let buckets: Vec<_> = self
            .buckets
            .iter()
            .zip(&earlier.buckets)
            .map(|((bound, now), (_, before))| (*bound, now - before))
            .collect();
        let counted = buckets.iter().all(|(_, count)| *count >= 0.0);
        ensure!(
            counted,
            "a count is smaller than before: the process was restarted"
        );
        Ok(Self { buckets })
    }

    #[must_use]
    pub fn count(&self) -> f64 {
        self.buckets.last().map_or(0.0, |(_, count)| *count)
    }

    /// Upper bound of the bucket that contains the quantile.
    #[must_use]
    pub fn quantile_at_most(&self, quantile: f64) -> f64 {
        let rank = quantile * self.count();
        self.buckets
            .iter()
            .find(|(_, count)| *count >= rank)
            .map_or(f64::INFINITY, |(bound, _)| *bound)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "\
# TYPE wait_seconds histogram
wait_seconds_bucket{le=\"0.005\",kind=\"read\"} 98
wait_seconds_bucket{le=\"0.01\",kind=\"read\"} 100
wait_seconds_bucket{le=\"+Inf\",kind=\"read\"} 100
wait_seconds_bucket{kind=\"write\",le=\"0.005\"} 100
wait_seconds_bucket{kind=\"write\",le=\"0.01\"} 100
wait_seconds_bucket{kind=\"write\",le=\"+Inf\"} 100
requests_total{kind=\"read\"} 3
requests_total 4
requests_total_more 9
";

    #[test]
    fn label_sets_are_summed_and_longer_names_are_ignored() {
        let metrics = Metrics::parse(TEXT.to_owned());
        assert!((metrics.sum("requests_total") - 7.0).abs() < 1e-9);
    }

    #[test]
    fn a_quantile_is_the_upper_bound_of_its_bucket() {
        let waits = Metrics::parse(TEXT.to_owned()).histogram("wait_seconds");
        assert!((waits.count() - 200.0).abs() < 1e-9);
        assert!((waits.quantile_at_most(0.99) - 0.005).abs() < 1e-9);
        assert!((waits.quantile_at_most(0.995) - 0.01).abs() < 1e-9);
    }

    #[test]
    fn smaller_counts_than_before_are_an_error() {
        let waits = Metrics::parse(TEXT.to_owned()).histogram("wait_seconds");
        let restarted = Metrics::parse(TEXT.replace("98", "8")).histogram("wait_seconds");
        assert!(restarted.since(&waits).is_err());
        assert!(waits.since(&waits).unwrap().count().abs() < 1e-9);
    }
}
