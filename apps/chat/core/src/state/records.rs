//! The record types that are stored in the chat's state.

use crate::formats::{Access, Content, EntryView, InvitationState, Opens, Role};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::{Sequence, WallTime, encode};

/// A registered user, stored under the user's public key.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Identity {
    pub(crate) name: String,
    pub(crate) since: WallTime,
}

/// A room's metadata, stored under the room's name.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Room {
    pub(crate) access: Access,
    pub(crate) owner: PublicKey,
    pub(crate) created: WallTime,
    /// The index of the next message. Indices have no gaps, so clients notice if a replica
    /// withholds a message.
    pub(crate) next_index: u64,
    /// The number of members.
    pub(crate) members: u64,
}

/// A user's membership of a room.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Member {
    pub(crate) since: WallTime,
}

/// A message in the format of rules version 1, which later versions extend with `EntryContent`.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Message {
    pub(crate) author: PublicKey,
    pub(crate) sequence: Sequence,
    pub(crate) position: u32,
    pub(crate) time: WallTime,
    pub(crate) text: String,
    pub(crate) edited: bool,
    pub(crate) deleted: bool,
}

/// The mentions and content of an entry, stored directly after its [`Message`] since rules
/// version 2. The `text` field of that `Message` is then empty.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct EntryContent {
    pub(crate) notify: Vec<PublicKey>,
    /// The encoded content. For a deleted entry, only the kind byte remains.
    pub(crate) content: Vec<u8>,
}

/// An entry of a room, in a form that is independent of the rules version that wrote it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RoomEntry {
    pub(crate) message: Message,
    pub(crate) body: EntryContent,
}

impl RoomEntry {
    /// Converts a plain text message that was stored under rules version 1.
    pub(crate) fn of_text(mut message: Message) -> Self {
        let text = std::mem::take(&mut message.text);
        let content = if message.deleted { vec![0] } else { Content::text(text).encode() };
        Self { message, body: EntryContent { notify: Vec::new(), content } }
    }

    /// Returns the tombstone of a deleted entry. The kind byte is kept, so that clients can tell a
    /// deleted message from a deleted reaction.
    pub(crate) fn erased(self) -> Self {
        let kind = self.body.content.first().copied().into_iter().collect();
        Self {
            message: Message { deleted: true, ..self.message },
            body: EntryContent { notify: Vec::new(), content: kind },
        }
    }

    /// Converts the entry to the form in which queries return it. `author` is its author's name.
    pub(crate) fn into_view(self, index: u64, author: String) -> EntryView {
        EntryView {
            index,
            sequence: self.message.sequence.0,
            position: self.message.position,
            author,
            key: self.message.author,
            time_us: self.message.time.0,
            notify: self.body.notify,
            content: self.body.content,
            hidden: self.message.deleted,
        }
    }

    /// Returns the stored form of the entry: the `Message` followed by the `EntryContent`.
    pub(crate) fn encode(&self) -> Vec<u8> {
        [encode(&self.message), encode(&self.body)].concat()
    }
}

/// A room's owners and moderators. If a room has no such record, its creator is the only owner.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Staff {
    pub(crate) owners: Vec<PublicKey>,
    pub(crate) moderators: Vec<PublicKey>,
    /// For a direct message room, its two users.
    pub(crate) direct: Option<(PublicKey, PublicKey)>,
    pub(crate) claim: Option<Claim>,
}

impl Staff {
    pub(crate) fn role(&self, person: &PublicKey) -> Role {
        if self.owners.contains(person) {
            Role::Owner
        } else if self.moderators.contains(person) {
            Role::Moderator
        } else {
            Role::Member
        }
    }

    /// Assigns a role to a user, replacing their previous role.
    pub(crate) fn set(&mut self, person: &PublicKey, role: Role) {
        self.owners.retain(|item| item != person);
        self.moderators.retain(|item| item != person);
        match role {
            Role::Owner => self.owners.push(*person),
            Role::Moderator => self.moderators.push(*person),
            Role::Member => {}
        }
    }

    /// Returns the other user of a direct message room. In a notebook, that is the user themselves.
    pub(crate) fn partner(&self, of: &PublicKey) -> Option<PublicKey> {
        self.direct.map(|(item, other)| if item == *of { other } else { item })
    }
}

/// A pending claim to the ownership of a room whose owners are inactive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Claim {
    /// The best-placed claimant so far.
    pub(crate) by: PublicKey,
    /// When the waiting period ends and the room can be transferred.
    pub(crate) from: WallTime,
    /// The owners' last activity at the time of the claim. Any later activity cancels the claim.
    pub(crate) last_seen: WallTime,
}

/// A user's mute and ban in a room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Limits {
    pub(crate) muted_until: WallTime,
    pub(crate) banned_until: WallTime,
}

/// The size and upload progress of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct StoredFile {
    pub(crate) size: u32,
    /// How many pieces have been uploaded. Pieces are stored in order, without gaps.
    pub(crate) pieces: u16,
}

/// The usage counter of a daily quota.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Quota {
    pub(crate) day: u64,
    pub(crate) used: u64,
}

/// The single-use invitation link through which a replica's owner joins the chat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct OwnerInvitation {
    /// The user who joined through the link.
    pub(crate) owner: Option<PublicKey>,
}

/// The stored record of an invitation link.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct StoredInvitation {
    /// The user who created the link.
    pub(crate) by: PublicKey,
    pub(crate) opens: Opens,
    pub(crate) until: WallTime,
    pub(crate) label: String,
    pub(crate) created: WallTime,
    pub(crate) is_revoked: bool,
    /// The users who joined through the link, each with the time of joining.
    pub(crate) guests: Vec<(PublicKey, WallTime)>,
}

impl StoredInvitation {
    /// G23: returns the link's state at time `now`. A link also becomes invalid without being
    /// withdrawn, when it is used up or expires.
    pub(crate) fn state(&self, now: WallTime) -> InvitationState {
        let Opens::Room { uses, .. } = self.opens;
        if self.is_revoked {
            InvitationState::Withdrawn
        } else if self.guests.len() >= usize::from(uses) {
            InvitationState::UsedUp
        } else if self.until <= now {
            InvitationState::Expired
        } else {
            InvitationState::Open
        }
    }
}
