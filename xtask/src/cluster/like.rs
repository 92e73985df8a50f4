//! Conditions of other clusters that the local one can imitate.

use super::layout::Layout;

pub(crate) fn imitate(_: &Layout, names: &[String]) -> anyhow::Result<()> {
    anyhow::ensure!(names.is_empty(), "unknown condition {}", names.join(", "));
    Ok(())
}
