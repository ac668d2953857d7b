//! The file with the result of a closed poll, which anybody can check offline (G79).

use crate::display::{format_poll, poll_json};
use outvote::Receipt;
use outvote::proofs::{ProvenOperation, ReceiptOutcome};
use outvote::protocol::{decode, encode};
use outvote_chat::sealed::EncryptedMessage;
use outvote_chat::terminal::escape_name;
use outvote_chat::view::People;
use outvote_chat::{ChatAnswer, ChatOperation, EntryView, poll_digest};
use outvote_chat_client::PollResult;
use serde::{Deserialize, Serialize};
use serde_json::Value;

const FORMAT: &str = "outvote-poll/1";

/// A saved result, which has not been checked yet.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedPoll {
    format: String,
    room: String,
    /// The poll and then its votes, in hexadecimal.
    entries: Vec<String>,
    receipt: Value,
}

/// Parses only a file's receipt, and rejects its repeated fields, which a `Value` would hide.
#[derive(Deserialize)]
struct StrictReceipt {
    #[serde(rename = "receipt")]
    _receipt: Receipt,
}

impl SavedPoll {
    /// Returns the contents of the file.
    pub(super) fn write(room: &str, entries: &[EntryView], receipt: &str) -> serde_json::Result<String> {
        serde_json::to_string_pretty(&Self {
            format: FORMAT.into(),
            room: room.into(),
            entries: entries.iter().map(|entry| hex::encode(encode(entry))).collect(),
            receipt: serde_json::from_str(receipt)?,
        })
    }

    /// Parses a file. Returns `None` unless it claims to be a saved result.
    ///
    /// # Errors
    /// Returns the reason if the file is malformed.
    pub fn read(text: &str) -> Result<Option<Self>, String> {
        let value: Value = serde_json::from_str(text).unwrap_or_default();
        if value["format"] != FORMAT {
            return Ok(None);
        }
        // The text is parsed again, because a `Value` would hide a repeated field.
        serde_json::from_str::<StrictReceipt>(text)
            .and_then(|_| serde_json::from_str(text))
            .map(Some)
            .map_err(|error| {
                format!("it is a poll's result, but it is malformed: {error}. Ask for the file again")
            })
    }

    /// Returns the JSON of the receipt, which the caller must verify.
    #[must_use]
    pub fn receipt(&self) -> String {
        self.receipt.to_string()
    }

    /// Checks the entries against what the receipt proves, and counts the votes. Returns the result
    /// as JSON and as text.
    ///
    /// # Errors
    /// Returns the reason why the file proves no result.
    pub fn check(&self, proven: &ProvenOperation) -> Result<(Value, String), String> {
        let is_applied = !proven.query && proven.conclusion() == ReceiptOutcome::Applied;
        let (true, Ok(ChatOperation::CertifyPoll { room, index }), Ok(ChatAnswer::PollCertified { digest })) =
            (is_applied, ChatOperation::decode(&proven.payload), ChatAnswer::parse(&proven.answer))
        else {
            return Err("its receipt does not certify a poll".into());
        };
        let entries = self.entries.iter().map(|entry| decode::<EntryView>(&hex::decode(entry).ok()?).ok());
        let entries = entries.collect::<Option<Vec<_>>>().ok_or("one of its entries is malformed")?;
        let (poll, votes) = entries.split_first().ok_or("it has no entries")?;
        if room != self.room || index != poll.index {
            return Err(format!(
                "its receipt is for another poll: message {index} of {}",
                escape_name(&room)
            ));
        }
        if entries.iter().any(|entry| EncryptedMessage::is_kind_of(&entry.content)) {
            return Err("it has encrypted entries, which cannot be counted without the room's keys".into());
        }
        if entries.iter().fold(None, |earlier, entry| Some(poll_digest(earlier, entry))) != Some(digest) {
            return Err(
                "its entries are not the certified ones: one was removed, added, moved or altered".into()
            );
        }
        let result = PollResult::count(poll, votes, true).ok_or("its first entry is not a valid poll")?;
        let mut value = poll_json(&result);
        value["room"] = room.as_str().into();
        let text = format_poll(&result, People::default());
        Ok((value, format!("these are all the votes of this poll in {}:\n{text}", escape_name(&room))))
    }
}
