//! Detects a disk that has stopped completing writes.
//!
//! A failing disk returns an error, which stops the node (D20). A hung disk returns nothing: the
//! writing thread blocks in the kernel, possibly forever, so only another thread can detect the
//! problem (D28).

use super::Clock;
use outvote_directory::ReplicaFile;
use outvote_types::Instant;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// A write or flush that takes longer than this counts as stuck. A slow or busy disk responds
/// within a second or two, and a hung replica must be detected within ten.
const STUCK: Duration = Duration::from_secs(4);

/// A component that writes to disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Writer {
    /// The write-ahead log.
    Log = 0,
    /// The state database.
    State = 1,
}

impl Writer {
    const ALL: [Self; 2] = [Self::Log, Self::State];

    /// Returns the path that this component writes to, for use in messages to the operator.
    pub(crate) const fn file(self) -> &'static str {
        match self {
            Self::Log => ReplicaFile::Log.path(),
            Self::State => ReplicaFile::State.path(),
        }
    }
}

/// Tracks how long each writer has been waiting for the disk.
#[derive(Debug)]
pub(crate) struct DiskWatch {
    clock: Clock,
    /// For each writer, the start of its current wait in microseconds, plus one. 0 means that it is
    /// not waiting.
    since: [AtomicU64; 2],
}

impl DiskWatch {
    pub(crate) fn new(clock: Clock) -> Self {
        Self { clock, since: Default::default() }
    }

    /// Runs `work`, and records that `writer` is waiting for the disk until it returns.
    pub(crate) fn during<T>(&self, writer: Writer, work: impl FnOnce() -> T) -> T {
        let since = &self.since[writer as usize];
        since.store(self.clock.now().0.saturating_add(1), Ordering::Release);
        let done = work();
        since.store(0, Ordering::Release);
        done
    }

    /// Returns a writer that has been waiting for at least `STUCK`, and how long it has waited.
    pub(crate) fn stuck(&self) -> Option<(Writer, Duration)> {
        let now = self.clock.now();
        Writer::ALL.into_iter().find_map(|writer| {
            let since = self.since[writer as usize].load(Ordering::Acquire).checked_sub(1)?;
            let waits = Duration::from_micros(now.since(Instant(since)));
            (waits >= STUCK).then_some((writer, waits))
        })
    }
}
