//! Typed access to the chat's state, for both operations and queries.

use super::{EntryContent, Identity, Member, Message, Room, RoomEntry, StoredInvitation};
use crate::formats::{Content, MAX_INVITATIONS, Refusal, is_direct, is_name};
use crate::keys;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::{decode, encode};
use outvote_sdk::{PublicKey, StateReader, StateWriter};

/// Read-only access to the chat's records.
#[derive(Clone, Copy)]
pub(crate) struct Records<'a>(pub(crate) StateReader<'a>);

/// Decodes a stored record. A failure means that the state is corrupt.
pub(crate) fn record<T: BorshDeserialize>(bytes: &[u8]) -> Result<T, Refusal> {
    decode(bytes).map_err(|_| Refusal::StateDamaged)
}

/// Decodes a stored entry, whichever rules version wrote it.
pub(crate) fn entry(row: &[u8]) -> Result<RoomEntry, Refusal> {
    Ok(match parts(row)? {
        (message, Some(body)) => RoomEntry { message, body },
        (message, None) => RoomEntry::of_text(message),
    })
}

/// Splits a stored entry into its two parts. Entries from rules version 1 have no `EntryContent`
/// part.
fn parts(mut row: &[u8]) -> Result<(Message, Option<EntryContent>), Refusal> {
    let message = Message::deserialize(&mut row).map_err(|_| Refusal::StateDamaged)?;
    let body = if row.is_empty() { None } else { Some(record(row)?) };
    Ok((message, body))
}

impl Records<'_> {
    pub(crate) fn load<T: BorshDeserialize>(&self, key: &[u8]) -> Result<Option<T>, Refusal> {
        self.get(key).map(|bytes| record(&bytes)).transpose()
    }

    pub(crate) fn identity(&self, key: &PublicKey) -> Result<Option<Identity>, Refusal> {
        self.load(&keys::identity(key))
    }

    /// Returns the name of a user who is known to be registered, such as a message's author.
    pub(crate) fn name_of(&self, key: &PublicKey) -> Result<String, Refusal> {
        Ok(self.identity(key)?.ok_or(Refusal::StateDamaged)?.name)
    }

    pub(crate) fn key_of(&self, name: &str) -> Result<Option<PublicKey>, Refusal> {
        if !is_name(name) {
            return Ok(None);
        }
        self.load(&keys::name(name))
    }

    pub(crate) fn find_room(&self, room: &str) -> Result<Option<Room>, Refusal> {
        // Rules version 1 has no direct message rooms, and must not read the state for such a name.
        let is_known = is_name(room) || is_direct(room) && !self.rules()?.are_first();
        if !is_known {
            return Ok(None);
        }
        self.load(&keys::room(room))
    }

    pub(crate) fn room(&self, room: &str) -> Result<Room, Refusal> {
        self.find_room(room)?.ok_or_else(|| Refusal::NoSuchRoom(room.into()))
    }

    pub(crate) fn member(&self, room: &str, key: &PublicKey) -> Result<Option<Member>, Refusal> {
        self.load(&keys::member(room, key))
    }

    pub(crate) fn message(&self, room: &str, index: u64) -> Result<Message, Refusal> {
        let (message, body) = parts(&self.entry_row(room, index)?)?;
        let text = match body {
            None => return Ok(message),
            Some(_) if message.deleted => String::new(),
            Some(body) => Content::as_text(self.known_part(&body.content)?),
        };
        Ok(Message { text, ..message })
    }

    /// G3: reduces content to its kind byte if the kind is newer than the chat's rules, as
    /// the responses in stored blocks do.
    pub(crate) fn known_part<'c>(&self, content: &'c [u8]) -> Result<&'c [u8], Refusal> {
        let is_too_new = Content::is_blob(content) && !self.rules()?.has_blobs();
        Ok(if is_too_new { &content[..1] } else { content })
    }

    pub(crate) fn entry(&self, room: &str, index: u64) -> Result<RoomEntry, Refusal> {
        entry(&self.entry_row(room, index)?)
    }

    fn entry_row(&self, room: &str, index: u64) -> Result<Vec<u8>, Refusal> {
        self.0.get(&keys::message(room, index)).ok_or(Refusal::StateDamaged)
    }

    pub(crate) fn invitation(&self, key: &PublicKey) -> Result<Option<StoredInvitation>, Refusal> {
        let mut invitation: Option<StoredInvitation> = self.load(&keys::invitation(key))?;
        if let Some(link) = invitation.as_mut().filter(|link| !link.is_revoked) {
            link.is_revoked = (self.rules()?.has_devices() && self.is_creator_revoked(key, link)?)
                || self.is_ended_elsewhere(link)?;
        }
        Ok(invitation)
    }

    /// Returns a room's invitation links, including invalid ones that have not been pruned yet.
    pub(crate) fn invitations(&self, room: &str) -> Result<Vec<(PublicKey, StoredInvitation)>, Refusal> {
        let prefix = keys::all_invitations(room);
        let rows = self.0.prefix(&prefix, MAX_INVITATIONS).into_iter();
        rows.map(|(row, _)| {
            let key = PublicKey(row[prefix.len()..].try_into().map_err(|_| Refusal::StateDamaged)?);
            Ok((key, self.invitation(&key)?.ok_or(Refusal::StateDamaged)?))
        })
        .collect()
    }
}

/// Read and write access to the chat's records, for the duration of one operation.
pub(crate) struct Writer<'a, 'b>(pub(crate) &'a mut StateWriter<'b>);

impl Writer<'_, '_> {
    pub(crate) fn read(&self) -> Records<'_> {
        Records(self.0.reader())
    }

    pub(crate) fn save(&mut self, key: &[u8], record: &impl BorshSerialize) {
        self.0.put(key, &encode(record));
    }

    pub(crate) fn save_identity(&mut self, key: &PublicKey, identity: &Identity) {
        self.save(&keys::identity(key), identity);
        self.save(&keys::name(&identity.name), key);
    }

    pub(crate) fn save_room(&mut self, name: &str, room: &Room) {
        self.save(&keys::room(name), room);
    }

    pub(crate) fn save_message(&mut self, room: &str, index: u64, message: &Message) {
        self.save(&keys::message(room, index), message);
    }

    /// Adds a user who is not yet a member, and updates the room's member count.
    pub(crate) fn add_member(&mut self, name: &str, room: &mut Room, key: &PublicKey, member: &Member) {
        room.members = room.members.saturating_add(1);
        self.save(&keys::member(name, key), member);
        self.save_room(name, room);
    }

    /// Removes an existing member, and updates the room's member count.
    pub(crate) fn drop_member(&mut self, name: &str, room: &mut Room, key: &PublicKey) {
        room.members = room.members.saturating_sub(1);
        self.0.delete(&keys::member(name, key));
        self.save_room(name, room);
    }
}
