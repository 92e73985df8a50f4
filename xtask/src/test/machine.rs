//! Whether the machine can run another test.

use std::fs;
use std::thread;
use std::time::{Duration, Instant};

/// Eight tests with their pods need less.
const MEMORY_KIB: u64 = 4 << 20;
/// Threads for each core that run or wait for it. With more, tests would not end sooner, and each
/// of their steps would take longer.
const THREADS_PER_CORE: f64 = 3.0;
/// Time over which threads and idle time are averaged. The kernel's average of a minute would allow
/// many starts before it rises, and none long after the machine has become idle.
const AVERAGED_OVER: Duration = Duration::from_secs(4);
/// Time after its start in which the load of a test is not visible yet.
const STARTING_FOR: Duration = Duration::from_secs(10);
/// Threads that are assumed for such a test.
const THREADS_OF_STARTING: f64 = 2.0;
/// Further tests only start while the cores are idle.
const TESTS_BY_THREADS_MAX: usize = 6;
/// Share of idle time above which another test starts. Pods start in bursts, so the average of the
/// threads can be high although the cores are often idle.
const IDLE_SHARE: f64 = 0.15;

/// The recent load of the machine.
pub(super) struct Machine {
    threads: f64,
    threads_max: f64,
    idle_share: f64,
    ticks: Option<Ticks>,
    measured: Instant,
}

/// Time of all cores since the boot.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Ticks {
    /// Includes the time of processes with a low priority, which give way to a test.
    idle: f64,
    all: f64,
}

impl Machine {
    pub(super) fn new() -> Self {
        let cores = thread::available_parallelism().map_or(1, usize::from);
        Self {
            threads: 0.0,
            threads_max: THREADS_PER_CORE * as_f64(cores.max(2)),
            idle_share: 0.0,
            ticks: None,
            measured: Instant::now(),
        }
    }

    /// Measures, and returns whether enough memory and processor time are available. If they cannot
    /// be read, there is no limit. `ages`: for how long each running test has run.
    pub(super) fn has_capacity(&mut self, ages: &[Duration]) -> bool {
        let read = |file| fs::read_to_string(file).unwrap_or_default();
        let since_last = std::mem::replace(&mut self.measured, Instant::now()).elapsed();
        if let Some(threads) = runnable(&read("/proc/loadavg")) {
            self.add_threads(threads, since_last);
        }
        if let Some(ticks) = ticks(&read("/proc/stat")) {
            self.add_ticks(ticks, since_last);
        }
        let memory = available(&read("/proc/meminfo"));
        memory.is_none_or(|memory| memory > MEMORY_KIB) && self.has_processor_time(ages)
    }

    fn add_threads(&mut self, threads: f64, since_last: Duration) {
        self.threads += weight(since_last) * (threads - self.threads);
    }

    fn add_ticks(&mut self, ticks: Ticks, since_last: Duration) {
        if let Some(last) = self.ticks.replace(ticks)
            && ticks.all > last.all
        {
            let share = (ticks.idle - last.idle) / (ticks.all - last.all);
            self.idle_share += weight(since_last) * (share - self.idle_share);
        }
    }

    fn has_processor_time(&self, ages: &[Duration]) -> bool {
        let starting = ages.iter().filter(|age| **age < STARTING_FOR).count();
        let has_few_threads = ages.len() < TESTS_BY_THREADS_MAX
            && self.threads + THREADS_OF_STARTING * as_f64(starting) < self.threads_max;
        // The average must show the effect of the last start.
        let is_idle = self.idle_share > IDLE_SHARE && ages.iter().all(|age| *age > AVERAGED_OVER);
        has_few_threads || is_idle
    }
}

/// Weight of a new value in an average.
fn weight(since_last: Duration) -> f64 {
    1.0 - (-since_last.div_duration_f64(AVERAGED_OVER)).exp()
}

fn as_f64(count: usize) -> f64 {
    f64::from(u32::try_from(count).unwrap_or(u32::MAX))
}

/// `0.20 0.18 0.12 3/80 11206` has 3 runnable threads, of which one is the reader.
fn runnable(loadavg: &str) -> Option<f64> {
    let (runnable, _) = loadavg.split(' ').nth(3)?.split_once('/')?;
    Some(runnable.parse::<f64>().ok()? - 1.0)
}

/// `cpu  user nice system idle iowait irq softirq steal`. Further fields are parts of these.
fn ticks(stat: &str) -> Option<Ticks> {
    let fields = stat.strip_prefix("cpu ")?.split_whitespace().take(8);
    let fields: Vec<f64> = fields.map_while(|field| field.parse().ok()).collect();
    let [_, nice, _, idle, iowait, ..] = fields[..] else {
        return None;
    };
    Some(Ticks {
        idle: nice + idle + iowait,
        all: fields.iter().sum(),
    })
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
    fn time_with_a_low_priority_counts_as_idle() {
        let stat = "cpu  100 20 30 400 5 0 7 1 50 0\ncpu0 1 2 3 4 5 6 7 8 9 0\n";
        let (idle, all) = (425.0, 563.0);
        assert_eq!(ticks(stat), Some(Ticks { idle, all }));
        assert_eq!(ticks(""), None);
    }

    fn two_cores() -> Machine {
        Machine {
            threads_max: 6.0,
            ..Machine::new()
        }
    }

    #[test]
    fn starting_tests_and_the_load_of_the_last_seconds_delay_further_tests() {
        let mut machine = two_cores();
        assert!(machine.has_processor_time(&[Duration::ZERO; 2]));
        assert!(!machine.has_processor_time(&[Duration::ZERO; 3]));
        machine.add_threads(30.0, Duration::from_millis(50));
        assert!(machine.has_processor_time(&[]));
        machine.add_threads(30.0, Duration::from_secs(2));
        assert!(!machine.has_processor_time(&[]));
        machine.add_threads(1.0, Duration::from_secs(5));
        assert!(machine.has_processor_time(&[]));
        assert!(!machine.has_processor_time(&[STARTING_FOR; TESTS_BY_THREADS_MAX]));
    }

    #[test]
    fn idle_cores_start_one_further_test_at_a_time_whatever_the_number_of_threads() {
        let mut machine = two_cores();
        let (long, running) = (Duration::from_mins(1), [STARTING_FOR; TESTS_BY_THREADS_MAX]);
        let ticks = |idle, all| Ticks { idle, all };
        machine.add_threads(30.0, long);
        machine.add_ticks(ticks(900.0, 1000.0), long);
        machine.add_ticks(ticks(1000.0, 2000.0), long);
        assert!(!machine.has_processor_time(&running));
        machine.add_ticks(ticks(1200.0, 3000.0), long);
        assert!(machine.has_processor_time(&running));
        assert!(!machine.has_processor_time(&[STARTING_FOR, Duration::from_secs(1)]));
    }
}
