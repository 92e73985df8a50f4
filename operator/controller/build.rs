//! Lets the linker merge identical functions of the unoptimised operator.
//!
//! The generic code for all kinds of objects gives many of them. Most of that operator's resident
//! memory is its own code, and the live tests limit its memory.

use std::env;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let is = |name: &str, value: &str| env::var(name).is_ok_and(|it| it == value);
    // Only for this target is LLD the default linker of Rust, and GNU ld lacks the option.
    if is("PROFILE", "debug") && is("TARGET", "x86_64-unknown-linux-gnu") {
        println!("cargo::rustc-link-arg-bins=-Wl,--icf=all");
    }
}
