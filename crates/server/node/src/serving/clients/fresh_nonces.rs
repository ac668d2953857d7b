//! Tracks which nonces cannot have been executed before this process started.

use outvote_types::{Nonce, PublicKey};
use outvote_util::bounds::RecentMap;

/// The minimum number of sessions remembered. A forgotten session is looked up in the archive
/// again.
const REMEMBERED: usize = 32_768;

/// For each session, the lowest nonce that was found to be unused. Nonces are consumed in order
/// (E2), so all higher nonces are new too. Any lower nonce may have been used, regardless of the
/// session's other requests.
#[derive(Debug)]
pub(crate) struct FreshNonces(RecentMap<PublicKey, Nonce>);

impl Default for FreshNonces {
    fn default() -> Self {
        Self(RecentMap::new(REMEMBERED))
    }
}

impl FreshNonces {
    /// Returns true if the nonce is known to be new.
    pub(crate) fn has(&self, session: &PublicKey, nonce: Nonce) -> bool {
        self.0.get(session).is_some_and(|lowest| *lowest <= nonce)
    }

    /// Records that the nonce was found to be unused.
    pub(crate) fn add(&mut self, session: PublicKey, nonce: Nonce) {
        let lowest = self.0.get(&session).map_or(nonce, |lowest| nonce.min(*lowest));
        self.0.insert(session, lowest);
    }
}

#[cfg(test)]
mod tests {
    use super::FreshNonces;
    use outvote_types::{Nonce, PublicKey};

    // E2, V2: a request executed before a restart is looked up, even if its session has sent a new
    // one since. Otherwise it would be relayed to a leader that remembers it, and that leader would
    // be blamed.
    // Faults: F-K04, F-K07
    #[test]
    fn a_new_request_does_not_make_an_earlier_one_look_new() {
        let mut fresh = FreshNonces::default();
        let session = PublicKey([1; 32]);
        let other = PublicKey([2; 32]);
        fresh.add(session, Nonce(65));
        let known = |fresh: &FreshNonces| [64, 65, 66].map(|nonce| fresh.has(&session, Nonce(nonce)));
        assert_eq!(known(&fresh), [false, true, true]);
        assert!(!fresh.has(&other, Nonce(65)));
        // Requests may come out of order.
        fresh.add(session, Nonce(64));
        fresh.add(session, Nonce(70));
        assert_eq!(known(&fresh), [true, true, true]);
    }
}
