//! Counts the pending requests of this replica's own clients (P4, P5).

use crate::requests::session::PendingRequest;
use alloc::collections::BTreeSet;
use outvote_types::PublicKey;

/// The request counts of one session.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SessionCounts {
    /// The number of pending requests, at most `REQUESTS_PER_SESSION`.
    pub(crate) count: usize,
    /// The number of those requests that have not been proposed in this view.
    free: usize,
}

impl SessionCounts {
    /// Returns the session's key in the eviction order, or `None` if it has no request to evict.
    fn place(self, key: PublicKey) -> Option<(usize, PublicKey)> {
        // P4: a proposed request is never evicted, because it will leave the pool soon anyway.
        let has_free = self.free > 0;
        (self.count > 0 && has_free).then_some((self.count, key))
    }
}

/// Totals over the pending requests of all sessions, proposed or not.
#[derive(Debug, Default)]
pub(crate) struct OwnRequests {
    pub(crate) count: usize,
    pub(crate) bytes: usize,
    pub(crate) operations: usize,
    /// The sessions with an unproposed request, ordered by their number of pending requests (P4).
    load: BTreeSet<(usize, PublicKey)>,
}

impl OwnRequests {
    /// Counts a new pending request of this session.
    pub(crate) fn add(&mut self, key: PublicKey, share: &mut SessionCounts, item: &PendingRequest) {
        self.count = self.count.saturating_add(1);
        self.bytes = self.bytes.saturating_add(item.bytes);
        self.operations = self.operations.saturating_add(item.operations);
        let free = share.free.saturating_add(usize::from(!item.is_proposed));
        let count = share.count.saturating_add(1);
        self.change(key, share, SessionCounts { count, free });
    }

    /// Removes a request of this session from the counts.
    pub(crate) fn remove(&mut self, key: PublicKey, share: &mut SessionCounts, item: &PendingRequest) {
        self.count = self.count.saturating_sub(1);
        self.bytes = self.bytes.saturating_sub(item.bytes);
        self.operations = self.operations.saturating_sub(item.operations);
        let free = share.free.saturating_sub(usize::from(!item.is_proposed));
        let count = share.count.saturating_sub(1);
        self.change(key, share, SessionCounts { count, free });
    }

    /// Records that one more of this session's requests has been proposed in this view.
    pub(crate) fn take(&mut self, key: PublicKey, share: &mut SessionCounts) {
        let (count, free) = (share.count, share.free.saturating_sub(1));
        self.change(key, share, SessionCounts { count, free });
    }

    /// Marks all of this session's requests as unproposed again.
    pub(crate) fn release(&mut self, key: PublicKey, share: &mut SessionCounts) {
        let count = share.count;
        self.change(key, share, SessionCounts { count, free: count });
    }

    fn change(&mut self, key: PublicKey, share: &mut SessionCounts, new: SessionCounts) {
        let old = core::mem::replace(share, new);
        let (from, to) = (old.place(key), new.place(key));
        if from != to {
            if let Some(place) = from {
                self.load.remove(&place);
            }
            self.load.extend(to);
        }
    }

    /// Returns the request count and key of the largest session that has a request to evict.
    pub(crate) fn most(&self) -> Option<(usize, PublicKey)> {
        self.load.last().copied()
    }
}
