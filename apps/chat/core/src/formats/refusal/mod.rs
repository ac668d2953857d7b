//! The reasons for rejecting an operation or query. All honest replicas give the same reason.
//!
//! The messages are hashed into results, so their text must never change. Clearer wording for
//! display belongs in `rejection_text`.

mod blobs;
mod devices;
mod explain;
mod sealed;
mod users;

pub use blobs::BlobRefusal;
pub use devices::DeviceRefusal;
pub use explain::explain_rejection;
pub use sealed::SealRefusal;
pub(crate) use users::Rejection;

use super::{InvitationState, MAX_FILE_BYTES, MAX_NAME_BYTES, MAX_TEXT_BYTES, Role, quoted};
use outvote_types::{Answer, PublicKey, WallTime};
use std::fmt;

/// The reason why an operation or query was rejected. It has a stable error code, and a message
/// that says what failed and how to fix it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The room does not exist.
    NoSuchRoom(String),
    /// A room with this name already exists.
    RoomExists(String),
    /// Another user already has this name.
    NameTaken(String),
    /// The key is already registered, under the given name.
    AlreadyRegistered(String),
    /// The author's key has not registered a name.
    NotRegistered,
    /// The chat requires an invitation, both for joining and for reading.
    InvitationNeeded,
    /// No user has this key.
    NoSuchKey(PublicKey),
    /// No user has this name.
    NoSuchName(String),
    /// The caller is not a member of this private room.
    NotAMember(String),
    /// The targeted user is not a member of this room.
    NoSuchMember(String, PublicKey),
    /// Only the room's owner may perform this operation.
    NotTheOwner(String),
    /// The operation applies only to private rooms, and this room is public.
    RoomIsPublic(String),
    /// The text is too long. The value is its length in bytes.
    TextTooLong(usize),
    /// The message is empty.
    TextEmpty,
    /// The name is invalid; see [`crate::is_name`].
    BadName(String),
    /// The operation requires at least the given role in this room.
    NotAllowed(String, Role),
    /// The author is muted in this room until the given time.
    Muted(String, WallTime),
    /// The user is banned from this room until the given time.
    Banned(String, WallTime),
    /// The operation would leave the room without an owner.
    LastOwner(String),
    /// The room cannot be claimed, because one of its owners is still active.
    OwnerIsActive(String),
    /// The operation is not allowed in a direct message room, whose two members are fixed.
    RoomIsDirect,
    /// The room has no message with this index.
    NoSuchMessage(String, u64),
    /// The entry cannot be edited, because it is not one of the author's messages or was deleted.
    NotEditable(String, u64),
    /// The file does not exist or is not completely uploaded.
    NoSuchFile,
    /// The file is too large or empty. The value is its size in bytes.
    FileTooLong(u32),
    /// A daily quota is exhausted.
    QuotaUsedUp,
    /// A limit was reached. The text names the items that are limited.
    TooMany(&'static str),
    /// The invitation link is not valid, for the given reason.
    InvitationInvalid(InvitationState),
    /// The room does not exist, or the caller may not read it. The error does not reveal which.
    NotShown(String),
    /// The query asks for one user's private data, but is not signed.
    SignatureMissing,
    /// The query's signature has expired. The value is the chat's current time.
    QueryOutdated(WallTime),
    /// The replicas did not return matching responses in time, and a private query cannot fall back
    /// to consensus. The client should retry.
    AskAgain,
    /// A rule about devices was violated.
    Device(DeviceRefusal),
    /// A rule about encrypted rooms was violated.
    Seal(SealRefusal),
    /// A rule about blobs was violated.
    Blob(BlobRefusal),
    /// The bytes are not a valid operation or query.
    BadOperation(&'static str),
    /// This replica cannot read one of its own records, so its state is corrupt. The other replicas
    /// outvote it, and it repairs its state automatically.
    StateDamaged,
}

impl Refusal {
    /// Returns the stable, machine-readable error code.
    #[must_use]
    pub const fn code(&self) -> &'static str {
        match self {
            Self::NoSuchRoom(_) | Self::NotShown(_) => "no-such-room",
            Self::RoomExists(_) => "room-exists",
            Self::NameTaken(_) => "name-taken",
            Self::AlreadyRegistered(_) => "already-registered",
            Self::NotRegistered | Self::NoSuchKey(_) | Self::NoSuchName(_) => "not-registered",
            Self::NotAMember(_) | Self::NoSuchMember(..) => "not-a-member",
            Self::NotTheOwner(_) => "not-the-owner",
            Self::NotAllowed(..) => "not-allowed",
            Self::Muted(..) => "muted",
            Self::Banned(..) => "banned",
            Self::LastOwner(_) => "last-owner",
            Self::OwnerIsActive(_) => "not-gone",
            Self::RoomIsDirect => "room-is-sealed",
            Self::NoSuchMessage(..) | Self::NotEditable(..) => "no-such-message",
            Self::NoSuchFile => "no-such-file",
            Self::FileTooLong(_) | Self::QuotaUsedUp | Self::TooMany(_) => "too-many",
            Self::InvitationInvalid(_) => "revoked",
            Self::InvitationNeeded => "invitation-needed",
            Self::SignatureMissing => "signature-missing",
            Self::Device(refusal) => refusal.code(),
            Self::Seal(refusal) => refusal.code(),
            Self::Blob(refusal) => refusal.code(),
            Self::AskAgain => "ask-again",
            Self::QueryOutdated(_) => "question-outdated",
            Self::TextTooLong(_) => "text-too-long",
            Self::TextEmpty => "text-empty",
            Self::BadName(_) => "bad-name",
            Self::RoomIsPublic(_) | Self::BadOperation(_) => "bad-operation",
            Self::StateDamaged => "state-damaged",
        }
    }
}

impl Refusal {
    /// Formats the error messages that were added after rules version 1.
    fn fmt_newer(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotAllowed(room, Role::Owner) => {
                write!(f, "only an owner of the room {} may do that", quoted(room))
            }
            Self::NotAllowed(room, _) => {
                write!(f, "only a moderator or an owner of the room {} may do that", quoted(room))
            }
            Self::Muted(room, until) => {
                write!(f, "you may not write in the room {} until {}", quoted(room), Date(*until))
            }
            Self::Banned(room, until) => {
                write!(
                    f,
                    "banned from the room {} until {}: ask one of its moderators",
                    quoted(room),
                    Date(*until)
                )
            }
            Self::LastOwner(room) => {
                write!(f, "the room {} would have no owner: make somebody else one first", quoted(room))
            }
            Self::OwnerIsActive(room) => {
                write!(f, "an owner of the room {} was here within 30 days: ask them", quoted(room))
            }
            Self::RoomIsDirect => f.write_str("a direct room is for its two people: open a room for more"),
            Self::NoSuchMessage(room, index) => {
                write!(f, "the room {} has no message {index}", quoted(room))
            }
            Self::NotEditable(room, index) => {
                write!(
                    f,
                    "message {index} of the room {} is deleted or not yours: write a new one",
                    quoted(room)
                )
            }
            Self::NoSuchFile => f.write_str("there is no such file: it was deleted, or not stored yet"),
            Self::FileTooLong(bytes) => {
                write!(f, "the file has {bytes} bytes, and 1 to {MAX_FILE_BYTES} are taken: make it smaller")
            }
            Self::QuotaUsedUp => f.write_str("that was enough for one day: try again tomorrow"),
            Self::TooMany(what) => write!(f, "there are too many {what}"),
            Self::InvitationInvalid(state) => {
                write!(f, "this invitation {}: ask whoever sent it for a new one", state.describe())
            }
            Self::InvitationNeeded => {
                f.write_str("this chat is for the invited: ask somebody in it for a link, and open that")
            }
            Self::NotShown(room) => write!(
                f,
                "no room {} is open to you: ask a member for an invitation, or see the list of rooms",
                quoted(room)
            ),
            Self::SignatureMissing => f.write_str("your rooms are shown to you alone: sign the question"),
            Self::Device(refusal) => write!(f, "{refusal}"),
            Self::Seal(refusal) => write!(f, "{refusal}"),
            Self::Blob(refusal) => write!(f, "{refusal}"),
            Self::AskAgain => f.write_str("the replicas were not equally far when they answered: ask again"),
            Self::QueryOutdated(time) => {
                write!(f, "the question was signed too long ago: sign it again for the time {}", time.0)
            }
            older => f.write_str(older.code()),
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoSuchRoom(room) => {
                write!(f, "there is no room {}: create it first, or see the list of rooms", quoted(room))
            }
            Self::RoomExists(room) => {
                write!(f, "there is a room {} already: join it, or take another name", quoted(room))
            }
            Self::NameTaken(name) => {
                write!(f, "the name {} belongs to another key: take another name", quoted(name))
            }
            Self::AlreadyRegistered(name) => {
                write!(f, "this key is registered as {} already, for ever", quoted(name))
            }
            Self::NotRegistered => f.write_str("this key has no name yet: register one first"),
            Self::NoSuchKey(key) => write!(f, "nobody is registered with the key {}", key.to_hex()),
            Self::NoSuchName(name) => write!(f, "nobody is registered as {}", quoted(name)),
            Self::NotAMember(room) => {
                write!(f, "the room {} is for its members: ask its owner for an invitation", quoted(room))
            }
            Self::NoSuchMember(room, key) => {
                write!(f, "the key {} is no member of the room {}", key.to_hex(), quoted(room))
            }
            Self::NotTheOwner(room) => {
                write!(f, "only the owner of the room {} may do that", quoted(room))
            }
            Self::RoomIsPublic(room) => {
                write!(
                    f,
                    "the room {} is public: everybody may join, nobody is invited or removed",
                    quoted(room)
                )
            }
            Self::TextTooLong(bytes) => {
                write!(
                    f,
                    "the text has {bytes} bytes and at most {MAX_TEXT_BYTES} are taken: send it in parts"
                )
            }
            Self::TextEmpty => f.write_str("the text is empty: say something"),
            Self::BadName(name) => write!(
                f,
                "{} is no name: 1 to {MAX_NAME_BYTES} bytes of UTF-8, no control characters, not only white space",
                quoted(name)
            ),
            Self::BadOperation(what) => {
                write!(f, "these bytes are no {what} of this chat: use a matching program")
            }
            Self::StateDamaged => {
                f.write_str("this replica's state is damaged: ask another one while it repairs itself")
            }
            newer => newer.fmt_newer(f),
        }
    }
}

/// Formats a time as a UTC date. It uses no library, because all replicas must produce identical
/// text.
struct Date(WallTime);

impl fmt::Display for Date {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let minutes = self.0.0 / 60_000_000;
        let (days, of_day) = (minutes / 1440, minutes % 1440);
        // Howard Hinnant's `civil_from_days` algorithm, in which the year starts in March.
        let days = days + 719_468;
        let (era, of_era) = (days / 146_097, days % 146_097);
        let year = (of_era - of_era / 1_460 + of_era / 36_524 - of_era / 146_096) / 365;
        let of_year = of_era - (365 * year + year / 4 - year / 100);
        let month = (5 * of_year + 2) / 153;
        let of_month = of_year - (153 * month + 2) / 5 + 1;
        let (year, month) = if month < 10 { (year, month + 3) } else { (year + 1, month - 9) };
        let year = era * 400 + year;
        write!(f, "{year}-{month:02}-{of_month:02} {:02}:{:02} UTC", of_day / 60, of_day % 60)
    }
}

impl From<&Refusal> for Answer {
    fn from(refusal: &Refusal) -> Self {
        Self::refused(refusal.code(), &refusal.to_string())
    }
}
