//! The interface through which the execution thread sends its output, without depending on the
//! recipients.

use outvote_admission::Executed;
use outvote_ledger::ArchivedBlock;
use outvote_types::{FromLedger, Sequence, WallTime};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedSender;

/// The execution thread's outputs to the clients, the consensus core and the log. Only `erase_log`
/// may block.
pub(crate) trait ExecutionOutputs: Send {
    /// Passes the charges for the block that is reported next to admission control.
    fn charged(&mut self, time: WallTime, requests: &[Executed]);

    /// Notifies the clients that wait for an executed block's results. This is called before the
    /// core is notified.
    fn executed(&mut self, block: &Arc<ArchivedBlock>);

    /// Like `executed`, for a block that was executed earlier and has been delivered again.
    fn executed_before(&mut self, block: &Arc<ArchivedBlock>);

    /// Sends a message to the consensus core. The message may be buffered and sent with later ones.
    fn send_to_consensus(&mut self, message: FromLedger);

    /// Sends all buffered messages to the consensus core.
    fn flush_to_consensus(&mut self);

    /// Returns how long the buffered messages may wait, or `None` if there are none.
    fn buffer_timeout(&self) -> Option<Duration>;

    /// Allows the log to delete the blocks before `below`.
    fn release_log(&self, below: Sequence);

    /// Makes the log erase the blocks before `below` from its files, and returns true once it has.
    fn erase_log(&self, below: Sequence) -> bool;
}

/// The outputs for a node whose consensus core is not running. It sends no replies to clients and
/// has no log to release. State transfer messages go to the copier, if there is one.
pub(crate) struct NoReplica(pub(crate) Option<UnboundedSender<FromLedger>>);

impl ExecutionOutputs for NoReplica {
    fn charged(&mut self, _: WallTime, _: &[Executed]) {}

    fn executed(&mut self, _: &Arc<ArchivedBlock>) {}

    fn executed_before(&mut self, _: &Arc<ArchivedBlock>) {}

    fn send_to_consensus(&mut self, message: FromLedger) {
        use FromLedger::{FetchState, StateInstalled, StateKept};
        if let Some(copier) = &self.0
            && let FetchState { .. } | StateInstalled { .. } | StateKept { .. } = &message
        {
            // Sending fails if the copier has already finished.
            let _ = copier.send(message);
        }
    }

    fn flush_to_consensus(&mut self) {}

    fn buffer_timeout(&self) -> Option<Duration> {
        None
    }

    fn release_log(&self, _: Sequence) {}

    fn erase_log(&self, _: Sequence) -> bool {
        false
    }
}
