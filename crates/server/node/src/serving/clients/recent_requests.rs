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
        let mut names = self.names();
        let mut last = None;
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

#[cfg(test)]
mod tests {
    use super::{REMEMBERED, RecentRequests};
    use outvote_types::{Answer, Digest, ResultKind, ResultLeaf};

    fn request(number: usize) -> Digest {
        Digest::of(&number.to_le_bytes())
    }

    /// Says that this came of these requests.
    fn note(
        done: &RecentRequests,
        kind: ResultKind,
        answer: &Answer,
        numbers: impl IntoIterator<Item = usize>,
    ) {
        let leaf = |number| ResultLeaf { request: request(number), index: 0, kind, answer: Digest::ZERO };
        let leaves: Vec<ResultLeaf> = numbers.into_iter().map(leaf).collect();
        done.note(leaves.iter().map(|leaf| (leaf, answer)));
    }

    // E4
    // Faults: F-K04
    #[test]
    fn executed_requests_are_remembered_for_a_generation_and_deferred_ones_are_not() {
        let done = RecentRequests::default();
        let no = Answer::refused("no", "the application says so");
        let kinds = [ResultKind::Applied, ResultKind::Held, ResultKind::TooFar, ResultKind::Duplicate];
        kinds.into_iter().zip(0..).for_each(|(kind, number)| note(&done, kind, &no, [number]));
        // A client that repeats what the application refused has missed the answer, and gets it.
        note(&done, ResultKind::Refused, &no, [4]);
        note(&done, ResultKind::Refused, &Answer::too_many_new_sessions(), [5]);
        let known = |number: usize| done.has(&request(number));
        assert_eq!([0, 1, 2, 3, 4, 5].map(known), [true, false, false, true, true, false]);
        let many = |from: usize| note(&done, ResultKind::Applied, &no, from..from + REMEMBERED);
        many(10);
        assert!(known(0), "the generation before is kept");
        many(10 + REMEMBERED);
        assert!(!known(3) && known(10 + 2 * REMEMBERED - 1), "and no more than that");
    }

    // P9: otherwise clients that repeat a request for longer than a generation would look like
    // users with waiting requests.
    // Faults: F-K11
    #[test]
    fn a_constantly_repeated_request_stays_known_as_executed() {
        let done = RecentRequests::default();
        let no = Answer::refused("no", "the application says so");
        note(&done, ResultKind::Applied, &no, [0]);
        for generation in 1..=3 {
            let first = generation * REMEMBERED;
            note(&done, ResultKind::Applied, &no, first..first + REMEMBERED);
            assert!(done.has(&request(0)), "after {generation} generations");
        }
    }
}
