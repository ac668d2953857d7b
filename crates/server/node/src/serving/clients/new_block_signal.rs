//! Coalesces the new-block notifications for the lookup thread, which serves the block streams.

use crate::sync::Arc;
use crate::sync::atomic::{AtomicBool, Ordering};

/// A flag that is set while a notification is queued. One notification covers all blocks that
/// arrive before it is handled. The lookup thread has low priority, so under load one notification
/// per block would pile up and delay all other lookups (B1, B3).
///
/// The lookup thread clears the flag before it looks for blocks, and a block is archived before the
/// flag is checked. A block without its own notification is therefore found together with the
/// previous one.
#[derive(Clone, Debug, Default)]
pub(crate) struct NewBlockSignal(Arc<AtomicBool>);

impl NewBlockSignal {
    /// Records a new block. Returns true if the caller must send a notification.
    pub(super) fn needs_notification(&self) -> bool {
        !self.0.swap(true, Ordering::SeqCst)
    }

    /// Records that the notification was received. Must be called before looking for new blocks.
    pub(super) fn heard(&self) {
        self.0.store(false, Ordering::SeqCst);
    }
}
