//! U16: the fields with which a text names the unconfirmed messages that its author saw.

use crate::formats::{Content, Reported};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::{BoundedVec, WallTime, encode};
use outvote_sdk::{Digest, PublicKey};

/// The number of messages that a new stamp names. One would not be enough, because it may be
/// deleted, or may have crossed with another.
const NAMED: usize = 4;
/// A stamp with more names counts as absent.
const NAMED_MAX: usize = 8;

/// The trailing fields of a text before its stamp: a report's subject, a nickname and a secret.
type EarlierFields = (Option<Reported>, Option<String>, Option<[u8; 32]>);
/// The salt, the named messages and the quoted one.
type Names = ([u8; 16], BoundedVec<MessageId, NAMED_MAX>, Option<MessageId>);

/// Identifies a text before and after it is confirmed, whichever room key encrypts it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub struct MessageId([u8; 16]);

impl MessageId {
    /// Returns the ID of a user's message with this plain content.
    #[must_use]
    pub fn of(author: &PublicKey, content: &[u8]) -> Self {
        let digest = Digest::of(&[b"outvote message id", &author.0[..], content].concat());
        Self(std::array::from_fn(|at| digest.0[at]))
    }
}

/// When a text was written, and which unconfirmed messages it follows. These are optional trailing
/// fields, which older programs ignore.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Stamp {
    /// When the author claims to have written the text.
    pub written: WallTime,
    /// The messages below which the text is shown.
    pub after: Vec<MessageId>,
    /// The message to which the text replies, if that had no index yet.
    pub quoted: Option<MessageId>,
    salt: [u8; 16],
}

impl Stamp {
    /// Creates the stamp of a text below the `waiting` messages, which are in the order of their
    /// display. The salt must be random, or the text could be guessed from its ID.
    #[must_use]
    pub fn new(written: WallTime, salt: [u8; 16], waiting: &[MessageId]) -> Self {
        let after = waiting[waiting.len().saturating_sub(NAMED)..].to_vec();
        Self { written, after, quoted: None, salt }
    }

    /// Encodes a text with this stamp. Any other content is encoded without it.
    #[must_use]
    pub fn behind(&self, content: &Content) -> Vec<u8> {
        if !matches!(content, Content::Text { .. }) {
            return content.encode();
        }
        let names: Names = (self.salt, BoundedVec::truncated(self.after.clone()), self.quoted);
        encode(&(content, EarlierFields::default(), Some(self.written), Some(names)))
    }

    /// Returns the stamp of a text's plain content, if it has at least the time of writing.
    #[must_use]
    pub fn read(mut content: &[u8]) -> Option<Self> {
        let Ok(Content::Text { .. }) = Content::deserialize(&mut content) else { return None };
        EarlierFields::deserialize(&mut content).ok()?;
        let written = Option::deserialize(&mut content).ok()??;
        let names = Option::<Names>::deserialize(&mut content).ok().flatten();
        let (salt, after, quoted) = names.unwrap_or_default();
        Some(Self { written, after: after.into_inner(), quoted, salt })
    }
}
