//! Resource usage of the process, under the standard names of Prometheus clients, and the limit of its memory.

use std::fs;

use prometheus_client::{
    collector::Collector,
    encoding::{DescriptorEncoder, EncodeMetric as _},
    metrics::{MetricType, counter::ConstCounter, gauge::ConstGauge},
    registry::{Registry, Unit},
};

/// Where a container sees its own limit, with versions 2 and 1 of cgroups. Unlike a variable of the
/// downward API, these files follow a pod that is resized in place.
const MEMORY_LIMIT_FILES: [&str; 2] = [
    "/sys/fs/cgroup/memory.max",
    "/sys/fs/cgroup/memory/memory.limit_in_bytes",
];

/// Registers `process_resident_memory_bytes`, `process_cpu_seconds_total`, `process_open_fds` and
/// `orlop_memory_limit_bytes`. A value that the system does not provide is left out.
pub fn register(registry: &mut Registry) {
    registry.register_collector(Box::new(Process));
}

/// Resident memory of the process in bytes, or `None` if `/proc` does not provide it.
#[must_use]
pub fn resident_bytes() -> Option<u64> {
    parse_resident(&fs::read_to_string("/proc/self/status").ok()?)
}

#[derive(Debug)]
struct Process;

impl Collector for Process {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), std::fmt::Error> {
        if let Some(bytes) = resident_bytes() {
            ConstGauge::new(i64::try_from(bytes).unwrap_or(i64::MAX)).encode(
                encoder.encode_descriptor(
                    "process_resident_memory",
                    "Resident memory",
                    Some(&Unit::Bytes),
                    MetricType::Gauge,
                )?,
            )?;
        }
        let mut limits = MEMORY_LIMIT_FILES.iter().map(fs::read_to_string);
        if let Some(bytes) = limits.find_map(|limit| parse_limit(&limit.ok()?)) {
            ConstGauge::new(bytes).encode(encoder.encode_descriptor(
                "orlop_memory_limit",
                "Limit of the container's memory",
                Some(&Unit::Bytes),
                MetricType::Gauge,
            )?)?;
        }
        if let Some(seconds) = fs::read_to_string("/proc/self/stat")
            .ok()
            .as_deref()
            .and_then(parse_cpu)
        {
            ConstCounter::new(seconds).encode(encoder.encode_descriptor(
                "process_cpu",
                "Processor time used, user and system",
                Some(&Unit::Seconds),
                MetricType::Counter,
            )?)?;
        }
        if let Ok(entries) = fs::read_dir("/proc/self/fd") {
            ConstGauge::new(i64::try_from(entries.count()).unwrap_or(i64::MAX)).encode(
                encoder.encode_descriptor(
                    "process_open_fds",
                    "Open file descriptors",
                    None,
                    MetricType::Gauge,
                )?,
            )?;
        }
        Ok(())
    }
}

fn parse_resident(status: &str) -> Option<u64> {
    let kilobytes = status
        .lines()
        .find_map(|line| line.strip_prefix("VmRSS:"))?;
    let kilobytes: u64 = kilobytes.trim().strip_suffix("kB")?.trim().parse().ok()?;
    kilobytes.checked_mul(1024)
}

/// `None` without a limit. Version 2 of cgroups then has the word `max`, and version 1 a number just below 2^63.
fn parse_limit(limit: &str) -> Option<i64> {
    limit.trim().parse().ok().filter(|&bytes| bytes < 1 << 62)
}

/// Processor time in seconds from `/proc/PID/stat`; see proc_pid_stat(5).
fn parse_cpu(stat: &str) -> Option<f64> {
    // Linux reports these fields in hundredths of a second on every architecture.
    const TICKS_PER_SECOND: f64 = 100.0;
    // The second field is a name in parentheses that may contain spaces, so count from its end.
    let mut fields = stat.rsplit_once(')')?.1.split_ascii_whitespace().skip(11);
    let user: u32 = fields.next()?.parse().ok()?;
    let system: u32 = fields.next()?.parse().ok()?;
    Some((f64::from(user) + f64::from(system)) / TICKS_PER_SECOND)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resident_memory_is_reported_in_bytes() {
        assert_eq!(
            parse_resident("VmPeak:\t  99 kB\nVmRSS:\t    12 kB\n"),
            Some(12 * 1024)
        );
        assert_eq!(parse_resident("Threads:\t1\n"), None);
    }

    #[test]
    fn a_container_without_a_limit_reports_none() {
        assert_eq!(parse_limit("536870912\n"), Some(512 << 20));
        assert_eq!(parse_limit("max\n"), None);
        assert_eq!(parse_limit("9223372036854771712\n"), None);
    }

    #[test]
    fn processor_time_is_parsed_after_a_name_with_spaces() {
        let stat = "7 (a b) c) S 1 1 1 0 -1 4 5 0 0 0 150 50 0 0 20 0 4 0 100 1 1";
        assert_eq!(parse_cpu(stat), Some(2.0));
    }

    #[test]
    fn the_running_process_reports_every_metric() {
        let mut registry = Registry::default();
        register(&mut registry);
        let mut text = String::new();
        prometheus_client::encoding::text::encode(&mut text, &registry).unwrap();
        for name in [
            "process_resident_memory_bytes ",
            "process_cpu_seconds_total ",
            "process_open_fds ",
        ] {
            assert!(text.contains(name), "{name} is missing in {text}");
        }
    }
}
