//! Whom the thread that executes blocks tells what. It knows none of them.

use outvote_ledger::ArchivedBlock;
use outvote_types::{FromLedger, Sequence};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedSender;

/// Ways to clients, to ordering and to the log. None of them waits.
pub(crate) trait Outlets: Send {
    /// A block was executed: first of all those hear of it who wait for its results.
    fn executed(&mut self, block: &Arc<ArchivedBlock>);

    /// The same for one that was executed before, and is handed out again.
    fn executed_before(&mut self, block: &Arc<ArchivedBlock>);

    /// Tells ordering this, perhaps together with what comes next.
    fn tell_ordering(&mut self, told: FromLedger);

    /// Tells ordering what it was not told yet.
    fn tell_untold(&mut self);

    /// How long that may wait, if there is anything.
    fn patience(&self) -> Option<Duration>;

    /// The log need not keep what lies below.
    fn release_log(&self, below: Sequence);
}

/// Where no replica runs: no client is given a word, and there is no log to release. Who copies a
/// state hears how that goes.
pub(crate) struct NoReplica(pub(crate) Option<UnboundedSender<FromLedger>>);

impl Outlets for NoReplica {
    fn executed(&mut self, _: &Arc<ArchivedBlock>) {}

    fn executed_before(&mut self, _: &Arc<ArchivedBlock>) {}

    fn tell_ordering(&mut self, told: FromLedger) {
        use FromLedger::{FetchState, StateInstalled, StateKept};
        if let (Some(copier), FetchState { .. } | StateInstalled { .. } | StateKept { .. }) = (&self.0, &told)
        {
            // It may be done.
            let _ = copier.send(told);
        }
    }

    fn tell_untold(&mut self) {}

    fn patience(&self) -> Option<Duration> {
        None
    }

    fn release_log(&self, _: Sequence) {}
}
