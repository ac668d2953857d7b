//! Tracks the running fetches of announced blobs, and limits how many of them one member can cause.

use outvote_types::{BlobId, PublicKey};
use std::collections::{BTreeMap, VecDeque};

/// The maximum number of concurrent fetches that count against one peer. Its further announcements
/// are ignored, and the peer repeats them.
pub(super) const FETCHES_PER_PEER_MAX: usize = 4;

/// The running fetches of announced blobs.
#[derive(Default)]
pub(super) struct FetchTable(BTreeMap<BlobId, Fetch>);

struct Fetch {
    /// The member whose announcement is being acted on, and against whose limit the fetch counts.
    charged_to: PublicKey,
    /// The members whose announcement has not been acted on yet, each at most once.
    announcers: VecDeque<PublicKey>,
}

impl FetchTable {
    /// Records an announcement. Returns true if the caller must start a fetch for it.
    pub(super) fn announce(&mut self, id: BlobId, announcer: PublicKey) -> bool {
        if let Some(Fetch { announcers, .. }) = self.0.get_mut(&id) {
            if !announcers.contains(&announcer) {
                announcers.push_back(announcer);
            }
            return false;
        }
        let is_admitted = self.is_below_limit(announcer);
        if is_admitted {
            self.0.insert(id, Fetch { charged_to: announcer, announcers: [announcer].into() });
        }
        is_admitted
    }

    /// Takes the next announcement of a blob, and ends the fetch if there is none.
    pub(super) fn next_announcer(&mut self, id: BlobId) -> Option<PublicKey> {
        let mut announcers = self.0.remove(&id)?.announcers;
        // A liar that keeps a fetch alive must use its own limit, not the first announcer's.
        let next = std::iter::from_fn(|| announcers.pop_front()).find(|next| self.is_below_limit(*next))?;
        self.0.insert(id, Fetch { charged_to: next, announcers });
        Some(next)
    }

    fn is_below_limit(&self, announcer: PublicKey) -> bool {
        self.0.values().filter(|fetch| fetch.charged_to == announcer).count() < FETCHES_PER_PEER_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::{FETCHES_PER_PEER_MAX, FetchTable};
    use outvote_types::{BlobId, Digest, PublicKey, Sequence};

    const HONEST: PublicKey = PublicKey([1; 32]);
    const LIAR: PublicKey = PublicKey([2; 32]);

    fn blob(number: usize) -> BlobId {
        BlobId::new(Sequence(number as u64), 0, Digest::ZERO)
    }

    #[test]
    fn a_member_starts_another_fetch_only_when_it_is_below_its_limit() {
        let mut table = FetchTable::default();
        let extra = blob(FETCHES_PER_PEER_MAX);
        assert!((0..FETCHES_PER_PEER_MAX).all(|number| table.announce(blob(number), LIAR)));
        assert!(!table.announce(extra, LIAR));
        assert!(!table.announce(blob(0), LIAR), "the blob is being fetched already");
        assert_eq!([table.next_announcer(blob(0)), table.next_announcer(blob(0))], [Some(LIAR), None]);
        assert!(table.announce(extra, LIAR));
    }

    #[test]
    fn a_fetch_counts_against_the_member_that_keeps_it_alive() {
        let mut table = FetchTable::default();
        for number in 0..=FETCHES_PER_PEER_MAX {
            assert!(table.announce(blob(number), HONEST), "the liar has used up the honest member's limit");
            assert_eq!(table.next_announcer(blob(number)), Some(HONEST));
            assert!(!table.announce(blob(number), LIAR));
            let expected = (number < FETCHES_PER_PEER_MAX).then_some(LIAR);
            assert_eq!(table.next_announcer(blob(number)), expected);
        }
    }
}
