//! The system calls that only Linux has. On other systems they fail, so that the commands that do not
//! need them can be compiled there.

#[cfg(not(target_os = "linux"))]
pub(crate) use missing::*;
#[cfg(target_os = "linux")]
pub(crate) use rustix::{
    mount::{UnmountFlags, unmount},
    process::{PidfdFlags, pidfd_open, pidfd_send_signal},
    thread::{LinkNameSpaceType, move_into_link_name_space},
};

#[cfg(not(target_os = "linux"))]
mod missing {
    use std::os::fd::{AsFd, OwnedFd};
    use std::path::Path;

    use rustix::io::{Errno, Result};
    use rustix::process::{Pid, Signal};

    pub(crate) struct PidfdFlags;

    impl PidfdFlags {
        pub(crate) fn empty() -> Self {
            Self
        }
    }

    pub(crate) struct UnmountFlags;

    impl UnmountFlags {
        pub(crate) const DETACH: Self = Self;
    }

    pub(crate) enum LinkNameSpaceType {
        Network,
    }

    pub(crate) fn pidfd_open(_: Pid, _: PidfdFlags) -> Result<OwnedFd> {
        Err(Errno::NOSYS)
    }

    pub(crate) fn pidfd_send_signal(_: impl AsFd, _: Signal) -> Result<()> {
        Err(Errno::NOSYS)
    }

    pub(crate) fn unmount(_: &Path, _: UnmountFlags) -> Result<()> {
        Err(Errno::NOSYS)
    }

    pub(crate) fn move_into_link_name_space(
        _: impl AsFd,
        _: Option<LinkNameSpaceType>,
    ) -> Result<()> {
        Err(Errno::NOSYS)
    }
}
