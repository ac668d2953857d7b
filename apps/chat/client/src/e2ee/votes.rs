//! G81: decrypts the votes of one poll.
//!
//! Whether a vote counts must depend only on the poll's own list. With the usual checks, a voter
//! could make clients disagree, or make a vote valid after the deadline by linking its device.

use super::device::Device;
use crate::error::Error;
use outvote_chat_core::EntryView;
use outvote_chat_core::sealed::{EncryptedMessage, MessageSecret};
use outvote_sdk::PublicKey;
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
        let is_verified = |user: &PublicKey, device: &PublicKey| self.lists(user).ever_had(device);
        open_votes(stored, votes, |message| self.secret(room, message), is_verified)
    }

    /// Encrypts a vote with its poll's key, so that everybody who can read the poll can count it.
    pub(crate) async fn encrypt_vote(&self, room: &str, poll: u64, content: &[u8]) -> Result<Vec<u8>, Error> {
        let (stored, ..) = self.reader.stored_entries(room, (None, Some(poll.wrapping_sub(1))), 1).await?;
        let poll = stored.first().filter(|entry| entry.index == poll);
        let sealed = poll.and_then(|entry| EncryptedMessage::read(&entry.content)).and_then(|poll| {
            let key = self.keyring.room(room, |data| data.key(&poll.rotation))?;
            key.seal(&poll.rotation, &self.keys, content)
        });
        sealed.ok_or_else(|| {
            Error::refused(
                "the vote was not sent, because the poll was deleted or is older than the room's encryption. Open a \
                 new poll",
            )
        })
    }
}

fn open_votes(
    stored: &[EntryView],
    votes: &mut [EntryView],
    secret_of: impl Fn(&EncryptedMessage<'_>) -> Option<MessageSecret>,
    is_verified: impl Fn(&PublicKey, &PublicKey) -> bool,
) -> Doubts {
    let mut salts = BTreeSet::new();
    let mut doubts = Doubts::default();
    for (stored, vote) in stored.iter().zip(votes) {
        let Some(message) = EncryptedMessage::read(&stored.content) else { continue };
        vote.content.clear();
        if !salts.insert((stored.key, message.salt)) {
            continue;
        }
        let Some(secret) = secret_of(&message) else {
            doubts.unread.insert(stored.key);
            continue;
        };
        let Some(opened) = message.open(&secret) else { continue };
        if !is_verified(&stored.key, &opened.device) {
            doubts.unverified.insert(stored.key);
        }
        vote.content = opened.content;
        vote.notify.clone_from(&stored.notify);
    }
    doubts
}

#[cfg(test)]
mod tests {
    use super::*;
    use outvote_chat_core::Vote;
    use outvote_chat_core::sealed::RoomKey;
    use outvote_sdk::{Digest, KeyPair};

    // G81
    #[test]
    fn a_vote_counts_unless_its_key_is_missing_or_its_own_author_used_its_salt_before() {
        let key = RoomKey::generate();
        let [ada, ben, stranger] = [1, 2, 3].map(|seed| KeyPair::from_seed([seed; 32]));
        let missing = Digest::of(b"a rotation whose key has not arrived");
        let vote = |user: &KeyPair, device: &KeyPair, rotation: Digest, salt: u8, choice: u8| {
            let vote = Vote { poll: 0, choice: Some(choice) };
            EntryView {
                index: 1,
                sequence: 1,
                position: 0,
                author: String::new(),
                key: user.public_key(),
                time_us: 0,
                notify: vec![vote.tag()],
                content: key.seal_with_salt(&rotation, device, &vote.encode(), [salt; 32]).unwrap(),
                hidden: false,
            }
        };
        let stored = [
            vote(&ada, &ada, Digest::ZERO, 1, 0),
            vote(&ben, &ben, Digest::ZERO, 1, 1),
            vote(&ada, &ada, Digest::ZERO, 1, 2),
            vote(&ada, &ada, missing, 2, 3),
            vote(&ben, &stranger, Digest::ZERO, 3, 4),
        ];
        let mut votes = stored.clone();
        let doubts = open_votes(
            &stored,
            &mut votes,
            |message| (message.rotation != missing).then(|| key.secret_of(message)),
            |user, device| user == device,
        );
        let choices = votes.map(|vote| Vote::read(&vote.notify, &vote.content).and_then(|vote| vote.choice));
        assert_eq!(choices, [Some(0), Some(1), None, None, Some(4)]);
        assert_eq!(doubts.unread, [ada.public_key()].into());
        assert_eq!(doubts.unverified, [ben.public_key()].into());
    }
}
