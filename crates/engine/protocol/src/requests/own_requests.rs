//! Counts the pending requests of this replica's own clients (B1, P14).

use crate::requests::session::PendingRequest;

/// Totals over the pending requests of all sessions, proposed or not.
#[derive(Debug, Default)]
pub(crate) struct OwnRequests {
    pub(crate) count: usize,
    pub(crate) bytes: usize,
    pub(crate) operations: usize,
    /// The most requests that one session has had pending at once.
    pub(crate) session_peak: usize,
}

impl OwnRequests {
    /// Adds a request to the totals and to its session's count.
    pub(crate) fn add(&mut self, session_count: &mut usize, item: &PendingRequest) {
        self.count = self.count.saturating_add(1);
        self.bytes = self.bytes.saturating_add(item.bytes);
        self.operations = self.operations.saturating_add(item.operations);
        *session_count = session_count.saturating_add(1);
        self.session_peak = self.session_peak.max(*session_count);
    }

    /// Removes a request from the totals and from its session's count.
    pub(crate) const fn remove(&mut self, session_count: &mut usize, item: &PendingRequest) {
        self.count = self.count.saturating_sub(1);
        self.bytes = self.bytes.saturating_sub(item.bytes);
        self.operations = self.operations.saturating_sub(item.operations);
        *session_count = session_count.saturating_sub(1);
    }
}
