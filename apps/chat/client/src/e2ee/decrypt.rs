//! Decrypts and authenticates entries. Everything that a session reads passes through this module.

use super::device::Device;
use crate::error::Error;
use crate::notice::Notice;
use crate::session::Reader;
use crate::store::RoomRecord;
use outvote_chat_core::sealed::{
    DecryptedMessage, EncryptedMessage, MessageSecret, SEALED_NOTE, TitleEntry, is_random_name,
};
use outvote_chat_core::view::{subject_of, targets_another_entry};
use outvote_chat_core::{EntryView, FIRST_NOTE, PollTag, RoomSummary, Vote};
use outvote_sdk::protocol::{Sequence, encode};
use outvote_sdk::{Digest, PublicKey};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Placeholder content that clients do not display: a reaction without a target message.
pub(crate) const HIDDEN_CONTENT: [u8; 1] = [2];
/// The maximum number of salts that one session remembers for replay detection.
const SALTS_MAX: usize = 1 << 20;

impl Device {
    /// Decrypts entries. An entry that cannot be decrypted or authenticated gets placeholder
    /// content, which is not displayed.
    pub(crate) async fn decrypt(&self, room: &str, entries: Vec<EntryView>) -> Result<Vec<EntryView>, Error> {
        let mut entries = self.decrypt_with_notes(room, entries).await?;
        self.correct_names(room, &mut entries);
        if self.keyring.is_encrypted(room) {
            // Hide titles, notebook notes, and the remains of deleted entries that referred to
            // another message.
            let is_hidden = |entry: &&mut EntryView| matches!(entry.content[..], [5..=7, ..]);
            entries.iter_mut().filter(is_hidden).for_each(|entry| entry.content = HIDDEN_CONTENT.into());
        }
        Ok(entries)
    }

    /// Like `decrypt`, but keeps the notebook's notes.
    pub(crate) async fn decrypt_with_notes(
        &self,
        room: &str,
        entries: Vec<EntryView>,
    ) -> Result<Vec<EntryView>, Error> {
        let looks_encrypted = |entry: &EntryView| {
            EncryptedMessage::is_kind_of(&entry.content) || entry.content == [SEALED_NOTE]
        };
        if self.keyring.is_public(room)
            || !self.keyring.is_encrypted(room) && !entries.iter().any(looks_encrypted)
        {
            return Ok(entries);
        }
        let lacks_names = self.keyring.room(room, RoomRecord::lacks_names);
        if lacks_names || self.is_any_unknown(room, &entries) || !self.keyring.is_encrypted(room) {
            for status in self.encryption_statuses(&[room]).await?.0 {
                self.catch_up_to_read(&status).await?;
            }
        }
        if !self.keyring.is_encrypted(room) {
            return Ok(entries);
        }
        self.report_missing_keys(room, &entries);
        self.decrypt_with_known_keys(room, entries).await
    }

    fn is_any_unknown(&self, room: &str, entries: &[EntryView]) -> bool {
        let checked = self.checked(room);
        let mut messages = entries.iter().filter_map(|entry| EncryptedMessage::read(&entry.content));
        let lacks_key = |message: EncryptedMessage<'_>| {
            self.secret(room, &message).is_none() || checked.number_of(&message.rotation).is_none()
        };
        messages.any(lacks_key)
    }

    /// Returns true if a stored entry is a message or a vote that this user is entitled to read,
    /// but whose key has not reached this device or has not been verified yet.
    pub(crate) fn awaits_key(&self, room: &str, stored: &EntryView) -> bool {
        let is_event =
            !targets_another_entry(stored) || PollTag::of(&stored.notify, &stored.content).is_some();
        let Some(message) = EncryptedMessage::read(&stored.content).filter(|_| is_event) else {
            return false;
        };
        let first_key = self.keyring.room(room, |data| data.progress.first_key);
        let is_missing = |number| number >= first_key && self.secret(room, &message).is_none();
        self.keyring.is_encrypted(room)
            && self.checked(room).number_of(&message.rotation).is_none_or(is_missing)
    }

    /// Derives the secret that decrypts one entry, if this device has the room key.
    pub(crate) fn secret(&self, room: &str, message: &EncryptedMessage<'_>) -> Option<MessageSecret> {
        Some(self.keyring.room(room, |data| data.key(&message.rotation))?.secret_of(message))
    }

    /// Decrypts a stored entry with its secret. Returns `None` unless the secret fits and one of
    /// the author's devices signed the entry.
    pub async fn decrypt_with_secret(
        &self,
        stored: &EntryView,
        secret: &MessageSecret,
    ) -> Result<Option<Vec<u8>>, Error> {
        self.fetch_lists([stored.key].into()).await?;
        let opened = EncryptedMessage::read(&stored.content).and_then(|message| message.open(secret));
        Ok(opened
            .filter(|opened| self.lists(&stored.key).ever_had(&opened.device))
            .map(|opened| opened.content))
    }

    /// Like [`Device::decrypt`], but uses only the keys that this device already has.
    pub(crate) async fn decrypt_with_known_keys(
        &self,
        room: &str,
        mut entries: Vec<EntryView>,
    ) -> Result<Vec<EntryView>, Error> {
        let messages: Vec<_> = entries
            .iter()
            .map(|entry| {
                let message = EncryptedMessage::read(&entry.content)?;
                Some((message, self.secret(room, &message)?))
            })
            .collect();
        let opened = EncryptedMessage::open_all(&messages);
        let validity = self.validity(room, &entries, &opened).await?;
        // The index at which encryption began is unsigned, but it cannot be later than the first
        // valid encrypted entry.
        let first = entries
            .iter()
            .zip(&validity)
            .filter(|(_, is_valid)| **is_valid)
            .map(|(entry, _)| entry.index)
            .min();
        if first.is_some() && first < self.keyring.room(room, |data| data.since) {
            self.keyring.cache(|data| {
                let data = data.room(room);
                data.since = data.since.min(first);
            })?;
        }
        let since = self.keyring.room(room, |data| data.since).filter(|_| !is_random_name(room)).unwrap_or(0);
        for ((entry, opened), is_valid) in entries.iter_mut().zip(opened).zip(validity) {
            let is_note = entry.content.first().is_some_and(|kind| *kind >= FIRST_NOTE);
            let is_tagged = matches!(PollTag::of(&entry.notify, &entry.content), Some(PollTag::Vote { .. }));
            match opened.filter(|_| is_valid) {
                // G78: nobody can delete an entry with a vote tag, so it is a vote or nothing.
                Some(opened) if is_tagged && Vote::read(&entry.notify, &opened.content).is_none() => {
                    entry.content = HIDDEN_CONTENT.into();
                }
                Some(opened) => entry.content = self.extract_title(room, entry, opened.content)?,
                // Nobody signs a deleted message, so only its kind is kept.
                None if entry.hidden => entry.content.truncate(1),
                None if is_note => {}
                // Hide entries that no member has signed, such as plaintext after encryption began.
                None if entry.index >= since || EncryptedMessage::is_kind_of(&entry.content) => {
                    entry.content = HIDDEN_CONTENT.into();
                    entry.notify = Vec::new();
                }
                None => {}
            }
        }
        Ok(entries)
    }

    /// K10: returns, for each entry, whether it is valid: signed by a device of its author, who was
    /// in the room, and not a replay.
    async fn validity(
        &self,
        room: &str,
        entries: &[EntryView],
        opened: &[Option<DecryptedMessage>],
    ) -> Result<Vec<bool>, Error> {
        let checked = self.checked(room);
        let signed = |(entry, opened): (&EntryView, &Option<DecryptedMessage>)| {
            let number = checked.number_of(&EncryptedMessage::read(&entry.content)?.rotation)?;
            Some((number, entry.key, opened.as_ref()?.device))
        };
        let signed: Vec<_> = entries.iter().zip(opened).map(signed).collect();
        let mut unverified: BTreeSet<_> = signed.iter().flatten().copied().collect();
        let verify = |unverified: &mut BTreeSet<(u64, PublicKey, PublicKey)>| {
            let chains = self.chains();
            unverified.retain(|(number, person, device)| !checked.vouches(*number, person, device, &chains));
        };
        verify(&mut unverified);
        let people: BTreeSet<PublicKey> = unverified.iter().map(|(_, person, _)| *person).collect();
        match self.fetch_lists(people).await {
            Err(error) if !error.is_rejection() => return Err(error),
            _ => verify(&mut unverified),
        }
        let mut context = self.reader.decryption();
        if context.salts.len() > SALTS_MAX {
            context.salts.clear();
        }
        let is_valid = |(entry, signer): (&EntryView, Option<(u64, PublicKey, PublicKey)>)| {
            // G81: a vote has its poll's key, which may be older than the voter's membership.
            let is_vote = matches!(PollTag::of(&entry.notify, &entry.content), Some(PollTag::Vote { .. }));
            let is_verified = signer.is_some_and(|signer| {
                !unverified.contains(&signer) || is_vote && self.lists(&signer.1).ever_had(&signer.2)
            });
            EncryptedMessage::read(&entry.content).filter(|_| is_verified).is_some_and(|message| {
                is_first_use(&mut context.salts, (room, &entry.key, &message.salt), entry.index)
            })
        };
        Ok(entries.iter().zip(signed).map(is_valid).collect())
    }

    /// Returns decrypted content for display. A title is stored in the keyring instead, and is not
    /// displayed.
    fn extract_title(&self, room: &str, entry: &EntryView, content: Vec<u8>) -> Result<Vec<u8>, Error> {
        let Some(message) = TitleEntry::read(&content) else { return Ok(content) };
        let number = EncryptedMessage::read(&entry.content)
            .and_then(|message| self.checked(room).number_of(&message.rotation));
        let number = number.unwrap_or(0);
        let found = (number, message.number);
        if self.keyring.room(room, |data| {
            data.is_newer_title(&message, entry.index)
                || data.progress.titled < number
                || data.progress.last_title < found
        }) {
            self.keyring.cache(|data| {
                let room = data.room(room);
                room.update_title(&message, entry.index);
                room.progress.titled = number.max(room.progress.titled);
                room.progress.last_title = found.max(room.progress.last_title);
            })?;
        }
        Ok(HIDDEN_CONTENT.into())
    }

    /// Warns once if messages that this user is entitled to read cannot be decrypted yet.
    fn report_missing_keys(&self, room: &str, entries: &[EntryView]) {
        let checked = self.checked(room);
        let first = self.keyring.room(room, |data| data.progress.first_key);
        let is_missing = |entry: &&EntryView| {
            let message =
                EncryptedMessage::read(&entry.content).filter(|message| self.secret(room, message).is_none());
            entry.content.starts_with(&[4])
                && message.and_then(|message| checked.number_of(&message.rotation)) >= Some(first)
        };
        let missing = entries.iter().filter(is_missing).count();
        if missing > 0 {
            self.reader.notify_once(&format!("missing {room}"), &Notice::MissingKeys { count: missing });
        }
    }

    /// Decrypts the latest message in each room summary.
    pub(crate) async fn decrypt_latest(&self, rooms: &mut [RoomSummary]) -> Result<(), Error> {
        for summary in rooms.iter_mut().filter(|summary| self.keyring.is_encrypted(&summary.room)) {
            let Some(mut entry) = summary.latest.take() else { continue };
            // A summary contains only the kind byte of a long message, so fetch the whole entry.
            if EncryptedMessage::is_kind_of(&entry.content) && entry.content.len() == 1 {
                let place = (Some(entry.index.saturating_add(1)), entry.index.checked_sub(1));
                let whole = self.reader.stored_entries(&summary.room, place, 1).await;
                entry = whole.ok().and_then(|(mut whole, ..)| whole.pop()).unwrap_or(entry);
            }
            let mut opened = self.decrypt_with_known_keys(&summary.room, vec![entry]).await?;
            self.correct_names(&summary.room, &mut opened);
            summary.latest = opened.pop().filter(EntryView::is_message);
        }
        Ok(())
    }
}

/// K10: returns true unless an earlier entry has the same room, author and salt. Salts are public,
/// so comparing only those would let a member hide somebody else's message.
fn is_first_use(
    salts: &mut BTreeMap<Digest, u64>,
    subject: (&str, &PublicKey, &[u8; 32]),
    index: u64,
) -> bool {
    let first = salts.entry(Digest::of(&encode(&subject))).or_insert(index);
    *first = index.min(*first);
    *first == index
}

impl Reader {
    /// Fetches and decrypts a page of entries. `place` is the query's `before` and `after`. Also
    /// returns the index of the room's next entry, and the block at which the replicas responded.
    pub async fn entries(
        &self,
        room: &str,
        place: (Option<u64>, Option<u64>),
        limit: u32,
    ) -> Result<(Vec<EntryView>, u64, Sequence), Error> {
        let (entries, next_index, sequence) = self.stored_entries(room, place, limit).await?;
        Ok((self.decrypt(room, entries).await?, next_index, sequence))
    }

    /// Decrypts entries, if the room is encrypted.
    pub async fn decrypt(&self, room: &str, entries: Vec<EntryView>) -> Result<Vec<EntryView>, Error> {
        match Device::of(self) {
            Some(device) if !entries.is_empty() => device.decrypt(room, entries).await,
            _ => Ok(entries),
        }
    }

    /// Decrypts the edits, reactions and deletion notices whose subjects are among these indices.
    /// Verifying signatures is most of the work, so other entries are dropped before that.
    pub(crate) async fn decrypt_updates(
        &self,
        room: &str,
        mut entries: Vec<EntryView>,
        subjects: &Range<u64>,
    ) -> Result<Vec<EntryView>, Error> {
        if let Some(device) = Device::of(self) {
            // An entry whose key is missing stays, because `decrypt` fetches new keys.
            let claimed_subject = |entry: &EntryView| {
                let message = EncryptedMessage::read(&entry.content)?;
                message.unverified_subject(&device.secret(room, &message)?)
            };
            entries.retain(|entry| claimed_subject(entry).is_none_or(|index| subjects.contains(&index)));
        }
        let mut updates = self.decrypt(room, entries).await?;
        updates.retain(|update| subject_of(update).is_some_and(|index| subjects.contains(&index)));
        Ok(updates)
    }

    /// Returns the secret that decrypts only this entry, if the entry is encrypted.
    pub fn secret(&self, room: &str, stored: &EntryView) -> Option<MessageSecret> {
        Device::of(self)?.secret(room, &EncryptedMessage::read(&stored.content)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // K10
    #[test]
    fn only_the_same_author_can_replay_a_salt_and_only_in_the_same_room() {
        let [ada, eve] = [1, 2].map(|byte| PublicKey([byte; 32]));
        let mut salts = BTreeMap::new();
        let mut is_first = |room, author, index| is_first_use(&mut salts, (room, author, &[7; 32]), index);
        assert!(is_first("plans", &eve, 1) && is_first("attic", &ada, 2));
        assert!(is_first("plans", &ada, 5) && is_first("plans", &ada, 5));
        assert!(!is_first("plans", &ada, 6));
    }
}
