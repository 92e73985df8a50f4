//! Whether the machine can run another test.

use std::fs;
use std::thread;
use std::time::{Duration, Instant};

/// Six tests with their pods need less.
const MEMORY_KIB: u64 = 4 << 20;
/// Threads for each core that run or wait for it. With more, tests would not end sooner, and each
/// of their steps would take longer.
const THREADS_PER_CORE: f64 = 3.0;
/// Time over which threads are averaged. The kernel's average of a minute would allow many starts
/// before it rises, and none long after the machine has become idle.
const AVERAGED_OVER: Duration = Duration::from_secs(4);
/// Time after its start in which the load of a test is not visible yet.
pub(super) const STARTING_FOR: Duration = Duration::from_secs(10);
/// Threads that are assumed for such a test.
const THREADS_OF_STARTING: f64 = 2.0;

/// The recent load of the machine.
pub(super) struct Machine {
    threads: f64,
    threads_max: f64,
    measured: Instant,
}

impl Machine {
    pub(super) fn new() -> Self {
        let cores = thread::available_parallelism().map_or(1, usize::from);
        Self {
            threads: 0.0,
            threads_max: THREADS_PER_CORE * as_f64(cores.max(2)),
            measured: Instant::now(),
        }
    }

    /// Measures, and returns whether enough memory and processor time are available. If they cannot
    /// be read, there is no limit. `starting`: tests that have run for less than [`STARTING_FOR`].
    pub(super) fn has_capacity(&mut self, starting: usize) -> bool {
        let load = fs::read_to_string("/proc/loadavg").ok();
        if let Some(threads) = load.and_then(|text| runnable(&text)) {
            self.add(threads, self.measured.elapsed());
            self.measured = Instant::now();
        }
        let memory = fs::read_to_string("/proc/meminfo").ok();
        let memory = memory.and_then(|text| available(&text));
        memory.is_none_or(|memory| memory > MEMORY_KIB) && self.has_processor_time(starting)
    }

    fn add(&mut self, threads: f64, since_last: Duration) {
        let weight = 1.0 - (-since_last.div_duration_f64(AVERAGED_OVER)).exp();
        self.threads += weight * (threads - self.threads);
    }

    fn has_processor_time(&self, starting: usize) -> bool {
        self.threads + THREADS_OF_STARTING * as_f64(starting) < self.threads_max
    }
}

fn as_f64(count: usize) -> f64 {
    f64::from(u32::try_from(count).unwrap_or(u32::MAX))
}

/// `0.20 0.18 0.12 3/80 11206` has 3 runnable threads, of which one is the reader.
fn runnable(loadavg: &str) -> Option<f64> {
    let (runnable, _) = loadavg.split(' ').nth(3)?.split_once('/')?;
    Some(runnable.parse::<f64>().ok()? - 1.0)
}

/// `MemAvailable:   12345678 kB`
fn available(meminfo: &str) -> Option<u64> {
    let line = meminfo
        .lines()
        .find_map(|line| line.strip_prefix("MemAvailable:"))?;
    line.trim().strip_suffix(" kB")?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn available_memory_and_runnable_threads_are_read() {
        let meminfo = "MemTotal:  100 kB\nMemAvailable:   42 kB\n";
        assert_eq!(available(meminfo), Some(42));
        assert_eq!(available("MemTotal: 100 kB\n"), None);
        assert_eq!(runnable("0.20 0.18 0.12 3/80 11206\n"), Some(2.0));
    }

    #[test]
    fn starting_tests_and_the_load_of_the_last_seconds_delay_further_tests() {
        let mut machine = Machine {
            threads_max: 6.0,
            ..Machine::new()
        };
        assert!(machine.has_processor_time(2));
        assert!(!machine.has_processor_time(3));
        machine.add(30.0, Duration::from_millis(50));
        assert!(machine.has_processor_time(0));
        machine.add(30.0, Duration::from_secs(2));
        assert!(!machine.has_processor_time(0));
        machine.add(1.0, Duration::from_secs(5));
        assert!(machine.has_processor_time(0));
    }
}
