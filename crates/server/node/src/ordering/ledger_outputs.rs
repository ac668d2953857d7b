//! Routes the ledger's output. The execution thread notifies clients of a block directly, and
//! notifies the core afterwards. Going through the core would delay each reply until that thread,
//! which has more urgent work, gets to it.

use super::{CoreEvent, CoreSender, LogJob};
use crate::serving::Replies;
use outvote_admission::Executed;
use outvote_ledger::ArchivedBlock;
use outvote_replica::Event;
use outvote_types::{FromLedger, Header, Sequence, WallTime};
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::time::Duration;

/// The maximum number of small executed blocks that are reported to the core in one batch. The core
/// counts unreported blocks as awaiting execution (E10), so this must be far below that limit.
const BUFFERED_MAX: usize = 16;
/// The maximum number of requests in a block that counts as small.
const SMALL_REQUESTS: u64 = 8;
/// The maximum request bytes in a block that counts as small. This is checked too, because one
/// request may contain a thousand operations.
const SMALL_BYTES: u64 = 4096;
/// How long an idle execution thread may delay reporting executed blocks to the core.
const BUFFERED_FOR: Duration = Duration::from_millis(20);
/// How long the execution thread waits for the log to erase old blocks.
const ERASE_TIMEOUT: Duration = Duration::from_secs(10);

/// The channels from the ledger to the clients, the core and the log thread.
pub(crate) struct LedgerOutputs {
    replies: Replies,
    core: CoreSender,
    log: Sender<LogJob>,
    /// The messages that have not been sent to the core yet, in order.
    buffered: Vec<FromLedger>,
    /// True if the last executed block was small.
    is_small: bool,
}

impl LedgerOutputs {
    pub(crate) const fn new(replies: Replies, core: CoreSender, log: Sender<LogJob>) -> Self {
        Self { replies, core, log, buffered: Vec::new(), is_small: false }
    }
}

impl crate::execution::ExecutionOutputs for LedgerOutputs {
    fn charged(&mut self, time: WallTime, requests: &[Executed]) {
        self.replies.note_charges(time, requests);
    }

    fn executed(&mut self, block: &Arc<ArchivedBlock>) {
        self.replies.publish(block);
        self.is_small = is_small(block.header());
    }

    fn executed_before(&mut self, block: &Arc<ArchivedBlock>) {
        self.replies.reply(block);
    }

    /// The core needs to know about executed blocks only for backpressure and checkpoints, so small
    /// blocks are reported in batches. Waking the core for each one would compete with the replies
    /// that are still being sent to clients.
    fn send_to_consensus(&mut self, message: FromLedger) {
        let may_wait = self.is_small && matches!(message, FromLedger::Executed { state_root: None, .. });
        self.buffered.push(message);
        if !may_wait || self.buffered.len() >= BUFFERED_MAX {
            self.flush_to_consensus();
        }
    }

    fn flush_to_consensus(&mut self) {
        self.buffered.drain(..).for_each(|message| send_to_core(&self.core, message));
    }

    fn buffer_timeout(&self) -> Option<Duration> {
        (!self.buffered.is_empty()).then_some(BUFFERED_FOR)
    }

    fn release_log(&self, below: Sequence) {
        // Sending fails only if the node is stopping.
        let _ = self.log.send(LogJob::Release { below });
    }

    fn erase_log(&self, below: Sequence) -> bool {
        let (done, erased) = channel();
        self.log.send(LogJob::Erase { below, done }).is_ok() && erased.recv_timeout(ERASE_TIMEOUT).is_ok()
    }
}

/// Forwards a message from the ledger to the core.
pub(crate) fn send_to_core(core: &CoreSender, message: FromLedger) {
    // Sending fails only if the node is stopping.
    let _ = core.send(CoreEvent::replica(Event::FromLedger(message)));
}

fn is_small(header: &Header) -> bool {
    let bytes: u64 = header.batches.iter().map(|batch| u64::from(batch.bytes)).sum();
    header.requests() <= SMALL_REQUESTS && bytes <= SMALL_BYTES
}
