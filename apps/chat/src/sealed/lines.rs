//! What is only ever said under seal: a room's title, one's own notes, and the proof in a report.

use super::message::Secret;
use crate::content::{Content, Reported};
use crate::names::is_name;
use crate::title::{MAX_SIGN_BYTES, Title};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::encode;

pub(super) const TITLE_KIND: u8 = 6;
pub(super) const NOTEBOOK_KIND: u8 = 7;
/// A title line stands among so many entries behind a rotation.
pub const TITLE_WITHIN: u32 = 20;

/// How a sealed room is shown. Whoever rotates says it again, for those who came.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct TitleLine {
    /// Rises with each renaming. The greatest counts, and of equal ones the last.
    pub number: u32,
    /// What it says.
    pub title: Title,
}

impl TitleLine {
    /// The content.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(&(TITLE_KIND, self))
    }

    /// The content with one more byte, which says that the title is new: the page shows that.
    #[must_use]
    pub fn renaming(&self) -> Vec<u8> {
        encode(&(TITLE_KIND, self, true))
    }

    /// The title that a content is, if replicas would take it for an open room.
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

/// What one's devices tell each other in the notebook, the direct room with oneself.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Note {
    /// How far a room was read. The furthest counts.
    Read {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// The index behind the last entry that was seen.
        next: u64,
    } = 0,
    /// Of which messages one wants to be told. The last counts.
    Wish {
        /// In which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// 0: as usual, 1: of all, 2: of mentions, 3: of none.
        level: u8,
    } = 1,
    /// What was begun and not sent. The last counts.
    Draft {
        /// In which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Empty once it is sent or given up.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        text: String,
        /// The message that it answers.
        reply: Option<u64>,
    } = 2,
}

impl Note {
    /// The content with these notes.
    #[must_use]
    pub fn line(notes: &[Self]) -> Vec<u8> {
        encode(&(NOTEBOOK_KIND, notes))
    }

    /// The notes in a content, up to the first that takes a newer program.
    #[must_use]
    pub fn read(content: &[u8]) -> Vec<Self> {
        let counted = content.strip_prefix(&[NOTEBOOK_KIND]).and_then(<[u8]>::split_first_chunk);
        let Some((count, mut rest)) = counted else { return Vec::new() };
        (0..u32::from_le_bytes(*count)).map_while(|_| Self::deserialize(&mut rest).ok()).collect()
    }
}

impl Secret {
    /// A text that reports the line whose secret this is. It stands behind the nick of an imported
    /// text, which a report has none of.
    #[must_use]
    pub fn report(&self, about: &Reported, text: impl Into<String>) -> Vec<u8> {
        [about.content(text), encode(&(None::<String>, Some(self)))].concat()
    }

    /// The secret in a report, if it has one.
    #[must_use]
    pub fn in_report(mut content: &[u8]) -> Option<Self> {
        let Ok(Content::Text { .. }) = Content::deserialize(&mut content) else { return None };
        <(Option<Reported>, Option<String>, Option<Self>)>::deserialize(&mut content).ok()?.2
    }
}
