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
