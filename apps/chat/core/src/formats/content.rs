//! The content of a room's entries. Replicas treat it as opaque bytes, so it can also be encrypted.
//!
//! Content is one byte for its kind, followed by its fields in the canonical encoding. The format
//! is forward compatible: clients ignore bytes after the fields that they know, and show an unknown
//! kind as needing a newer program.

use super::{BlobAttachment, Title, is_name};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::{WallTime, encode};
use outvote_sdk::{Digest, PublicKey};

/// The maximum size of an entry's content in bytes.
pub const MAX_CONTENT_BYTES: usize = 18 * 1024;
/// The maximum number of edits of one message.
pub const MAX_EDITS: usize = 200;
/// Content kinds from this number up are system notices, which only replicas may write.
pub const FIRST_NOTE: u8 = 128;
/// The maximum number of characters of text in a message preview.
const PREVIEW_CHARACTERS: usize = 200;

/// A change to a user's membership, role or restrictions in a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, serde::Serialize)]
#[borsh(use_discriminant = true)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum Change {
    /// The user joined the room.
    Joined = 0,
    /// The user left the room.
    Left = 1,
    /// The user was added by somebody else.
    Invited = 2,
    /// The user was removed from the room.
    Removed = 3,
    /// The user was muted until a given time, or unmuted.
    Muted = 4,
    /// The user was banned until a given time, or unbanned.
    Banned = 5,
    /// The user became an ordinary member.
    Member = 6,
    /// The user became a moderator.
    Moderator = 7,
    /// The user became an owner.
    Owner = 8,
}

/// The content of an entry in a room. The variant numbers are part of the wire format and are never
/// reused.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Content {
    /// A text message.
    Text {
        /// The message's text.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        text: String,
        /// The index of the message in this room to which this one replies.
        reply: Option<u64>,
        /// For an imported message, the time at which it was originally sent.
        original_time: Option<WallTime>,
    } = 0,
    /// An edit that replaces the text of one of the author's own messages.
    Edit {
        /// The index of the edited message.
        index: u64,
        /// The message's new text.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        text: String,
    } = 1,
    /// Adds or removes a reaction to a message.
    Reaction {
        /// The index of the message that is reacted to.
        index: u64,
        /// The reaction's symbol, usually an emoji.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        symbol: String,
        /// True to add the reaction, false to remove it.
        is_on: bool,
    } = 2,
    /// A file attachment. The file's bytes are stored separately from the room's entries.
    File(Attachment) = 3,
    /// A file of up to 100 MiB, whose bytes are stored in a blob outside the log.
    Blob(BlobAttachment) = 8,
    /// A system notice that the entry's author deleted a message.
    Hidden {
        /// The index of the deleted message.
        index: u64,
    } = 128,
    /// A system notice that the entry's author changed a user's membership, role or restrictions.
    Changed {
        /// The affected user's public key.
        person: PublicKey,
        /// The affected user's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        name: String,
        /// The kind of change.
        change: Change,
        /// When a mute or ban ends. It is 0 if the restriction was lifted, and for other changes.
        until: WallTime,
    } = 129,
    /// A system notice that the entry's author renamed the room.
    Renamed(Title) = 130,
}

/// The description of an attached file. Replicas do not validate it, so the receiving client must.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Attachment {
    /// The SHA-256 digest of the whole file. The digest and the message's author identify the file
    /// in a download.
    pub file: Digest,
    /// The file's size in bytes.
    pub size: u32,
    /// The file's name.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub name: String,
    /// The file's media type, such as `image/webp`.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub media: String,
    /// The width in pixels, or 0 if the file is not a picture.
    pub width: u16,
    /// The height in pixels.
    pub height: u16,
    /// The caption, which may be empty.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub text: String,
    /// The index of the message in this room to which this one replies.
    pub reply: Option<u64>,
    /// For an imported message, the time at which it was originally sent.
    pub original_time: Option<WallTime>,
}

/// A reference to a message that a user reports to the moderators. It is encoded as an optional
/// field after the fields of a text message, so older programs ignore it and show only the text.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, serde::Serialize)]
pub struct Reported {
    /// The room that contains the reported message.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub room: String,
    /// The index of the reported message.
    pub index: u64,
}

impl Reported {
    /// Encodes a text message that reports the referenced message.
    #[must_use]
    pub fn content(&self, text: impl Into<String>) -> Vec<u8> {
        [Content::text(text).encode(), encode(&Some(self))].concat()
    }

    /// Returns the message that `content` reports, or `None` if the content is not a report.
    #[must_use]
    pub fn read(mut content: &[u8]) -> Option<Self> {
        match Content::deserialize(&mut content) {
            Ok(Content::Text { .. }) => Option::deserialize(&mut content).ok().flatten(),
            _ => None,
        }
    }
}

/// The nickname of an imported message's original sender. It is an unverified claim by the user who
/// imported the message.
///
/// Like [`Reported`], it is an optional trailing field. In a text message it follows the `Reported`
/// field, and in a file message it follows the file's key.
///
/// Older programs ignore this field, and so show the message as the importing user's own.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, serde::Serialize)]
pub struct Nick(#[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")] pub String);

impl Nick {
    /// Encodes a text or file message with this nickname appended.
    #[must_use]
    pub fn behind(&self, content: &Content) -> Vec<u8> {
        if matches!(content, Content::Blob(_)) {
            return [content.encode(), encode(&Some(self))].concat();
        }
        [content.encode(), encode(&None::<Reported>), encode(&Some(self))].concat()
    }

    /// Returns the nickname in `content`, if there is one and it is a valid name.
    #[must_use]
    pub fn read(mut content: &[u8]) -> Option<Self> {
        match Content::deserialize(&mut content).ok()? {
            Content::Text { .. } => drop(Option::<Reported>::deserialize(&mut content).ok()?),
            Content::File(_) => drop(Option::<[u8; 32]>::deserialize(&mut content).ok()?),
            Content::Blob(_) => {}
            _ => return None,
        }
        Option::<Self>::deserialize(&mut content).ok()?.filter(|nick| is_name(&nick.0))
    }
}

/// Returns true if clients display this media type inline. These are the image formats that
/// browsers render and that cannot contain active content.
#[must_use]
pub fn is_shown_as_picture(media: &str) -> bool {
    ["image/webp", "image/jpeg", "image/png", "image/gif", "image/avif"].contains(&media)
}

impl Content {
    /// Returns the user who has left the room, if the content is a notice that somebody left, or
    /// was removed or banned.
    pub(crate) fn departure(content: &[u8]) -> Option<PublicKey> {
        match Self::read(content)? {
            Self::Changed { person, change: Change::Left | Change::Removed, .. } => Some(person),
            Self::Changed { person, change: Change::Banned, until, .. } if until.0 > 0 => Some(person),
            _ => None,
        }
    }

    /// Creates a plain text message.
    #[must_use]
    pub fn text(text: impl Into<String>) -> Self {
        Self::Text { text: text.into(), reply: None, original_time: None }
    }

    /// Returns the canonical encoding of the content.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Decodes an entry's content. Returns `None` if it is malformed or needs a newer program.
    #[must_use]
    pub fn read(mut bytes: &[u8]) -> Option<Self> {
        Self::deserialize(&mut bytes).ok()
    }

    /// Returns true if the content is a standalone message, rather than an edit, a reaction or a
    /// system notice. Unknown kinds count as messages.
    pub(crate) fn is_standalone(bytes: &[u8]) -> bool {
        bytes.first().is_some_and(|kind| *kind < FIRST_NOTE && !matches!(kind, 1 | 2))
    }

    /// Returns true if the content has the kind of [`Content::Blob`]. The rest is not validated.
    pub(crate) const fn is_blob(bytes: &[u8]) -> bool {
        matches!(bytes, [8, ..])
    }

    /// If the content is an edit, returns the index of the edited message. Replicas read no other
    /// part of an edit.
    pub(crate) fn edited_index(bytes: &[u8]) -> Option<u64> {
        bytes.strip_prefix(&[1])?.first_chunk().copied().map(u64::from_le_bytes)
    }

    /// Truncates the content's text for a preview in the room list. Any content other than a text
    /// or a file is reduced to its kind byte.
    pub(crate) fn preview(bytes: &[u8]) -> Vec<u8> {
        let cut = |text: &str| text.chars().take(PREVIEW_CHARACTERS).collect::<String>();
        match Self::read(bytes) {
            Some(Self::Text { text, reply, original_time }) => {
                encode(&Self::Text { text: cut(&text), reply, original_time })
            }
            Some(Self::File(file)) => encode(&Self::File(Attachment {
                name: cut(&file.name),
                media: cut(&file.media),
                text: cut(&file.text),
                ..file
            })),
            Some(Self::Blob(file)) => {
                let name = cut(&file.name);
                let media = cut(&file.media);
                let text = cut(&file.text);
                encode(&Self::Blob(BlobAttachment { name, media, text, ..file }))
            }
            _ => bytes.first().copied().into_iter().collect(),
        }
    }

    /// Renders the content as plain text, for clients that only understand text messages.
    #[must_use]
    pub fn as_text(bytes: &[u8]) -> String {
        match Self::read(bytes) {
            Some(Self::Text { text, .. }) => text,
            Some(Self::Edit { index, text }) => format!("(message {index} now reads) {text}"),
            Some(Self::Reaction { index, symbol, is_on: true }) => {
                format!("({symbol} for message {index})")
            }
            Some(Self::Reaction { index, symbol, .. }) => {
                format!("(no more {symbol} for message {index})")
            }
            Some(Self::File(Attachment { name, text, .. })) if text.is_empty() => {
                format!("(file {name})")
            }
            Some(Self::File(Attachment { name, text, .. })) => format!("(file {name}) {text}"),
            Some(Self::Blob(file)) if file.text.is_empty() => format!("({})", file.label()),
            Some(Self::Blob(file)) => format!("({}) {}", file.label(), file.text),
            Some(Self::Hidden { index }) => format!("(hid message {index})"),
            Some(Self::Changed { name, change, until, .. }) => {
                format!("({})", change.describe(&name, until))
            }
            Some(Self::Renamed(new)) if new.title.is_empty() => "(changed how the room is shown)".into(),
            Some(Self::Renamed(new)) => format!("(renamed the room to {})", new.title),
            None => "(this takes a newer version of this program)".into(),
        }
    }
}

impl Change {
    /// Describes the change in English, such as "Ben was invited".
    #[must_use]
    pub fn describe(self, name: &str, until: WallTime) -> String {
        let what = match self {
            Self::Joined => "joined",
            Self::Left => "left",
            Self::Invited => "was invited",
            Self::Removed => "was removed",
            Self::Muted if until.0 == 0 => "may write again",
            Self::Muted => "may not write for a time",
            Self::Banned if until.0 == 0 => "is banned no more",
            Self::Banned => "is banned for a time",
            Self::Member => "is a member",
            Self::Moderator => "is a moderator",
            Self::Owner => "is an owner",
        };
        format!("{name} {what}")
    }
}
