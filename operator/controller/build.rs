//! Lets the linker make the unoptimised operator smaller.
//!
//! Most of that operator's resident memory is its own program, and the live tests limit its memory.
//! Released images are optimised, and are linked with the default options.

use std::env;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let is = |name: &str, value: &str| env::var(name).is_ok_and(|it| it == value);
    // Only for this target is LLD the default linker of Rust, and GNU ld lacks the option.
    if is("PROFILE", "debug") && is("TARGET", "x86_64-unknown-linux-gnu") {
        // The generic code for all kinds of objects gives many identical functions.
        println!("cargo::rustc-link-arg-bins=-Wl,--icf=all");
        // At a fixed address the program needs no table of relocations, which has 6 MB.
        println!("cargo::rustc-link-arg-bins=-no-pie");
    }
}
