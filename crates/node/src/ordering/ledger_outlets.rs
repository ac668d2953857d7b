//! Routes the ledger's output. The execution thread notifies clients of a block directly, and
//! notifies the core afterwards. Going through the core would delay each reply until that thread,
//! which has more urgent work, gets to it.

use super::{CoreEvent, CoreSender, LogJob};
use crate::serving::Replies;
use outvote_ledger::ArchivedBlock;
use outvote_replica::Event;
use outvote_types::{FromLedger, Header, Sequence};
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::Duration;

/// The maximum number of small executed blocks that are reported to the core in one batch. The core
/// counts unreported blocks as awaiting execution (E10), so this must be far below that limit.
const UNTOLD_MAX: usize = 16;
/// The maximum number of requests in a block that counts as small.
const SMALL_REQUESTS: u64 = 8;
/// The maximum request bytes in a block that counts as small. This is checked too, because one
/// request may contain a thousand operations.
const SMALL_BYTES: u64 = 4096;
/// How long an idle execution thread may delay reporting executed blocks to the core.
const UNTOLD_FOR: Duration = Duration::from_millis(20);

/// The channels from the ledger to the clients, the core and the log thread.
pub(crate) struct LedgerOutlets {
    replies: Replies,
    core: CoreSender,
    log: Sender<LogJob>,
    /// The messages that have not been sent to the core yet, in order.
    untold: Vec<FromLedger>,
    /// True if the last executed block was small.
    is_small: bool,
}

impl LedgerOutlets {
    pub(crate) const fn new(replies: Replies, core: CoreSender, log: Sender<LogJob>) -> Self {
        Self { replies, core, log, untold: Vec::new(), is_small: false }
    }
}

impl crate::execution::Outlets for LedgerOutlets {
    fn executed(&mut self, block: &Arc<ArchivedBlock>) {
        self.replies.tell(block);
        self.is_small = is_small(block.header());
    }

    fn executed_before(&mut self, block: &Arc<ArchivedBlock>) {
        self.replies.reply(block);
    }

    /// The core needs to know about executed blocks only for backpressure and checkpoints, so small
    /// blocks are reported in batches. Waking the core for each one would compete with the replies
    /// that are still being sent to clients.
    fn tell_ordering(&mut self, told: FromLedger) {
        let may_wait = self.is_small && matches!(told, FromLedger::Executed { state_root: None, .. });
        self.untold.push(told);
        if !may_wait || self.untold.len() >= UNTOLD_MAX {
            self.tell_untold();
        }
    }

    fn tell_untold(&mut self) {
        self.untold.drain(..).for_each(|told| tell_core(&self.core, told));
    }

    fn patience(&self) -> Option<Duration> {
        (!self.untold.is_empty()).then_some(UNTOLD_FOR)
    }

    fn release_log(&self, below: Sequence) {
        // Sending fails only if the node is stopping.
        let _ = self.log.send(LogJob::Release { below });
    }
}

/// Forwards a message from the ledger to the core.
pub(crate) fn tell_core(core: &CoreSender, told: FromLedger) {
    // Sending fails only if the node is stopping.
    let _ = core.send(CoreEvent::replica(Event::FromLedger(told)));
}

fn is_small(header: &Header) -> bool {
    let bytes: u64 = header.batches.iter().map(|batch| u64::from(batch.bytes)).sum();
    header.requests() <= SMALL_REQUESTS && bytes <= SMALL_BYTES
}
