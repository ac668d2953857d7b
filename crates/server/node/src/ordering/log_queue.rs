//! Buffers the core's records for the log thread. Records that no urgent message waits for are held
//! until an urgent record arrives, and are then written with it. The log thread therefore wakes
//! once per block instead of three times.

use super::log_thread::{Group, LogJob, can_wait};
use outvote_replica::{Record, WriteId};
use outvote_types::Instant;
use std::mem::take;
use std::sync::mpsc::Sender;

/// The maximum time that records are buffered, in microseconds.
const HELD_US: u64 = 20_000;
/// Blocks larger than this are not buffered, so that the log thread can encode them while votes are
/// in flight.
const HELD_BYTES_MAX: u64 = 16 << 10;

/// The buffer of records for the log thread. Dropping it sends any buffered records.
pub(crate) struct LogQueue {
    log: Sender<LogJob>,
    held: Vec<Group>,
    /// When the oldest buffered group was added.
    since: Instant,
}

impl LogQueue {
    pub(crate) const fn new(log: Sender<LogJob>) -> Self {
        Self { log, held: Vec::new(), since: Instant(0) }
    }

    /// Queues a group of records. Groups must be passed in ticket order.
    pub(crate) fn write(&mut self, now: Instant, ticket: WriteId, records: Vec<Record>) {
        if self.held.is_empty() {
            self.since = now;
        }
        let may_wait = records.iter().all(|record| can_wait(record) && !is_large(record));
        self.held.push(Group { ticket, records });
        if !may_wait {
            self.hand_over();
        }
    }

    /// Returns the time at which the buffered records must be sent, unless an urgent record flushes
    /// them earlier.
    pub(crate) fn due(&self) -> Option<Instant> {
        (!self.held.is_empty()).then(|| self.since.plus(HELD_US))
    }

    pub(crate) fn hand_over(&mut self) {
        if !self.held.is_empty() {
            // Sending fails only if the node is stopping.
            let _ = self.log.send(LogJob::Write(take(&mut self.held)));
        }
    }
}

impl Drop for LogQueue {
    fn drop(&mut self) {
        self.hand_over();
    }
}

fn is_large(record: &Record) -> bool {
    match record {
        Record::Block(block) => {
            let batches = &block.header.body.batches;
            batches.iter().map(|batch| u64::from(batch.bytes)).sum::<u64>() > HELD_BYTES_MAX
        }
        _ => false,
    }
}
