//! The file format in which users store and share evidence that a replica lied.

use outvote_types::{Evidence, decode};
use serde_json::Value;

/// The reason why a text could not be parsed as evidence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EvidenceFileError {
    /// The text is JSON but has no `proof` field.
    #[error("the JSON has no `proof` field")]
    NoProof,
    /// The evidence is not in hexadecimal.
    #[error("the text is neither JSON nor hexadecimal")]
    NoDigits,
    /// The hexadecimal bytes do not encode evidence.
    #[error("the bytes are not a valid encoding of evidence")]
    NoEvidence,
}

/// Parses evidence from hexadecimal text, given either on its own or in the `proof` field of a JSON
/// object. Does not verify the evidence.
///
/// # Errors
/// Fails if the text has neither form.
pub fn read_evidence(text: &str) -> Result<Evidence, EvidenceFileError> {
    let value = serde_json::from_str::<Value>(text).ok();
    let digits = match &value {
        Some(value) => value.get("proof").and_then(Value::as_str).ok_or(EvidenceFileError::NoProof)?,
        None => text,
    };
    // Ignore whitespace, because email clients wrap long lines.
    let digits: String = digits.split_whitespace().collect();
    let bytes = hex::decode(digits).map_err(|_| EvidenceFileError::NoDigits)?;
    decode(&bytes).map_err(|_| EvidenceFileError::NoEvidence)
}
