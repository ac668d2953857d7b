//! The reasons for rejecting an operation or query. All honest replicas give the same reason.
//!
//! The messages are hashed into results, so their text must never change. Clearer wording for
//! display belongs in `explain`.

mod blobs;
mod devices;
mod explain;
mod sealed;

pub use blobs::BlobRefusal;
pub use devices::DeviceRefusal;
pub use explain::explain_rejection;
pub use sealed::SealRefusal;

use super::{InvitationState, MAX_FILE_BYTES, MAX_NAME_BYTES, MAX_TEXT_BYTES, PollError, Role, quoted};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Answer, PublicKey};
use std::fmt;
use std::time::Duration;
use time::OffsetDateTime;

/// The reason why an operation or query was rejected. It has a stable error code, and a message
/// that says what failed and how to fix it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The room does not exist.
    #[error("there is no room {room}: create it first, or see the list of rooms", room = quoted(.0))]
    NoSuchRoom(String),
    /// A room with this name already exists.
    #[error("there is a room {room} already: join it, or take another name", room = quoted(.0))]
    RoomExists(String),
    /// An owner has moved the user to a new room, and the user has not chosen to stay in this one.
    #[error("an owner has replaced the room {room} by a new one, which may have fewer readers: write there instead", room = quoted(.0))]
    RoomReplaced(String),
    /// The name looks like that of another public room.
    #[error(
        "this name looks like that of another public room: join that one, or choose a name that differs more"
    )]
    RoomTooSimilar,
    /// Another user already has this name.
    #[error("the name {name} belongs to another key: take another name", name = quoted(.0))]
    NameTaken(String),
    /// The name looks like another user's name or display name, but is not exactly a user's name.
    #[error("this name looks like another user's name or display name: choose one that differs more")]
    NameTooSimilar,
    /// The key is already registered, under the given name.
    #[error("this key is registered as {name} already, for ever", name = quoted(.0))]
    AlreadyRegistered(String),
    /// The author's key has not registered a name.
    #[error("this key has no name yet: register one first")]
    NotRegistered,
    /// The chat requires an invitation, both for joining and for reading.
    #[error("this chat is for the invited: ask somebody in it for a link, and open that")]
    InvitationNeeded,
    /// No user has this key.
    #[error("nobody is registered with the key {key}", key = .0.to_hex())]
    NoSuchKey(PublicKey),
    /// No user has this name.
    #[error("nobody is registered as {name}", name = quoted(.0))]
    NoSuchName(String),
    /// The caller is not a member of this private room.
    #[error("the room {room} is for its members: ask its owner for an invitation", room = quoted(.0))]
    NotAMember(String),
    /// The caller is a guest, to whom this public room was not opened.
    #[error("public rooms are for the lobby's members: ask one of its moderators for an invitation")]
    LobbyMembersOnly,
    /// The targeted user is not a member of this room.
    #[error("the key {key} is no member of the room {room}", key = .1.to_hex(), room = quoted(.0))]
    NoSuchMember(String, PublicKey),
    /// Only the room's owner may perform this operation.
    #[error("only the owner of the room {room} may do that", room = quoted(.0))]
    NotTheOwner(String),
    /// The operation applies only to private rooms, and this room is public.
    #[error("the room {room} is public: everybody may join, nobody is invited or removed", room = quoted(.0))]
    RoomIsPublic(String),
    /// The text is too long. The value is its length in bytes.
    #[error("the text has {0} bytes and at most {MAX_TEXT_BYTES} are taken: send it in parts")]
    TextTooLong(usize),
    /// The message is empty.
    #[error("the text is empty: say something")]
    TextEmpty,
    /// The name is invalid; see [`crate::is_name`].
    #[error("{name} is no name: 1 to {MAX_NAME_BYTES} bytes of UTF-8, no control characters, not only white space", name = quoted(.0))]
    BadName(String),
    /// The operation requires at least the given role in this room.
    #[error("only {holder} of the room {room} may do that", holder = holder_of(*.1), room = quoted(.0))]
    NotAllowed(String, Role),
    /// The author is muted in this room until the given time.
    #[error("you may not write in the room {room} until {date}", room = quoted(.0), date = Date(*.1))]
    Muted(String, WallTime),
    /// The user is banned from this room until the given time.
    #[error("banned from the room {room} until {date}: ask one of its moderators", room = quoted(.0), date = Date(*.1))]
    Banned(String, WallTime),
    /// The operation would leave the room without an owner.
    #[error("the room {room} would have no owner: make somebody else one first", room = quoted(.0))]
    LastOwner(String),
    /// The room cannot be claimed, because one of its owners is still active.
    #[error("an owner of the room {room} was here within 30 days: ask them", room = quoted(.0))]
    OwnerIsActive(String),
    /// The operation is not allowed in a direct message room, whose two members are fixed.
    #[error("a direct room is for its two people: open a room for more")]
    RoomIsDirect,
    /// The room has no message with this index.
    #[error("the room {room} has no message {1}", room = quoted(.0))]
    NoSuchMessage(String, u64),
    /// The entry cannot be edited, because it is not one of the author's messages or was deleted.
    #[error("message {1} of the room {room} is deleted or not yours: write a new one", room = quoted(.0))]
    NotEditable(String, u64),
    /// The file does not exist or is not completely uploaded.
    #[error("there is no such file: it was deleted, or not stored yet")]
    NoSuchFile,
    /// The file is too large or empty. The value is its size in bytes.
    #[error("the file has {0} bytes, and 1 to {MAX_FILE_BYTES} are taken: make it smaller")]
    FileTooLong(u32),
    /// A daily quota is exhausted.
    #[error("that was enough for one day: try again tomorrow")]
    QuotaUsedUp,
    /// A limit was reached. The text names the items that are limited.
    #[error("there are too many {0}")]
    TooMany(&'static str),
    /// The invitation link is not valid, for the given reason.
    #[error("this invitation {state}: ask whoever sent it for a new one", state = .0.describe())]
    InvitationInvalid(InvitationState),
    /// The room does not exist, or the caller may not read it. The error does not reveal which.
    #[error("no room {room} is open to you: ask a member for an invitation, or see the list of rooms", room = quoted(.0))]
    NotShown(String),
    /// The query asks for one user's private data, but is not signed.
    #[error("your rooms are shown to you alone: sign the question")]
    SignatureMissing,
    /// The query's signature has expired. The value is the chat's current time.
    #[error("the question was signed too long ago: sign it again for the time {time}", time = microseconds(*.0))]
    QueryOutdated(WallTime),
    /// The replicas did not return matching responses in time, and a private query cannot fall back
    /// to consensus. The client should retry.
    #[error("the replicas were not equally far when they answered: ask again")]
    AskAgain,
    /// A rule about devices was violated.
    #[error(transparent)]
    Device(DeviceRefusal),
    /// A rule about encrypted rooms was violated.
    #[error(transparent)]
    Seal(SealRefusal),
    /// A rule about blobs was violated.
    #[error(transparent)]
    Blob(BlobRefusal),
    /// The poll's question, choices or deadline are invalid.
    #[error(transparent)]
    InvalidPoll(PollError),
    /// The entry has a poll's tag, but not a poll's content.
    #[error("the message is tagged as a poll, but is not a valid one: update your program")]
    NotAPoll,
    /// The room has no poll with this index.
    #[error("this message is not a poll, or it was deleted: look up the poll's number in the room")]
    NoSuchPoll,
    /// The vote came after the poll's deadline.
    #[error("the poll's deadline has passed, so this vote does not count")]
    PollClosed,
    /// The poll cannot be certified before its deadline.
    #[error("the poll is still open: wait for its deadline, without which a result is never final")]
    PollOpen,
    /// The entry has a vote's tag, but is not a valid vote.
    #[error("this is not a vote for one of the poll's choices: pick a choice that the poll lists")]
    BadVote,
    /// The vote is not encrypted with the same room key as its poll.
    #[error(
        "a vote must be encrypted with its poll's key: update your program, or open a new poll if this one is older than the room's encryption"
    )]
    VoteUnderOtherKey,
    /// The poll repeats the first poll of the demo's lobby.
    #[error("the lobby already has this poll: vote in it")]
    PollExists,
    /// The operation would delete a vote.
    #[error("a vote cannot be deleted: vote again, or retract your vote while the poll is open")]
    VoteIsFinal,
    /// The operation would edit a poll.
    #[error("a poll cannot be edited: delete it and open a new one")]
    PollIsFinal,
    /// The display name is invalid; see [`crate::is_display_name`].
    #[error("the display name is not valid: use 1 to 64 bytes, without control characters or an at sign")]
    BadDisplayName,
    /// The display name is another user's unique name.
    #[error("the display name is another user's unique name: choose another one, or add an initial")]
    DisplayNameTaken,
    /// The profile picture is too large, or has an unsupported format.
    #[error("the picture is not accepted: use a JPEG, PNG or WebP file of at most 32 KiB")]
    BadPicture,
    /// The bytes are not a valid operation or query.
    #[error("these bytes are no {0} of this chat: use a matching program")]
    BadOperation(&'static str),
    /// This replica cannot read one of its own records, so its state is corrupt. The other replicas
    /// outvote it, and it repairs its state automatically.
    #[error("this replica's state is damaged: ask another one while it repairs itself")]
    StateDamaged,
}

impl Refusal {
    /// Returns the stable, machine-readable error code.
    #[must_use]
    pub const fn code(&self) -> &'static str {
        match self {
            Self::NoSuchRoom(_) | Self::NotShown(_) => "no-such-room",
            Self::RoomExists(_) => "room-exists",
            Self::RoomReplaced(_) => "room-replaced",
            Self::NameTaken(_) | Self::DisplayNameTaken => "name-taken",
            Self::NameTooSimilar | Self::RoomTooSimilar => "name-too-similar",
            Self::AlreadyRegistered(_) => "already-registered",
            Self::NotRegistered | Self::NoSuchKey(_) | Self::NoSuchName(_) => "not-registered",
            Self::NotAMember(_) | Self::NoSuchMember(..) | Self::LobbyMembersOnly => "not-a-member",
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
            Self::BadName(_) | Self::BadDisplayName => "bad-name",
            Self::InvalidPoll(_) | Self::NotAPoll => "bad-poll",
            Self::NoSuchPoll => "no-such-poll",
            Self::PollClosed => "poll-closed",
            Self::PollOpen => "poll-open",
            Self::BadVote | Self::VoteUnderOtherKey => "bad-vote",
            Self::PollExists => "poll-exists",
            Self::VoteIsFinal | Self::PollIsFinal => "poll-is-final",
            Self::BadPicture => "bad-picture",
            Self::RoomIsPublic(_) | Self::BadOperation(_) => "bad-operation",
            Self::StateDamaged => "state-damaged",
        }
    }
}

/// Names the users who have at least this role.
const fn holder_of(role: Role) -> &'static str {
    match role {
        Role::Owner => "an owner",
        Role::Moderator | Role::Member => "a moderator or an owner",
    }
}

const fn microseconds(time: WallTime) -> u64 {
    time.0
}

/// Formats a time as a UTC date. The text is hashed into the results, so it must never change.
struct Date(WallTime);

impl fmt::Display for Date {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // `time` ends with the year 9999, but the calendar repeats every 400 years.
        const CYCLE_US: u64 = 146_097 * 86_400 * 1_000_000;
        let time = OffsetDateTime::UNIX_EPOCH + Duration::from_micros(self.0.0 % CYCLE_US);
        let year = u64::from(time.year().unsigned_abs()) + 400 * (self.0.0 / CYCLE_US);
        let month = u8::from(time.month());
        write!(f, "{year}-{month:02}-{:02} {:02}:{:02} UTC", time.day(), time.hour(), time.minute())
    }
}

impl From<&Refusal> for Answer {
    fn from(refusal: &Refusal) -> Self {
        Self::refused(refusal.code(), &refusal.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::{Date, WallTime};

    /// The expected texts are those of the earlier releases.
    #[test]
    fn the_date_in_a_refusal_never_changes() {
        for (time_us, text) in [
            (0, "1970-01-01 00:00 UTC"),
            (951_868_799_999_999, "2000-02-29 23:59 UTC"),
            (4_107_542_399_999_999, "2100-02-28 23:59 UTC"),
            (4_107_542_400_000_000, "2100-03-01 00:00 UTC"),
            (12_622_780_799_999_999, "2369-12-31 23:59 UTC"),
            (12_622_780_800_000_000, "2370-01-01 00:00 UTC"),
            (253_402_300_799_999_999, "9999-12-31 23:59 UTC"),
            (253_402_300_800_000_000, "10000-01-01 00:00 UTC"),
            (9_223_372_036_854_775_808, "294247-01-10 04:00 UTC"),
            (u64::MAX, "586524-01-19 08:01 UTC"),
        ] {
            assert_eq!(Date(WallTime(time_us)).to_string(), text);
        }
    }
}
