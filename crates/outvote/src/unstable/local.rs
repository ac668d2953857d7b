//! The state of the replica on which an application's task runs.
//!
//! No other replica confirms these values, so use them for this replica's own decisions, such as
//! whether to notify somebody, and not as proof for a client.
//!
//! ```
//! use outvote::unstable::local::{last_executed, read_state};
//!
//! /// Waits until a block has stored an alarm that no query reveals.
//! async fn until_alarm(replica: &outvote::NodeHandle) -> Option<()> {
//!     let mut blocks = last_executed(replica);
//!     while !read_state(replica, |state| state.get(b"alarm").is_some()).await? {
//!         blocks.changed().await.ok()?;
//!     }
//!     Some(())
//! }
//! ```

use crate::replica::Status;
use crate::{NodeHandle, StateReader};
pub use outvote_node::ExecutedRequest;
use outvote_types::Sequence;
use tokio::sync::watch;

/// Runs `read` on this replica's executed state, including data that no query returns. Block
/// execution waits meanwhile, so bound the work and the number of concurrent calls. Returns `None`
/// if `read` panics, or while the replica is repairing its state or stopping.
pub async fn read_state<T: Send + 'static>(
    handle: &NodeHandle,
    read: impl FnOnce(&StateReader<'_>) -> T + Send + 'static,
) -> Option<T> {
    handle.read_state(read).await
}

/// Returns a receiver that tracks this replica's last executed block. Blocks are numbered as in
/// signed responses: from this cluster's first block, without the offset of [`NodeHandle::origin`].
#[must_use]
pub fn last_executed(handle: &NodeHandle) -> watch::Receiver<Sequence> {
    handle.last_executed()
}

/// Returns the part of [`NodeHandle::status`] that anybody may see: the current value of
/// [`NodeHandle::reports`], with the time of this call.
#[must_use]
pub fn public_status(handle: &NodeHandle) -> Status {
    handle.report()
}
