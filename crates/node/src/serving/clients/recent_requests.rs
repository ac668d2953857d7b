//! Remembers recently executed requests, so that a duplicate needs neither signature verification
//! nor space in a block (E4, P8).

use outvote_types::{Answer, Digest, ResultKind, ResultLeaf};
use outvote_util::bounds::RecentMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The minimum number of requests remembered. Under load, this covers a few seconds.
const REMEMBERED: usize = 65_536;

/// The first 16 bytes of a request's digest. Eight bytes would not be enough. An attacker who can
/// predict many of other users' requests could find a request of their own with the same 8-byte
/// prefix as one of them, have it executed, and thereby block the victim's request.
type ShortDigest = u128;

/// The set of requests that this process has executed recently.
#[derive(Clone, Debug)]
pub(crate) struct RecentRequests(Arc<Mutex<RecentMap<ShortDigest>>>);

impl Default for RecentRequests {
    fn default() -> Self {
        Self(Arc::new(Mutex::new(RecentMap::new(REMEMBERED))))
    }
}

fn name(request: &Digest) -> ShortDigest {
    let mut first = [0; 16];
    first.copy_from_slice(&request.0[..16]);
    ShortDigest::from_le_bytes(first)
}

/// Returns true if the result is final. A held or deferred request may be resent and get a
/// different outcome.
fn is_done(leaf: &ResultLeaf, answer: &Answer) -> bool {
    leaf.kind == ResultKind::Duplicate || leaf.kind.is_end(answer)
}

impl RecentRequests {
    fn names(&self) -> MutexGuard<'_, RecentMap<ShortDigest>> {
        // Entries are added in single steps, so the table is valid even if the mutex is poisoned.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the requests of an executed block that have a final result.
    pub(crate) fn note<'a>(&self, results: impl Iterator<Item = (&'a ResultLeaf, &'a Answer)>) {
        let (mut names, mut last) = (self.names(), None);
        for (leaf, _) in results.filter(|(leaf, answer)| is_done(leaf, answer)) {
            let name = name(&leaf.request);
            // The operations of one request are adjacent.
            if last.replace(name) != Some(name) {
                names.insert(name, ());
            }
        }
    }

    /// Returns true if exactly this request was executed recently. P9: each hit refreshes the
    /// entry. Otherwise the entry would be evicted after enough other requests, and clients that
    /// keep resending it would look like users with pending requests.
    pub(crate) fn has(&self, request: &Digest) -> bool {
        self.names().renew(&name(request)).is_some()
    }
}
