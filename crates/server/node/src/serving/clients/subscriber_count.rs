//! Tracks whether any client wants to be notified of new blocks.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The number of connections that have subscribed to results or to the block stream. If one reply
/// suffices (R8), most replicas have no subscribers and skip signing replies.
///
/// A connection is counted before any of its later messages is processed, and a block's requests
/// are recorded as executed before this count is read. So a request is either found as already
/// executed, or its client is counted here.
#[derive(Debug, Default)]
pub(crate) struct SubscriberCount(Arc<AtomicUsize>);

impl SubscriberCount {
    pub(crate) fn has_subscribers(&self) -> bool {
        self.0.load(Ordering::SeqCst) > 0
    }

    /// Counts one more subscriber until the returned guard is dropped.
    pub(crate) fn join(&self) -> SubscriberGuard {
        self.0.fetch_add(1, Ordering::SeqCst);
        SubscriberGuard(Arc::clone(&self.0))
    }
}

/// A guard that counts one connection as a subscriber.
pub(crate) struct SubscriberGuard(Arc<AtomicUsize>);

impl Drop for SubscriberGuard {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::SeqCst);
    }
}
