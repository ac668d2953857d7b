//! What is kept.

use crate::content::Content;
use crate::invitation_state::{InvitationState, Opens};
use crate::operation::{Access, Role};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{PublicKey, Sequence, WallTime, encode};

/// A person: a key with a name.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Identity {
    pub(crate) name: String,
    pub(crate) since: WallTime,
}

/// A room.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Room {
    pub(crate) access: Access,
    pub(crate) owner: PublicKey,
    pub(crate) created: WallTime,
    /// The index of the next message. All smaller ones stand: a gateway cannot withhold one unseen.
    pub(crate) next_index: u64,
    /// How many members there are.
    pub(crate) members: u64,
}

/// Somebody is in a room.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Member {
    pub(crate) since: WallTime,
}

/// A message.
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

/// What the second rules keep with a [`Message`], right behind it. Its own text is empty then.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Said {
    pub(crate) notify: Vec<PublicKey>,
    /// Of a hidden message its kind alone.
    pub(crate) content: Vec<u8>,
}

/// An entry of a room, by whichever rules it was written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RoomEntry {
    pub(crate) message: Message,
    pub(crate) said: Said,
}

impl RoomEntry {
    /// What the first rules wrote is a plain text.
    pub(crate) fn of_text(mut message: Message) -> Self {
        let text = std::mem::take(&mut message.text);
        let content = if message.deleted { vec![0] } else { Content::text(text).encode() };
        Self { message, said: Said { notify: Vec::new(), content } }
    }

    /// What deleting leaves. The kind stays, so that readers know whether a message is missing, or
    /// a sign under one.
    pub(crate) fn erased(self) -> Self {
        let kind = self.said.content.first().copied().into_iter().collect();
        Self {
            message: Message { deleted: true, ..self.message },
            said: Said { notify: Vec::new(), content: kind },
        }
    }

    /// Its row: what was said stands right behind the message.
    pub(crate) fn encode(&self) -> Vec<u8> {
        [encode(&self.message), encode(&self.said)].concat()
    }
}

/// Who looks after a room. Without this record its opener does, alone.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Staff {
    pub(crate) owners: Vec<PublicKey>,
    pub(crate) moderators: Vec<PublicKey>,
    /// The two people of a direct room.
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

    /// Makes somebody that and nothing else.
    pub(crate) fn set(&mut self, person: &PublicKey, role: Role) {
        self.owners.retain(|one| one != person);
        self.moderators.retain(|one| one != person);
        match role {
            Role::Owner => self.owners.push(*person),
            Role::Moderator => self.moderators.push(*person),
            Role::Member => {}
        }
    }

    /// The other one of a direct room; oneself in a notebook.
    pub(crate) fn partner(&self, of: &PublicKey) -> Option<PublicKey> {
        self.direct.map(|(one, other)| if one == *of { other } else { one })
    }
}

/// Somebody wants a room whose owners are gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Claim {
    /// Who has the best right of those who asked.
    pub(crate) by: PublicKey,
    /// From when on it counts.
    pub(crate) from: WallTime,
    /// When an owner was last there: a return ended it.
    pub(crate) last_seen: WallTime,
}

/// What somebody may not do in a room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Limits {
    pub(crate) muted_until: WallTime,
    pub(crate) banned_until: WallTime,
}

/// A file whose pieces are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct StoredFile {
    pub(crate) size: u32,
    /// How many pieces are there, from the first one on.
    pub(crate) pieces: u16,
}

/// How much of something there was on a day.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Quota {
    pub(crate) day: u64,
    pub(crate) used: u64,
}

/// The link by which a machine lets its owner in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Seat {
    /// Who came by it.
    pub(crate) owner: Option<PublicKey>,
}

/// An invitation link.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct StoredInvitation {
    /// Who made it.
    pub(crate) by: PublicKey,
    pub(crate) opens: Opens,
    pub(crate) until: WallTime,
    pub(crate) label: String,
    pub(crate) created: WallTime,
    pub(crate) is_revoked: bool,
    /// Who came in by it, and when.
    pub(crate) came: Vec<(PublicKey, WallTime)>,
}

impl StoredInvitation {
    /// G23: a link also ends by itself, when it is used up or its time is over.
    pub(crate) fn state(&self, now: WallTime) -> InvitationState {
        let Opens::Room { uses, .. } = self.opens;
        if self.is_revoked {
            InvitationState::Withdrawn
        } else if self.came.len() >= usize::from(uses) {
            InvitationState::UsedUp
        } else if self.until <= now {
            InvitationState::Expired
        } else {
            InvitationState::Open
        }
    }
}
