//! The limit of open files.
//!
//! containerd 2 starts a container with a soft limit of 1,024, and a pod cannot declare another. A server
//! would then refuse clients near that number. Every process may raise its soft limit up to the hard one,
//! and the programs that it starts inherit it.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The hard limit can be a billion, and some programs allocate memory for each possible file.
const WANTED: u64 = 65_536;

/// Raises the limit as far as servers need it. A failure is logged, because few clients still work.
pub fn raise_limit() {
    if let Some(limit) = raised(getrlimit(Resource::Nofile))
        && let Err(error) = setrlimit(Resource::Nofile, limit)
    {
        tracing::warn!(%error, "failed to raise the limit of open files");
    }
}

fn raised(Rlimit { current, maximum }: Rlimit) -> Option<Rlimit> {
    let wanted = maximum.map_or(WANTED, |hard| hard.min(WANTED));
    (current? < wanted).then_some(Rlimit {
        current: Some(wanted),
        maximum,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_stays_within_the_hard_one_and_is_never_lowered() {
        let soft = |soft, hard| {
            raised(Rlimit {
                current: Some(soft),
                maximum: Some(hard),
            })?
            .current
        };
        assert_eq!(soft(1024, 524_288), Some(65_536));
        assert_eq!(soft(1024, 4096), Some(4096));
        assert_eq!(soft(1_048_576, 1_048_576), None);
    }
}
