//! PostgreSQL's configuration. Its values follow from the memory and the volume.

use std::collections::BTreeMap;

use orlop_contract::postgres::{CONFIG_DIR, PORT, REPLICATION_USER, SOCKET_DIR};
use orlop_crds::Quantity;

use super::{runner::Start, validate::ValidatedPostgres};
use crate::tier::Rendering;

const MIB: u64 = 1 << 20;
/// Assumed memory if `resources` sets none.
const MEMORY_DEFAULT_MIB: u64 = 512;

/// PostgreSQL's own default, written to the configuration because the size of `/dev/shm` depends on
/// it.
const HASH_MEM_MULTIPLIER: u64 = 2;
/// PostgreSQL's own default, written for the same reason.
const PARALLEL_WORKERS_MAX: u64 = 8;
/// PostgreSQL's own default, written for the same reason.
const PARALLEL_WORKERS_PER_QUERY: u64 = 2;
/// Size of `/dev/shm` that container runtimes provide.
const SHARED_MEMORY_MIN_MIB: u64 = 64;

/// Clients connect to their own database with their password, with or without TLS. The superuser
/// connects through the Unix socket only, which is not reachable from outside of the container.
const PG_HBA: &str = "\
# connection database user address method
local all postgres trust
host app app all scram-sha-256
";

/// Values that depend on memory and volume, in MiB unless the name says otherwise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Tuning {
    max_connections: u64,
    shared_buffers: u64,
    effective_cache_size: u64,
    maintenance_work_mem: u64,
    work_mem_kib: u64,
    max_wal_size: u64,
}

impl Tuning {
    /// - `shared_buffers`: a quarter of the memory (PostgreSQL 17 documentation, 19.4.1).
    /// - `effective_cache_size`: three quarters, which includes the kernel's page cache (PostgreSQL
    ///   wiki, "Tuning Your PostgreSQL Server").
    /// - `maintenance_work_mem`: a sixteenth, because three autovacuum workers may use it at the
    ///   same time (documentation, 19.4.1).
    /// - `max_connections`: one for each 4 MiB, because each is a process with its own memory. At
    ///   least 50, so that a small database serves two revisions of its clients during a release.
    /// - `work_mem`: the memory beside `shared_buffers`, divided by a third of the connections,
    ///   each of which sorts or hashes once. At least 1 MiB, at most 16 MiB.
    /// - `max_wal_size`: an eighth of the volume, so that the write-ahead log does not fill it. At
    ///   most PostgreSQL's default of 1 GiB, because a larger log makes crash recovery slower.
    fn of(memory_mib: u64, storage_mib: u64) -> Self {
        let shared_buffers = (memory_mib / 4).max(16);
        let max_connections = (memory_mib / 4).clamp(50, 400);
        let left_kib = memory_mib.saturating_sub(shared_buffers) * 1024;
        Self {
            max_connections,
            shared_buffers,
            effective_cache_size: (memory_mib / 4 * 3).max(32),
            maintenance_work_mem: (memory_mib / 16).clamp(16, 2048),
            work_mem_kib: (left_kib / (max_connections / 3)).clamp(1024, 16 * 1024),
            max_wal_size: (storage_mib / 8).clamp(64, 1024),
        }
    }

    /// Size of `/dev/shm`, which holds the hash tables of parallel queries and the row lists of a
    /// parallel `VACUUM`. All processes of a query, its workers and its leader, share one hash
    /// table that may be as large as `work_mem x hash_mem_multiplier` for each of them.
    fn shared_memory(&self) -> u64 {
        let queries = PARALLEL_WORKERS_MAX / PARALLEL_WORKERS_PER_QUERY;
        let processes = PARALLEL_WORKERS_MAX + queries;
        let hash_tables_kib = self.work_mem_kib * HASH_MEM_MULTIPLIER * processes;
        (hash_tables_kib.div_ceil(1024) + self.maintenance_work_mem).max(SHARED_MEMORY_MIN_MIB)
    }
}

/// Size of `/dev/shm` in MiB.
pub(super) fn shared_memory_mib(postgres: &ValidatedPostgres) -> u64 {
    tuning(postgres, postgres.volumes.size()).shared_memory()
}

fn tuning(postgres: &ValidatedPostgres, storage: &Quantity) -> Tuning {
    let storage_mib = storage.units().unwrap_or_default() / MIB;
    Tuning::of(memory_mib(postgres), storage_mib)
}

pub(super) fn max_connections(postgres: &ValidatedPostgres) -> u64 {
    tuning(postgres, postgres.volumes.size()).max_connections
}

/// Names and contents of the configuration files, for a volume of the size `storage`.
pub(super) fn files(
    postgres: &ValidatedPostgres,
    storage: &Quantity,
    start: Start,
) -> BTreeMap<String, String> {
    let mut settings = postgresql_conf(postgres, storage, start.rendering);
    let mut access = PG_HBA.to_owned();
    if start.has_agent {
        settings += &of_agent(storage);
        access += &for_standbys();
    }
    if !postgres.privileges.is_empty() {
        // Further roles and databases have names that only the clients know.
        access = format!(
            "{access}host all postgres,{REPLICATION_USER} all reject\nhost all all all scram-sha-256\n"
        );
    }
    BTreeMap::from([
        ("postgresql.conf".to_owned(), settings),
        ("pg_hba.conf".to_owned(), access),
    ])
}

/// Standbys copy the log, and `pg_rewind` reads the files of the primary.
fn for_standbys() -> String {
    format!(
        "\
local replication {REPLICATION_USER} trust
host replication {REPLICATION_USER} all scram-sha-256
host postgres {REPLICATION_USER} all scram-sha-256
"
    )
}

/// - `hot_standby_feedback`: the primary keeps the rows that a query on a standby still reads.
/// - `max_slot_wal_keep_size`: a standby that is away cannot fill the volume of the primary. It gets
///   a new copy of the data instead.
/// - The short intervals let a standby find a new primary, and a primary notice a lost standby,
///   before Patroni's lock ends.
fn of_agent(storage: &Quantity) -> String {
    let for_slots = storage.units().unwrap_or_default() / MIB / 4;
    format!(
        "
hot_standby_feedback = on
max_slot_wal_keep_size = '{for_slots}MB'
wal_retrieve_retry_interval = '500ms'
wal_sender_timeout = '10s'
wal_receiver_timeout = '10s'
shared_preload_libraries = 'pg_stat_statements'
"
    )
}

fn postgresql_conf(
    postgres: &ValidatedPostgres,
    storage: &Quantity,
    rendering: Rendering,
) -> String {
    let settings = settings(postgres, storage);
    match rendering {
        Rendering::V1 => settings,
        Rendering::V2 | Rendering::V3 => format!(
            "\
{settings}
max_parallel_workers = {PARALLEL_WORKERS_MAX}
max_parallel_workers_per_gather = {PARALLEL_WORKERS_PER_QUERY}
hash_mem_multiplier = {HASH_MEM_MULTIPLIER}
"
        ),
    }
}

fn settings(postgres: &ValidatedPostgres, storage: &Quantity) -> String {
    let Tuning {
        max_connections,
        shared_buffers,
        effective_cache_size,
        maintenance_work_mem,
        work_mem_kib,
        max_wal_size,
    } = tuning(postgres, storage);
    // PostgreSQL keeps at least two segments of 16 MiB.
    let min_wal_size = (max_wal_size / 4).max(32);
    format!(
        "\
listen_addresses = '*'
port = {PORT}
unix_socket_directories = '{SOCKET_DIR}'
hba_file = '{CONFIG_DIR}/pg_hba.conf'
password_encryption = 'scram-sha-256'
max_connections = {max_connections}

shared_buffers = '{shared_buffers}MB'
effective_cache_size = '{effective_cache_size}MB'
maintenance_work_mem = '{maintenance_work_mem}MB'
work_mem = '{work_mem_kib}kB'

wal_compression = 'lz4'
min_wal_size = '{min_wal_size}MB'
max_wal_size = '{max_wal_size}MB'
random_page_cost = 1.1
jit = off

tcp_keepalives_idle = 30
tcp_keepalives_interval = 5
tcp_keepalives_count = 3
client_connection_check_interval = '10s'

timezone = 'UTC'
log_timezone = 'UTC'
log_destination = 'stderr'
logging_collector = off
log_line_prefix = '%m [%p] %q%u@%d '
log_lock_waits = on
"
    )
}

/// The memory limit, or the request if there is no limit.
fn memory_mib(postgres: &ValidatedPostgres) -> u64 {
    let resources = postgres.resources.as_ref();
    let limits = resources.and_then(|resources| resources.limits.as_ref());
    let requests = resources.and_then(|resources| resources.requests.as_ref());
    [limits, requests]
        .into_iter()
        .flatten()
        .find_map(|amounts| amounts.memory.as_ref()?.units())
        .map_or(MEMORY_DEFAULT_MIB, |bytes| bytes / MIB)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_settings_fit_the_memory_and_the_volume() {
        for memory in [64, 128, 256, 512, 1024, 4096, 65_536] {
            for storage in [256, 1024, 20_480, 1_048_576] {
                let tuning = Tuning::of(memory, storage);
                assert!(tuning.shared_buffers <= memory / 4, "{tuning:?}");
                assert!(tuning.effective_cache_size < memory, "{tuning:?}");
                assert!(tuning.max_wal_size <= storage / 4, "{tuning:?}");
                assert!((1024..=16_384).contains(&tuning.work_mem_kib), "{tuning:?}");
                assert!((50..=400).contains(&tuning.max_connections), "{tuning:?}");
            }
        }
    }

    #[test]
    fn the_settings_for_a_gibibyte_follow_the_documented_rules() {
        let expected = Tuning {
            max_connections: 256,
            shared_buffers: 256,
            effective_cache_size: 768,
            maintenance_work_mem: 64,
            work_mem_kib: 9_252,
            max_wal_size: 1024,
        };
        assert_eq!(Tuning::of(1024, 20_480), expected);
    }

    #[test]
    fn shared_memory_holds_the_hash_tables_of_all_parallel_workers() {
        // 8 workers and 4 leaders, each with 9,252 KiB x 2, and 64 MiB for a parallel VACUUM.
        assert_eq!(Tuning::of(1024, 20_480).shared_memory(), 217 + 64);
        assert_eq!(Tuning::of(16, 1024).shared_memory(), SHARED_MEMORY_MIN_MIB);
    }
}
