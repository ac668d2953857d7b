//! The layout of the chat's state in the ordered key-value store. A key is one tag byte followed by
//! its parts. Numbers are big-endian, so that they sort numerically. A room name that is followed
//! by further parts is prefixed with its length, so that the key ranges of two rooms never overlap.
//!
//! | key | value |
//! | --- | --- |
//! | `i` key(32) | [`crate::state::Identity`] |
//! | `n` name | the key(32) of the user who has this name |
//! | `r` room | [`crate::state::Room`] |
//! | `m` length(1) room index(8) | [`crate::state::Message`] |
//! | `p` length(1) room key(32) | [`crate::state::Member`] |
//!
//! Added in rules version 2:
//!
//! | key | value |
//! | --- | --- |
//! | `v` | [`crate::formats::Rules`] |
//! | `t` | the time of the last operation, accurate to a minute |
//! | `s` key(32) | the day on which this user was last active |
//! | `a` `n` or `r`, NFC name | the stored name of a user or room, if that name is not in NFC |
//! | `x` room | [`crate::state::Staff`] |
//! | `y` length(1) room key(32) | [`crate::state::Limits`] |
//! | `u` key(32) room | empty: this user is a member of this room |
//! | `f` length(1) room key(32) file(32) | [`crate::state::StoredFile`] |
//! | `g` length(1) room key(32) file(32) number(2) | a piece of a file |
//! | `q` kind(1) key(32) or room | [`crate::state::Quota`] |
//!
//! Added in rules version 3:
//!
//! | key | value |
//! | --- | --- |
//! | `k` key(32) | [`crate::state::StoredInvitation`] |
//! | `l` length(1) room key(32) | empty: this invitation link belongs to this room |
//!
//! Added in rules version 4:
//!
//! | key | value |
//! | --- | --- |
//! | `e` length(1) room index(8) index(8) | empty: the second entry is an edit of the first |
//! | `h` room | [`crate::Title`] |
//!
//! Added in rules version 5, for devices:
//!
//! | key | value |
//! | --- | --- |
//! | `d` key(32) | [`crate::state::Device`] |
//! | `c` person(32) number(4) | [`crate::devices::SignedList`] |
//! | `b` kind(1) key(32) | see [`DeviceRecordKind`] |
//!
//! Added in rules version 5, for the invitation links of replicas' owners:
//!
//! | key | value |
//! | --- | --- |
//! | `o` 0 key(32) | the key of the owner link that this replica signed |
//! | `o` 1 key(32) | [`crate::state::OwnerInvitation`] |
//!
//! Encrypted rooms use the tags `j`, `w` and `z`; see [`sealing`].
//!
//! Added in rules version 6:
//!
//! | key | value |
//! | --- | --- |
//! | `P` person(32) device(32) | [`crate::PushSubscription`] |
//! | `B` | see [`blobs`] |
//!
//! Added in rules version 7:
//!
//! | key | value |
//! | --- | --- |
//! | `S` person(32) | [`crate::state::Sponsors`] |
//! | `D` statement(32) key(32) | this replica's newest approval of this decision |
//! | `D` statement(32) | the blobs that this approved decision has yet to examine |
//!
//! Added in rules version 10:
//!
//! | key | value |
//! | --- | --- |
//! | `W` length(1) room author(32) withdrawal(8) | the index of the text that this withdraws |
//! | `V`, `F` | see [`users`] |
//!
//! Added in rules version 11:
//!
//! | key | value |
//! | --- | --- |
//! | `o` 2 key(32) | the owner that this replica had when it replaced its owner link |
//! | `A` length(1) room key(32) | true if this former member may return to this public room |
//! | `L` | the time of the last ban or removal from the lobby, which ended all public rooms' links |
//! | `L` key(32) | the time of this user's last ban from the lobby, which ended their links |
//! | `N`, `T`, `U` | see [`users`] |
//!
//! Added in rules version 12:
//!
//! | key | value |
//! | --- | --- |
//! | `I` length(1) room key(32) | empty: this user was invited to this public room |
//! | `R` digest(32) | empty: a public room's name has this confusable form |
//! | `M` length(1) room key(32) | empty: an owner has moved this member to a new room |
//!
//! New kinds of data get new tags, so existing records never have to move.

pub(crate) mod blobs;
pub(crate) mod sealing;
pub(crate) mod users;

use outvote_sdk::{Digest, PublicKey};

const IDENTITY: u8 = b'i';
const NAME: u8 = b'n';
const ROOM: u8 = b'r';
const MESSAGE: u8 = b'm';
const MEMBER: u8 = b'p';
const RULES: u8 = b'v';
const TIME: u8 = b't';
const SEEN: u8 = b's';
const ALIAS: u8 = b'a';
const STAFF: u8 = b'x';
const LIMITS: u8 = b'y';
const ROOM_OF: u8 = b'u';
const FILE: u8 = b'f';
const PIECE: u8 = b'g';
const QUOTA: u8 = b'q';
const OWNER_LINK: u8 = b'o';
const INVITATION: u8 = b'k';
const INVITATION_OF: u8 = b'l';
const EDIT: u8 = b'e';
const TITLE: u8 = b'h';
const DEVICE: u8 = b'd';
const DEVICE_LIST: u8 = b'c';
const OF_DEVICES: u8 = b'b';
const SUBSCRIPTION: u8 = b'P';
const SPONSORS: u8 = b'S';
const DECISION: u8 = b'D';
const WITHDRAWAL: u8 = b'W';
const MAY_RETURN: u8 = b'A';
const LINKS_ENDED: u8 = b'L';
const INVITED: u8 = b'I';
const MOVED: u8 = b'M';
const ROOM_FORM: u8 = b'R';

/// The namespace of a name. Users and rooms have separate namespaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NameKind {
    Person,
    Room,
}

impl NameKind {
    const fn tag(self) -> u8 {
        match self {
            Self::Person => NAME,
            Self::Room => ROOM,
        }
    }

    pub(crate) fn key(self, name: &str) -> Vec<u8> {
        key(self.tag(), &[name.as_bytes()])
    }

    pub(crate) fn alias(self, composed: &str) -> Vec<u8> {
        key(ALIAS, &[&[self.tag()], composed.as_bytes()])
    }

    /// Returns the half-open key range of the names after `name`, or of all names for `None`.
    pub(crate) fn behind(self, name: Option<&str>) -> (Vec<u8>, Vec<u8>) {
        let from = name.map_or_else(Vec::new, |name| [name.as_bytes(), &[0]].concat());
        (key(self.tag(), &[&from]), vec![self.tag() + 1])
    }
}

fn key(tag: u8, parts: &[&[u8]]) -> Vec<u8> {
    let mut bytes = vec![tag];
    for part in parts {
        bytes.extend_from_slice(part);
    }
    bytes
}

/// Builds the key `tag length room rest`. Only existing rooms have keys, so the name is valid and
/// its length fits in a byte.
fn in_room(tag: u8, room: &str, rest: &[u8]) -> Vec<u8> {
    let length = u8::try_from(room.len()).unwrap_or(u8::MAX);
    key(tag, &[&[length], room.as_bytes(), rest])
}

/// Splits a key that [`in_room`] built into the room name and the remaining bytes.
fn split_in_room(tag: u8, key: &[u8]) -> Option<(String, &[u8])> {
    let (length, rest) = key.strip_prefix(&[tag])?.split_first()?;
    let (room, rest) = rest.split_at_checked(usize::from(*length))?;
    Some((String::from_utf8(room.to_vec()).ok()?, rest))
}

pub(crate) fn identity(of: &PublicKey) -> Vec<u8> {
    key(IDENTITY, &[&of.0])
}

pub(crate) fn name(name: &str) -> Vec<u8> {
    key(NAME, &[name.as_bytes()])
}

pub(crate) fn room(room: &str) -> Vec<u8> {
    key(ROOM, &[room.as_bytes()])
}

/// Returns the start of a scan over the rooms after `room`, or over all rooms for `None`.
pub(crate) fn after_room(room: Option<&str>) -> Vec<u8> {
    match room {
        Some(room) => key(ROOM, &[room.as_bytes(), &[0]]),
        None => key(ROOM, &[]),
    }
}

pub(crate) fn end_of_rooms() -> Vec<u8> {
    vec![ROOM + 1]
}

/// Extracts the room name from the key of a room record.
pub(crate) fn room_name(key: &[u8]) -> Option<String> {
    let (tag, name) = key.split_first()?;
    (*tag == ROOM).then(|| String::from_utf8(name.to_vec()).ok())?
}

pub(crate) fn message(room: &str, index: u64) -> Vec<u8> {
    in_room(MESSAGE, room, &index.to_be_bytes())
}

pub(crate) fn member(room: &str, of: &PublicKey) -> Vec<u8> {
    in_room(MEMBER, room, &of.0)
}

/// Returns the start of a scan over a room's members after `of`, or over all members for `None`.
pub(crate) fn after_member(room: &str, of: Option<&PublicKey>) -> Vec<u8> {
    match of {
        Some(of) => in_room(MEMBER, room, &[&of.0[..], &[0]].concat()),
        None => in_room(MEMBER, room, &[]),
    }
}

/// Returns the exclusive end of a scan over a room's members.
pub(crate) fn end_of_members(room: &str) -> Vec<u8> {
    in_room(MEMBER, room, &[u8::MAX; 33])
}

/// Extracts the member's public key from the key of a membership record.
pub(crate) fn member_key(room: &str, key: &[u8]) -> Option<PublicKey> {
    let bytes = key.get(2 + room.len()..)?;
    bytes.try_into().ok().map(PublicKey)
}

pub(crate) fn rules() -> Vec<u8> {
    vec![RULES]
}

pub(crate) fn time() -> Vec<u8> {
    vec![TIME]
}

pub(crate) fn seen(person: &PublicKey) -> Vec<u8> {
    key(SEEN, &[&person.0])
}

pub(crate) fn identities() -> Vec<u8> {
    vec![IDENTITY]
}

pub(crate) fn staff(room: &str) -> Vec<u8> {
    key(STAFF, &[room.as_bytes()])
}

pub(crate) fn limits(room: &str, person: &PublicKey) -> Vec<u8> {
    in_room(LIMITS, room, &person.0)
}

/// Returns the key prefix of all mute and ban records of a room.
pub(crate) fn all_limits(room: &str) -> Vec<u8> {
    in_room(LIMITS, room, &[])
}

pub(crate) fn room_of(person: &PublicKey, room: &str) -> Vec<u8> {
    key(ROOM_OF, &[&person.0, room.as_bytes()])
}

/// Returns the key prefix of the membership records of all rooms.
pub(crate) fn memberships() -> Vec<u8> {
    vec![MEMBER]
}

/// Extracts the room and the user from the key of a membership record.
pub(crate) fn membership(key: &[u8]) -> Option<(String, PublicKey)> {
    let (room, person) = split_in_room(MEMBER, key)?;
    Some((room, PublicKey(person.try_into().ok()?)))
}

/// Returns the key prefix of the entries of all rooms.
pub(crate) fn messages() -> Vec<u8> {
    vec![MESSAGE]
}

/// Extracts the room and the index from the key of an entry.
pub(crate) fn message_index(key: &[u8]) -> Option<(String, u64)> {
    let (room, index) = split_in_room(MESSAGE, key)?;
    Some((room, u64::from_be_bytes(index.try_into().ok()?)))
}

pub(crate) fn file(room: &str, author: &PublicKey, file: &Digest) -> Vec<u8> {
    in_room(FILE, room, &[author.0, file.0].concat())
}

pub(crate) fn piece(room: &str, author: &PublicKey, file: &Digest, number: u16) -> Vec<u8> {
    in_room(PIECE, room, &[&author.0[..], &file.0, &number.to_be_bytes()].concat())
}

/// The kinds of usage that have a daily quota.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum QuotaKind {
    BytesOfPerson = 0,
    BytesInRoom = 1,
    NewDirects = 2,
    Lists = 8,
    LastList = 9,
    EncryptionKeys = 10,
    Rotations = 16,
    KeyRequests = 17,
    SharedBytes = 18,
    ReservedBytes = 24,
    TextBytes = 32,
    ModerationBytes = 33,
    ProfileChanges = 34,
    OwnerLinks = 40,
}

pub(crate) fn quota(what: QuotaKind, owner: &[u8]) -> Vec<u8> {
    key(QUOTA, &[&[what as u8], owner])
}

pub(crate) fn device(of: &PublicKey) -> Vec<u8> {
    key(DEVICE, &[&of.0])
}

pub(crate) fn device_list(person: &PublicKey, number: u32) -> Vec<u8> {
    key(DEVICE_LIST, &[&person.0, &number.to_be_bytes()])
}

/// The kinds of auxiliary device records. Each record is indexed by one public key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum DeviceRecordKind {
    /// A user's current device list.
    Head = 0,
    /// A user's proposed device lists that are waiting for a second device's signature.
    Ballots = 1,
    /// The key of a user's pairing offer.
    OfferOf = 2,
    /// The pairing offer that has this key.
    Offer = 3,
    /// A device's newest signed `SetEncryptionKey` operation.
    EncryptionKey = 4,
    /// The device that created an invitation link. Older links lack this record, and count as
    /// created by the user's first key.
    LinkCreator = 5,
}

pub(crate) fn of_devices(what: DeviceRecordKind, owner: &PublicKey) -> Vec<u8> {
    key(OF_DEVICES, &[&[what as u8], &owner.0])
}

pub(crate) fn owner_link_of(member: &PublicKey) -> Vec<u8> {
    key(OWNER_LINK, &[&[0], &member.0])
}

pub(crate) fn owner_invitation(link: &PublicKey) -> Vec<u8> {
    key(OWNER_LINK, &[&[1], &link.0])
}

pub(crate) fn earlier_owner_of(member: &PublicKey) -> Vec<u8> {
    key(OWNER_LINK, &[&[2], &member.0])
}

pub(crate) fn may_return(room: &str, person: &PublicKey) -> Vec<u8> {
    in_room(MAY_RETURN, room, &person.0)
}

pub(crate) fn invited(room: &str, person: &PublicKey) -> Vec<u8> {
    in_room(INVITED, room, &person.0)
}

pub(crate) fn room_form(form: &str) -> Vec<u8> {
    key(ROOM_FORM, &[&Digest::of(form.as_bytes()).0])
}

pub(crate) fn moved(room: &str, person: &PublicKey) -> Vec<u8> {
    in_room(MOVED, room, &person.0)
}

pub(crate) fn public_links_ended() -> Vec<u8> {
    vec![LINKS_ENDED]
}

pub(crate) fn links_ended(person: &PublicKey) -> Vec<u8> {
    key(LINKS_ENDED, &[&person.0])
}

pub(crate) fn invitation(of: &PublicKey) -> Vec<u8> {
    key(INVITATION, &[&of.0])
}

/// Returns the key prefix of the invitation links of all rooms.
pub(crate) fn invitations() -> Vec<u8> {
    vec![INVITATION]
}

pub(crate) fn invitation_of(room: &str, invitation: &PublicKey) -> Vec<u8> {
    in_room(INVITATION_OF, room, &invitation.0)
}

/// Returns the key prefix of the index of a room's invitation links.
pub(crate) fn all_invitations(room: &str) -> Vec<u8> {
    in_room(INVITATION_OF, room, &[])
}

pub(crate) fn edit(room: &str, message: u64, edit: u64) -> Vec<u8> {
    in_room(EDIT, room, &[message.to_be_bytes(), edit.to_be_bytes()].concat())
}

/// Returns the key prefix of the index of a message's edits.
pub(crate) fn all_edits(room: &str, message: u64) -> Vec<u8> {
    in_room(EDIT, room, &message.to_be_bytes())
}

pub(crate) fn withdrawal(room: &str, author: &PublicKey, withdrawal: u64) -> Vec<u8> {
    in_room(WITHDRAWAL, room, &[&author.0[..], &withdrawal.to_be_bytes()].concat())
}

pub(crate) fn title(room: &str) -> Vec<u8> {
    key(TITLE, &[room.as_bytes()])
}

pub(crate) fn subscription(person: &PublicKey, device: &PublicKey) -> Vec<u8> {
    key(SUBSCRIPTION, &[&person.0, &device.0])
}

/// Returns the key prefix of the push subscriptions of a user's devices.
pub(crate) fn subscriptions_of(person: &PublicKey) -> Vec<u8> {
    key(SUBSCRIPTION, &[&person.0])
}

pub(crate) fn all_subscriptions() -> Vec<u8> {
    vec![SUBSCRIPTION]
}

pub(crate) fn end_of_subscriptions() -> Vec<u8> {
    vec![SUBSCRIPTION + 1]
}

/// Extracts the user and the device from the key of a push subscription.
pub(crate) fn subscriber(key: &[u8]) -> Option<(PublicKey, PublicKey)> {
    let (person, device) = key.strip_prefix(&[SUBSCRIPTION])?.split_first_chunk()?;
    Some((PublicKey(*person), PublicKey(device.try_into().ok()?)))
}

pub(crate) fn sponsors(person: &PublicKey) -> Vec<u8> {
    key(SPONSORS, &[&person.0])
}

pub(crate) fn decision_approval(statement: &Digest, replica: &PublicKey) -> Vec<u8> {
    key(DECISION, &[&statement.0, &replica.0])
}

pub(crate) fn unfinished_decision(statement: &Digest) -> Vec<u8> {
    key(DECISION, &[&statement.0])
}
