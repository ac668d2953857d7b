//! What people say: bytes that replicas order and do not read, so that they can be sealed later.
//!
//! A kind, then its fields in the canonical encoding. Readers ignore bytes behind the fields that
//! they know, and say of a kind that they do not know that it needs a newer program: so new kinds
//! and fields do no harm.

use crate::names::is_name;
use crate::title::Title;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{Digest, PublicKey, WallTime, encode};

/// Bytes of one content at most.
pub const MAX_CONTENT_BYTES: usize = 18 * 1024;
/// Edits of one message at most.
pub const MAX_EDITS: usize = 200;
/// The first kind that replicas write themselves. People may not post one.
pub const FIRST_NOTE: u8 = 128;
/// Characters of a text that a preview has at most.
const PREVIEW_CHARACTERS: usize = 200;

/// What changed for somebody in a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, serde::Serialize)]
#[borsh(use_discriminant = true)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum Change {
    /// Came in.
    Joined = 0,
    /// Went.
    Left = 1,
    /// Was let in.
    Invited = 2,
    /// Was put out.
    Removed = 3,
    /// May not write until a time, or may again.
    Muted = 4,
    /// May not be there until a time, or may again.
    Banned = 5,
    /// Is a member and nothing more.
    Member = 6,
    /// Is a moderator.
    Moderator = 7,
    /// Is an owner.
    Owner = 8,
}

/// What an entry of a room says. The numbers are the format: they are never reused.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Content {
    /// A message.
    Text {
        /// What was said.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        text: String,
        /// The message of this room that it answers.
        reply: Option<u64>,
        /// When it was said elsewhere, if it was brought in.
        said: Option<WallTime>,
    } = 0,
    /// Another text for an own message.
    Edit {
        /// Which message.
        index: u64,
        /// Its text from now on.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        text: String,
    } = 1,
    /// A sign under a message, or none any more.
    Reaction {
        /// Which message.
        index: u64,
        /// Which sign.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        symbol: String,
        /// Whether it stands.
        is_on: bool,
    } = 2,
    /// A file whose pieces are stored beside the room.
    File(Attachment) = 3,
    /// A replica's note: the entry's author hid a message.
    Hidden {
        /// Which.
        index: u64,
    } = 128,
    /// A replica's note: the entry's author changed what somebody may do here.
    Changed {
        /// Whose key.
        person: PublicKey,
        /// Whose name.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        name: String,
        /// What.
        change: Change,
        /// Until when, where that is said; 0 where it was lifted.
        until: WallTime,
    } = 129,
    /// A replica's note: the entry's author renamed the room.
    Renamed(Title) = 130,
}

/// A file as its message describes it. Only the reader checks that this is true.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Attachment {
    /// SHA-256 of the whole file: with the message's author, what its pieces are asked by.
    pub file: Digest,
    /// Its bytes.
    pub size: u32,
    /// Its name.
    #[borsh(deserialize_with = "outvote_types::bounded::text")]
    pub name: String,
    /// Its media type, such as `image/webp`.
    #[borsh(deserialize_with = "outvote_types::bounded::text")]
    pub media: String,
    /// Pixels across; 0 for what is no picture.
    pub width: u16,
    /// Pixels down.
    pub height: u16,
    /// What was said with it, maybe nothing.
    #[borsh(deserialize_with = "outvote_types::bounded::text")]
    pub text: String,
    /// The message of this room that it answers.
    pub reply: Option<u64>,
    /// When it was said elsewhere, if it was brought in.
    pub said: Option<WallTime>,
}

/// The message that a report is about. It stands behind the fields of a text, as a field that may
/// be missing: a program that does not know it passes over it, and shows the text.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, serde::Serialize)]
pub struct Reported {
    /// In which room.
    #[borsh(deserialize_with = "outvote_types::bounded::text")]
    pub room: String,
    /// Which message.
    pub index: u64,
}

impl Reported {
    /// A text that reports this message.
    #[must_use]
    pub fn content(&self, text: impl Into<String>) -> Vec<u8> {
        [Content::text(text).encode(), encode(&Some(self))].concat()
    }

    /// The message that this content reports, if it does.
    #[must_use]
    pub fn read(mut content: &[u8]) -> Option<Self> {
        match Content::deserialize(&mut content) {
            Ok(Content::Text { .. }) => Option::deserialize(&mut content).ok().flatten(),
            _ => None,
        }
    }
}

/// Who said an imported line where it came from: the word of its author, who brought it in.
///
/// Like [`Reported`] it is a field that may be missing: of a text the one behind that, of a file
/// the one behind its key.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, serde::Serialize)]
pub struct Nick(#[borsh(deserialize_with = "outvote_types::bounded::text")] pub String);

impl Nick {
    /// A text or a file as this nick said it.
    #[must_use]
    pub fn behind(&self, content: &Content) -> Vec<u8> {
        [content.encode(), encode(&None::<Reported>), encode(&Some(self))].concat()
    }

    /// The nick of this content, if it has one that is a name.
    #[must_use]
    pub fn read(mut content: &[u8]) -> Option<Self> {
        match Content::deserialize(&mut content).ok()? {
            Content::Text { .. } => drop(Option::<Reported>::deserialize(&mut content).ok()?),
            Content::File(_) => drop(Option::<[u8; 32]>::deserialize(&mut content).ok()?),
            _ => return None,
        }
        Option::<Self>::deserialize(&mut content).ok()?.filter(|nick| is_name(&nick.0))
    }
}

/// Whether clients draw a file of this media type: what browsers draw and nothing else can hide in.
#[must_use]
pub fn is_shown_as_picture(media: &str) -> bool {
    ["image/webp", "image/jpeg", "image/png", "image/gif", "image/avif"].contains(&media)
}

impl Content {
    /// A plain message.
    #[must_use]
    pub fn text(text: impl Into<String>) -> Self {
        Self::Text { text: text.into(), reply: None, said: None }
    }

    /// The bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Reads what somebody posted; `None` if it takes a newer program, or is damaged.
    #[must_use]
    pub fn read(mut bytes: &[u8]) -> Option<Self> {
        Self::deserialize(&mut bytes).ok()
    }

    /// Whether these bytes say something of their own, rather than about another entry. What is not
    /// known may well do.
    pub(crate) fn is_said(bytes: &[u8]) -> bool {
        bytes.first().is_some_and(|kind| *kind < FIRST_NOTE && !matches!(kind, 1 | 2))
    }

    /// The message that these bytes edit, if they are an edit. This is all that replicas read of
    /// one.
    pub(crate) fn edited_index(bytes: &[u8]) -> Option<u64> {
        bytes.strip_prefix(&[1])?.first_chunk().copied().map(u64::from_le_bytes)
    }

    /// The same content with no more text than a list shows. What is not known is its kind alone.
    pub(crate) fn preview(bytes: &[u8]) -> Vec<u8> {
        let cut = |text: &str| text.chars().take(PREVIEW_CHARACTERS).collect::<String>();
        match Self::read(bytes) {
            Some(Self::Text { text, reply, said }) => encode(&Self::Text { text: cut(&text), reply, said }),
            Some(Self::File(file)) => encode(&Self::File(Attachment {
                name: cut(&file.name),
                media: cut(&file.media),
                text: cut(&file.text),
                ..file
            })),
            _ => bytes.first().copied().into_iter().collect(),
        }
    }

    /// The content as one text, for programs that know nothing but texts.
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
            Some(Self::Hidden { index }) => format!("(hid message {index})"),
            Some(Self::Changed { name, change, until, .. }) => {
                format!("({})", change.in_words(&name, until))
            }
            Some(Self::Renamed(new)) if new.title.is_empty() => "(changed how the room is shown)".into(),
            Some(Self::Renamed(new)) => format!("(renamed the room to {})", new.title),
            None => "(this takes a newer version of this program)".into(),
        }
    }
}

impl Change {
    /// What happened to somebody of this name.
    #[must_use]
    pub fn in_words(self, name: &str, until: WallTime) -> String {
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
