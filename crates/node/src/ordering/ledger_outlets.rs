//! Where word of the ledger goes. Clients hear of a block from the thread that executed it: the
//! core's word on each would come later by a turn of that thread, which has more urgent things to
//! do. The core hears of it afterwards.

use super::{CoreEvent, CoreSender, LogJob};
use crate::serving::Replies;
use outvote_ledger::ArchivedBlock;
use outvote_replica::Event;
use outvote_types::{FromLedger, Header, Sequence};
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::Duration;

/// Small blocks of which the core is told together at most. What it was not told of waits for
/// execution, as far as it knows (E10), so this must be next to nothing there.
const UNTOLD_MAX: usize = 16;
/// A block with more requests is no small one.
const SMALL_REQUESTS: u64 = 8;
/// Nor is one with more bytes of them: a single request may hold a thousand operations.
const SMALL_BYTES: u64 = 4096;
/// How long the core may not know of them, if nothing else is to be done here.
const UNTOLD_FOR: Duration = Duration::from_millis(20);

/// The ledger's ways to clients, to the core and to the log.
pub(crate) struct LedgerOutlets {
    replies: Replies,
    core: CoreSender,
    log: Sender<LogJob>,
    /// What the core was not told yet, in order.
    untold: Vec<FromLedger>,
    /// Whether the last block was a small one.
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

    /// Of executed blocks the core has to know for its bounds and for checkpoints alone, so it is
    /// woken for several small ones together: at that moment others are still on their way to their
    /// clients.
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
        // The log thread is gone only when the node stops.
        let _ = self.log.send(LogJob::Release { below });
    }
}

/// Tells the core what the ledger says.
pub(crate) fn tell_core(core: &CoreSender, told: FromLedger) {
    // The core is gone only when the node stops.
    let _ = core.send(CoreEvent::replica(Event::FromLedger(told)));
}

fn is_small(header: &Header) -> bool {
    let bytes: u64 = header.batches.iter().map(|batch| u64::from(batch.bytes)).sum();
    header.requests() <= SMALL_REQUESTS && bytes <= SMALL_BYTES
}
