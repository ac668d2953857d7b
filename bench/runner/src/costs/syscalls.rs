//! Parses `strace` output into the system calls of each thread: network frames, wake-ups of other
//! threads, and fsyncs.

use std::collections::BTreeMap;

/// The `strace` arguments that produce the format that [`parse_syscalls`] reads.
pub(crate) const SHOWN: [&str; 9] =
    ["-f", "-qq", "-ttt", "-T", "-y", "-s", "0", "-e", "trace=recvfrom,sendto,write,writev,futex,fdatasync"];

/// What a call did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyscallEffect {
    /// Read from a socket.
    Reads,
    /// Wrote to a socket.
    Writes,
    /// Woke another thread.
    Wakes,
    /// Synced a file.
    Syncs,
}

/// A system call that had an effect. Times are in seconds since the Unix epoch.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Syscall {
    /// The thread ID.
    pub thread: u32,
    /// What it did.
    pub effect: SyscallEffect,
    /// When it began.
    pub begun: f64,
    /// When it was over.
    pub ended: f64,
}

/// Parses the calls of a trace, in order of completion.
#[must_use]
pub fn parse_syscalls(trace: &str) -> Vec<Syscall> {
    let mut unfinished: BTreeMap<u32, (f64, &str)> = BTreeMap::new();
    let mut calls = Vec::new();
    for line in trace.lines() {
        let Some((thread, rest)) = line.trim_start().split_once(' ') else { continue };
        let Some((time, output)) = rest.trim_start().split_once(' ') else { continue };
        let Ok(thread) = thread.parse::<u32>() else { continue };
        let Ok(time) = time.parse::<f64>() else { continue };
        if output.ends_with("<unfinished ...>") {
            unfinished.insert(thread, (time, output));
            continue;
        }
        let begun =
            if output.starts_with("<... ") { unfinished.remove(&thread) } else { Some((time, output)) };
        let Some(((begun, asked), (result, lasted))) = begun.zip(outcome(output)) else { continue };
        if let Some(effect) = effect_of(asked, result) {
            calls.push(Syscall { thread, effect, begun, ended: begun + lasted });
        }
    }
    calls
}

/// Parses a call's return value and duration from `... = 360 <0.000049>`.
fn outcome(output: &str) -> Option<(i64, f64)> {
    let (_, end) = output.rsplit_once(" = ")?;
    let result = end.split(' ').next()?;
    let lasted = end.rsplit_once('<')?.1;
    Some((result.parse().ok()?, lasted.trim_end_matches('>').parse().ok()?))
}

fn effect_of(asked: &str, result: i64) -> Option<SyscallEffect> {
    let (call, about) = asked.split_once('(')?;
    let is_socket = about.split(',').next().is_some_and(|file| file.contains("<socket:"));
    match call {
        "fdatasync" if result == 0 => Some(SyscallEffect::Syncs),
        "recvfrom" if result > 0 => Some(SyscallEffect::Reads),
        "sendto" | "write" | "writev" if result > 0 && is_socket => Some(SyscallEffect::Writes),
        // How tokio wakes a thread that waits for sockets.
        "write" if about.contains("[eventfd]") => Some(SyscallEffect::Wakes),
        "futex" if result > 0 && about.contains("FUTEX_WAKE") => Some(SyscallEffect::Wakes),
        _ => None,
    }
}
