//! G95: the entry by which a room remembers that an imported message was deleted.

use super::log_time::LogTime;
use super::stamp::read_stamp;
use crate::formats::{Content, EntryView, Nick};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::{WallTime, encode};

/// The original sender and time of a deleted message, by which an import recognises it. It has no
/// hash of the text, which would confirm a guess.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct DeletedImport {
    /// The original sender's nickname.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub sender: String,
    original_time: Option<WallTime>,
    /// The timestamp in front of the text, if the message has no original time.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    stamp: String,
}

impl DeletedImport {
    /// Describes a decrypted message. Returns `None` unless it was imported.
    #[must_use]
    pub fn of(message: &EntryView) -> Option<Self> {
        let (original_time, text) = match Content::read(&message.content)? {
            Content::Text { text, original_time, .. } => (original_time, text),
            Content::File(file) => (file.original_time, file.text),
            Content::Blob(file) => (file.original_time, file.text),
            _ => return None,
        };
        let stamp = match original_time {
            Some(_) => "",
            None => text.strip_suffix(read_stamp(&text)?.1)?,
        };
        let sender = Nick::read(&message.content).map_or_else(|| message.author.clone(), |nick| nick.0);
        Some(Self { sender, original_time, stamp: stamp.into() })
    }

    /// Returns the time at which the message was originally sent.
    #[must_use]
    pub fn time(&self) -> Option<LogTime> {
        let stamped = || read_stamp(&self.stamp).map(|(time, _)| time);
        self.original_time.map(|time| LogTime::from_original_time(time.0)).or_else(stamped)
    }

    /// Encodes the record for the message at `index`. It trails a reaction that has no effect.
    #[must_use]
    pub fn content(&self, index: u64) -> Vec<u8> {
        encode(&(Content::Reaction { index, symbol: String::new(), is_on: false }, self))
    }

    /// Returns the record in an entry's plain content.
    pub(crate) fn read(mut content: &[u8]) -> Option<Self> {
        match Content::deserialize(&mut content).ok()? {
            Content::Reaction { symbol, .. } if symbol.is_empty() => Self::deserialize(&mut content).ok(),
            _ => None,
        }
    }
}
