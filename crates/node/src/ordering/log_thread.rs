//! The only thread that writes the log: it takes all groups that wait, writes them with one write
//! and one sync, and says so to the core. Nothing else waits for the disk, and no heartbeat shares
//! this thread.

use super::{CoreEvent, CoreSender};
use crate::process::{DiskWatch, NodeError, Writer};
use outvote_replica::{Event, Record, Ticket};
use outvote_storage::RealDisk;
use outvote_types::{Phase, Sequence};
use outvote_wal::{LoggedBlocks, ReplicaLog};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

/// How long records that nobody waits for may wait for a sync of their own.
const PATIENCE: Duration = Duration::from_millis(20);
/// How many bytes of them may.
const PATIENT_BYTES_MAX: usize = 4 << 20;
/// How long the thread sleeps when nothing is pending.
const LONGEST_SLEEP: Duration = Duration::from_secs(5);

/// Whether no message ever waits for this record alone: a block waits for its prepare certificate,
/// which comes with a promise and takes the block along in the same sync; a commit certificate is
/// its voters' promise, not ours. So the way to a commit has one sync, not three.
pub(crate) fn is_patient(record: &Record) -> bool {
    match record {
        Record::Block(_) => true,
        Record::Certificate(certificate) => certificate.phase == Phase::Commit,
        _ => false,
    }
}

/// Records that are durable together.
pub(crate) struct Group {
    /// The group's name.
    pub(crate) ticket: Ticket,
    /// Its records.
    pub(crate) records: Vec<Record>,
}

/// What the log thread is asked for. The queue is bounded by the core, which goes no further than
/// its window beyond what is durable.
pub(crate) enum LogJob {
    /// Append and sync.
    Write(Vec<Group>),
    /// Everything below this sequence is executed, durable in the state, and no longer kept for
    /// peers.
    Release {
        /// The lowest block that must stay.
        below: Sequence,
    },
    /// Sync what is pending and end.
    Stop,
}

/// The log and what the thread remembers of it.
pub(crate) struct LogThread {
    log: ReplicaLog<RealDisk>,
    core: CoreSender,
    watch: Arc<DiskWatch>,
    /// The last group that was appended and not synced, and since when such groups wait.
    unsynced: Option<(Ticket, Instant)>,
}

impl LogThread {
    pub(crate) const fn new(log: ReplicaLog<RealDisk>, core: CoreSender, watch: Arc<DiskWatch>) -> Self {
        Self { log, core, watch, unsynced: None }
    }

    /// Reads blocks on another thread.
    pub(crate) fn logged_blocks(&self) -> LoggedBlocks {
        self.log.logged_blocks()
    }

    /// Runs until told to stop, or until the disk fails: then the node stops, for a failed sync is
    /// never tried again. Gives the log back.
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

    /// Does what was asked for; nothing asked means that what waits has waited long enough. Whether
    /// the end was asked for.
    fn write(&mut self, group: Vec<LogJob>) -> Result<bool, NodeError> {
        let mut must_sync = group.is_empty();
        let (mut is_stopping, mut released) = (false, None);
        for job in group {
            match job {
                LogJob::Write(groups) => {
                    for Group { ticket, records } in groups {
                        records.iter().try_for_each(|record| self.log.append(record))?;
                        must_sync |= !records.iter().all(is_patient);
                        let since = self.unsynced.map_or_else(Instant::now, |(_, since)| since);
                        self.unsynced = Some((ticket, since));
                    }
                }
                LogJob::Release { below } => released = Some(below),
                LogJob::Stop => is_stopping = true,
            }
        }
        if must_sync || is_stopping || self.log.pending_bytes() >= PATIENT_BYTES_MAX {
            self.sync()?;
        }
        if let Some(below) = released {
            // Votes wait for the sync. Nothing waits for this.
            self.log.release(below)?;
        }
        if is_stopping {
            // A clean stop: damage to the last group is damage from now on, and no torn tail.
            self.log.seal()?;
        }
        Ok(is_stopping)
    }

    fn sleep(&self) -> Duration {
        self.unsynced.map_or(LONGEST_SLEEP, |(_, since)| PATIENCE.saturating_sub(since.elapsed()))
    }

    /// D6, D20: one sync covers every group that waited; tickets rise, so the last one speaks for
    /// all.
    fn sync(&mut self) -> Result<(), NodeError> {
        if let Some((ticket, _)) = self.unsynced.take() {
            self.log.sync()?;
            // The core is gone only when the node stops.
            let _ = self.core.send(CoreEvent::replica(Event::Durable(ticket)));
        }
        Ok(())
    }
}
