//! A name for a user that the cluster has assigned.
//!
//! `initdb` and other programs of PostgreSQL refuse a user that `/etc/passwd` does not contain. CRI-O
//! adds such a user to the file, but containerd does not. The library `nss_wrapper` then lets the
//! programs read another file.

use std::path::Path;

use anyhow::Result;
use orlop_agent::files;
use rustix::process::{getegid, geteuid};

const USERS_FILE: &str = "/tmp/passwd";

/// Writes a file with the user of this process, unless `/etc/passwd` has that user.
pub(crate) fn prepare() -> Result<()> {
    let (user, group) = (geteuid().as_raw().to_string(), getegid().as_raw());
    let known = files::read(Path::new("/etc/passwd"))?;
    if known
        .lines()
        .any(|line| line.split(':').nth(2) == Some(&user))
    {
        return Ok(());
    }
    let entry = format!("assigned:x:{user}:{group}::/tmp:/usr/sbin/nologin\n");
    files::write(USERS_FILE, &entry)
}

/// The variables with which a program reads that file, if there is one.
pub(crate) fn variables() -> impl Iterator<Item = (&'static str, &'static str)> {
    let variables = [
        ("LD_PRELOAD", "libnss_wrapper.so"),
        ("NSS_WRAPPER_PASSWD", USERS_FILE),
        ("NSS_WRAPPER_GROUP", "/etc/group"),
    ];
    let is_needed = Path::new(USERS_FILE).exists();
    is_needed.then_some(variables).into_iter().flatten()
}
