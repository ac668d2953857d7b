//! Content that exists only in encrypted form: a room's title, the notes that synchronise a user's
//! devices, and the proof in a report.
//!
//! Renaming a room first rotates its key, so that clients find the title without reading the
//! messages.

use super::message::MessageSecret;
use crate::formats::{Content, MAX_SIGN_BYTES, Reported, Title, is_name};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::encode;

pub(crate) const TITLE_KIND: u8 = 6;
pub(crate) const NOTEBOOK_KIND: u8 = 7;
/// Clients look for the room's title among this many entries after a rotation.
pub const TITLE_WITHIN: u32 = 20;

/// The entry that sets an encrypted room's title. The author of each rotation posts it again, so
/// that new members can read it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct TitleEntry {
    /// The title's version, which increases with each renaming. The highest version applies, and
    /// the latest entry breaks a tie.
    pub number: u32,
    /// The room's title, symbol and colour.
    pub title: Title,
}

impl TitleEntry {
    /// Encodes the title as an entry's content.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(&(TITLE_KIND, self))
    }

    /// Encodes the title with an extra byte that marks it as a renaming, for which the web app
    /// shows a notice.
    #[must_use]
    pub fn renaming(&self) -> Vec<u8> {
        encode(&(TITLE_KIND, self, true))
    }

    /// Decodes a title entry. Returns `None` for other content, and for a title that exceeds the
    /// limits that replicas enforce in unencrypted rooms.
    #[must_use]
    pub fn read(content: &[u8]) -> Option<Self> {
        let line = Self::deserialize(&mut content.strip_prefix(&[TITLE_KIND])?).ok()?;
        let Title { title, sign, hue } = &line.title;
        let is_fit = (title.is_empty() || is_name(title))
            && sign.len() <= MAX_SIGN_BYTES
            && hue.is_none_or(|hue| hue < 360);
        is_fit.then_some(line)
    }
}

/// An update that a user's devices exchange through the notebook, which is the user's direct
/// message room with themselves.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Note {
    /// The read position in a room. The furthest position wins.
    Read {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The index of the first unread entry.
        next: u64,
    } = 0,
    /// The notification preference for a room. The latest one wins.
    Preference {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// Which messages cause a notification: 0 for the default, 1 for all, 2 for mentions only,
        /// 3 for none.
        level: u8,
    } = 1,
    /// An unsent draft of a message. The latest one wins.
    Draft {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The draft's text. It is empty once the draft has been sent or discarded.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        text: String,
        /// The index of the message to which the draft replies.
        reply: Option<u64>,
    } = 2,
}

impl Note {
    /// Encodes these notes as the content of one notebook entry.
    #[must_use]
    pub fn line(notes: &[Self]) -> Vec<u8> {
        encode(&(NOTEBOOK_KIND, notes))
    }

    /// Decodes the notes in a notebook entry, stopping at the first one that needs a newer program.
    #[must_use]
    pub fn read(content: &[u8]) -> Vec<Self> {
        let counted = content.strip_prefix(&[NOTEBOOK_KIND]).and_then(<[u8]>::split_first_chunk);
        let Some((count, mut rest)) = counted else { return Vec::new() };
        (0..u32::from_le_bytes(*count)).map_while(|_| Self::deserialize(&mut rest).ok()).collect()
    }
}

impl MessageSecret {
    /// Encodes a report of an encrypted message, including this secret so that the recipient can
    /// decrypt and verify that message. The secret follows the optional nickname field, which is
    /// absent in a report.
    #[must_use]
    pub fn report(&self, about: &Reported, text: impl Into<String>) -> Vec<u8> {
        [about.content(text), encode(&(None::<String>, Some(self)))].concat()
    }

    /// Extracts the reported message's secret from a report, if it has one.
    #[must_use]
    pub fn in_report(mut content: &[u8]) -> Option<Self> {
        let Ok(Content::Text { .. }) = Content::deserialize(&mut content) else { return None };
        <(Option<Reported>, Option<String>, Option<Self>)>::deserialize(&mut content).ok()?.2
    }
}
