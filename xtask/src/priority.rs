//! Lets a step use only the CPU time that the other steps leave.
//!
//! `nice` is not enough next to the browser tests. They run under Linux's batch policy, and a batch
//! process that wakes up interrupts only a process under the idle policy.

use crate::process::run;
use std::path::Path;
use std::{fs, process, thread};

/// Puts this thread, and the programs that it starts from now on, under Linux's idle policy.
/// Returns false if the system has no such policy, or lacks `chrt`.
pub(crate) fn use_idle_time() -> bool {
    let Ok(link) = fs::read_link("/proc/thread-self") else { return false };
    // Another process ID would mean that `/proc` belongs to another namespace.
    let Ok(thread_id) = link.strip_prefix(format!("{}/task", process::id())) else { return false };
    let arguments = ["--idle", "--pid", "0", &thread_id.to_string_lossy()];
    run(Path::new("."), "chrt", &arguments).is_ok_and(|finished| finished.success)
}

/// Returns true if [`use_idle_time`] works on this system.
pub(crate) fn can_use_idle_time() -> bool {
    thread::spawn(use_idle_time).join().unwrap_or(false)
}
