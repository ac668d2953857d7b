//! G81: decrypts the votes of one poll.
//!
//! Whether a vote counts must depend only on the poll's own list. With the usual checks, a voter
//! could make clients disagree, or make a vote valid after the deadline by linking its device.

use super::device::Device;
use outvote_chat_core::EntryView;
use outvote_chat_core::sealed::EncryptedMessage;
use outvote_types::PublicKey;
use std::collections::BTreeSet;

/// The voters whose votes this device could not check completely.
#[derive(Default)]
pub(crate) struct Doubts {
    /// The room key of one of their votes is missing.
    pub(crate) unread: BTreeSet<PublicKey>,
    /// One of their votes counts, although none of their known devices signed it.
    pub(crate) unverified: BTreeSet<PublicKey>,
}

impl Device {
    /// Gives each encrypted vote its plain content, or none if it does not count. `votes` are the
    /// `stored` votes after the usual decryption, which has fetched keys and device lists.
    pub(crate) fn open_votes(&self, room: &str, stored: &[EntryView], votes: &mut [EntryView]) -> Doubts {
        let checked = self.checked(room);
        let chains = self.chains();
        let mut salts = BTreeSet::new();
        let mut doubts = Doubts::default();
        for (stored, vote) in stored.iter().zip(votes) {
            let Some(message) = EncryptedMessage::read(&stored.content) else { continue };
            vote.content.clear();
            if !salts.insert((stored.key, message.salt)) {
                continue;
            }
            let Some(secret) = self.secret(room, &message) else {
                doubts.unread.insert(stored.key);
                continue;
            };
            let Some(opened) = message.open(&secret) else { continue };
            let number = checked.number_of(&message.rotation);
            if !number.is_some_and(|number| checked.vouches(number, &stored.key, &opened.device, &chains)) {
                doubts.unverified.insert(stored.key);
            }
            vote.content = opened.content;
            vote.notify.clone_from(&stored.notify);
        }
        doubts
    }
}
