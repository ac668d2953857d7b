//! Tests of the log and the state database on disks that crash, fail, fill up, lose writes and
//! corrupt data. `promise_stories` is a separate test program, for long randomised runs.

#![allow(clippy::disallowed_methods, reason = "tests change files as other programs do")]
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test that cannot go on fails")]

mod harness;
// Depending on the test kit would make these tests build Tokio.
#[allow(unreachable_pub, reason = "the test kit exports it")]
#[path = "../../../../../testing/kit/src/skipped.rs"]
#[cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "only Linux has strace"))]
mod skipped;

mod crash_points;
mod disk;
mod flips;
mod folder;
mod large_commits;
mod log_crash;
mod log_damage;
mod log_misdirected;
mod lying_disks;
mod promises;
mod rewrite;
#[cfg(target_os = "linux")]
mod rewrite_faults;
mod state;
mod state_file;

/// These tests allocate heavily, which takes longer with the system allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
