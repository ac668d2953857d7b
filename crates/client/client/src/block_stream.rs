//! The stream of committed blocks.

use crate::command::Command;
use crate::error::ClientError;
use outvote_session::CommittedBlock;
use tokio::sync::mpsc;

/// A stream of committed blocks, in order. A block is accepted once `f + 1` replicas have signed
/// matching replies for it. Some blocks are empty, because each new leader starts with an empty
/// block.
///
/// To process each block exactly once across restarts, store its sequence number in the same
/// transaction as its effects, and resume from the next number.
///
/// The stream ends when the last clone of its `Client` is dropped, so keep one while you read.
#[derive(Debug)]
pub struct BlockStream {
    pub(crate) id: u64,
    pub(crate) blocks: mpsc::UnboundedReceiver<Result<CommittedBlock, ClientError>>,
    pub(crate) commands: mpsc::WeakUnboundedSender<Command>,
}

impl BlockStream {
    /// Waits for the next block. Returns `None` after the client has shut down. This method is
    /// cancel safe: cancelling it loses no block.
    ///
    /// # Errors
    /// Returns [`ClientError::StreamGone`] and ends the stream if the replicas no longer store the
    /// next block.
    pub async fn next(&mut self) -> Option<Result<CommittedBlock, ClientError>> {
        let item = self.blocks.recv().await?;
        if let Ok(block) = &item
            && let Some(commands) = self.commands.upgrade()
        {
            // Sending fails only if the client has shut down, which the next call reports.
            let _ = commands.send(Command::Consumed { follow: self.id, upto: block.header.sequence });
        }
        Some(item)
    }
}

impl Drop for BlockStream {
    fn drop(&mut self) {
        if let Some(commands) = self.commands.upgrade() {
            let _ = commands.send(Command::Unfollow { follow: self.id });
        }
    }
}
