//! `examples/storefront`: its checks, and `cargo xtask soak storefront`.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;

use crate::cargo::{self, Profile};
use crate::cluster::{Layout, packages};
use crate::last_run::Rows;
use crate::progress::Progress;
use crate::script::{self, shell};
use crate::{delivery, up};

pub(crate) const EXAMPLE: &str = "examples/storefront";
const TESTS: &str = "e2e/storefront";

/// The second builds, with which the tests make releases.
const NEXT_IMAGES: &str = "orlop.dev/storefront-web:2 orlop.dev/storefront-reviews:2";

const SOAK_LIMIT: Duration = Duration::from_hours(2);

/// Runs the commands of the example's README, and checks the types of its tests. Lint has installed the
/// example's packages before.
pub(crate) fn check(root: &Path) -> Result<()> {
    script::check(&root.join(EXAMPLE), "npm run check; npm run build", &[])?;
    script::check(&root.join(TESTS), "npm ci; npm run check", &[])
}

/// Installs Orlop with the example's images, and runs the tests in `e2e/storefront`.
pub(crate) fn soak(rows: &Rows) -> Result<()> {
    let (layout, progress) = (Layout::of_this_checkout(), Progress::new());
    let root = layout.source();
    packages::ensure(&[("chromium", "/usr/bin/chromium")], progress)?;
    let manifest = std::fs::read_to_string(root.join(EXAMPLE).join("app.yaml"))?;
    // The shop and its load share this machine, and unoptimised programs would take most of it.
    up::with_images_of(&format!("{manifest} {NEXT_IMAGES}"), Profile::Release)?;
    let opentofu = delivery::opentofu(&layout, progress)?;
    let mut tests = shell(&root.join(TESTS), "npm ci; npx playwright test", progress)?;
    cargo::provide_cli(root, &mut tests)?;
    rows.add_output(tests.env("ORLOP_OPENTOFU", opentofu), SOAK_LIMIT)
}
