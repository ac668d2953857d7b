//! Finds out whether the build's profile checks arithmetic for overflow.
//!
//! Stable Rust has no `cfg` for that setting. A build script inherits it from the profile, and can
//! try an overflow here, where no user sees the panic's message.

use std::hint::black_box;
use std::panic::catch_unwind;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(overflow_wraps)");
    if catch_unwind(|| black_box(u8::MAX) + 1).is_ok() {
        println!("cargo::rustc-cfg=overflow_wraps");
    }
}
