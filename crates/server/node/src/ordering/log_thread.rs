//! The only thread that writes the write-ahead log. It uses group commit: all queued records are
//! stored with one write and one fsync, and then the core is notified. No other consensus work
//! waits for the disk, and heartbeats do not run on this thread.

use super::{CoreEvent, CoreSender};
use crate::process::{DiskWatch, NodeError, Writer};
use outvote_replica::{Event, Record, WriteId};
use outvote_storage::RealDisk;
use outvote_types::{Phase, Sequence};
use outvote_wal::{LoggedBlocks, ReplicaLog};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender};
use std::time::{Duration, Instant};

/// The maximum delay before an fsync for records that only a CHECKPOINT vote may wait for (D5).
const SYNC_DELAY_MAX: Duration = Duration::from_millis(20);
/// The maximum number of buffered bytes before an fsync.
const UNSYNCED_BYTES_MAX: usize = 4 << 20;
/// How long the thread sleeps when nothing is pending.
const LONGEST_SLEEP: Duration = Duration::from_secs(5);

/// Returns true if no urgent message waits for this record alone, so its fsync can be deferred.
/// A block is fsynced together with its PREPARE certificate and the voting state. A COMMIT
/// certificate is already backed by its voters' disks. Committing a block therefore takes one fsync
/// instead of three.
pub(crate) fn can_wait(record: &Record) -> bool {
    match record {
        Record::Block(_) => true,
        Record::Certificate(certificate) => certificate.phase == Phase::Commit,
        _ => false,
    }
}

/// Records that become durable together.
pub(crate) struct Group {
    /// Identifies the group in the notification to the core.
    pub(crate) ticket: WriteId,
    pub(crate) records: Vec<Record>,
}

/// A command for the log thread. The core bounds the queue, because it runs at most one pipeline
/// window ahead of the durable records.
pub(crate) enum LogJob {
    /// Append these groups and fsync them.
    Write(Vec<Group>),
    /// Allow older records to be deleted. All blocks below this sequence number are executed,
    /// durable in the state database, and no longer retained for peers.
    Release {
        /// The lowest block that must be kept.
        below: Sequence,
    },
    /// Like `Release`, but no byte of those blocks may stay in the files.
    Erase {
        /// The lowest block that must be kept.
        below: Sequence,
        done: Sender<()>,
    },
    /// Fsync the pending records and exit.
    Stop,
}

/// The state of the log thread.
pub(crate) struct LogThread {
    log: ReplicaLog<RealDisk>,
    core: CoreSender,
    watch: Arc<DiskWatch>,
    /// The last group that was appended but not fsynced, and the time when the oldest such group
    /// was appended.
    unsynced: Option<(WriteId, Instant)>,
}

impl LogThread {
    pub(crate) const fn new(log: ReplicaLog<RealDisk>, core: CoreSender, watch: Arc<DiskWatch>) -> Self {
        Self { log, core, watch, unsynced: None }
    }

    /// Returns a reader with which other threads can read blocks from the log.
    pub(crate) fn logged_blocks(&self) -> LoggedBlocks {
        self.log.logged_blocks()
    }

    /// Runs until it receives `LogJob::Stop`, and returns the log. A disk error stops the node,
    /// because a failed fsync must never be retried.
    pub(crate) fn run(mut self, jobs: &Receiver<LogJob>) -> Result<ReplicaLog<RealDisk>, NodeError> {
        loop {
            let mut group = match jobs.recv_timeout(self.sleep()) {
                Ok(first) => vec![first],
                Err(RecvTimeoutError::Timeout) => Vec::new(),
                Err(RecvTimeoutError::Disconnected) => return Ok(self.log),
            };
            group.extend(jobs.try_iter());
            let watch = Arc::clone(&self.watch);
            let is_stopping = watch.during(Writer::Log, || self.write(group))?;
            if is_stopping {
                return Ok(self.log);
            }
        }
    }

    /// Processes a batch of jobs. An empty batch means that the deferred records are due for an
    /// fsync. Returns true if the thread was asked to stop.
    fn write(&mut self, group: Vec<LogJob>) -> Result<bool, NodeError> {
        let mut must_sync = group.is_empty();
        let mut is_stopping = false;
        let mut released = None;
        let mut erased = None;
        for job in group {
            match job {
                LogJob::Write(groups) => {
                    for Group { ticket, records } in groups {
                        records.iter().try_for_each(|record| self.log.append(record))?;
                        must_sync |= !records.iter().all(can_wait);
                        let since = self.unsynced.map_or_else(Instant::now, |(_, since)| since);
                        self.unsynced = Some((ticket, since));
                    }
                }
                LogJob::Release { below } => released = Some(below),
                LogJob::Erase { below, done } => erased = Some((below, done)),
                LogJob::Stop => is_stopping = true,
            }
        }
        if must_sync || is_stopping || self.log.pending_bytes() >= UNSYNCED_BYTES_MAX {
            self.sync()?;
        }
        if let Some(below) = released {
            // Delete old records after the fsync, because votes wait for the fsync and nothing
            // waits for the deletion.
            self.log.release(below)?;
        }
        if let Some((below, done)) = erased {
            self.log.erase(below)?;
            // The execution thread may have stopped waiting.
            let _ = done.send(());
        }
        if is_stopping {
            // Seal the log on a clean stop, so that later damage to the last group is recognised as
            // corruption and not as a torn write.
            self.log.seal()?;
        }
        Ok(is_stopping)
    }

    fn sleep(&self) -> Duration {
        self.unsynced.map_or(LONGEST_SLEEP, |(_, since)| SYNC_DELAY_MAX.saturating_sub(since.elapsed()))
    }

    /// D6, D20: one fsync covers all appended groups. Tickets increase, so acknowledging the last
    /// one acknowledges them all.
    fn sync(&mut self) -> Result<(), NodeError> {
        if let Some((ticket, _)) = self.unsynced.take() {
            self.log.sync()?;
            // Sending fails only if the node is stopping.
            let _ = self.core.send(CoreEvent::replica(Event::Durable(ticket)));
        }
        Ok(())
    }
}
