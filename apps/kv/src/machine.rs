//! The state machine, which applies operations and answers queries.

use crate::answer::KvAnswer;
use crate::operation::{KvOperation, KvQuestion};
use outvote_ledger::{Answer, Application, Context, StateReader, StateWriter};
use outvote_types::codec::encode_into;
use outvote_types::decode;

/// The key-value store's replicated state machine.
#[derive(Clone, Copy, Debug, Default)]
pub struct Kv;

impl Application for Kv {
    fn apply(&self, _: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        if let Some((key, value)) = put_in(operation) {
            state.put(key, value);
            return told(&KvAnswer::Stored);
        }
        let Ok(operation) = decode::<KvOperation>(operation) else { return malformed() };
        told(&run(operation, state))
    }

    fn query(&self, question: &[u8], state: &StateReader<'_>) -> Answer {
        let Ok(KvQuestion::Get { key }) = decode(question) else { return malformed() };
        told(&KvAnswer::Value(state.get(&key)))
    }

    fn application_name(&self) -> Option<&str> {
        Some("kv")
    }
}

/// Parses a [`KvOperation::Put`] into its key and value without copying. This is a fast path for
/// the most common operation.
fn put_in(operation: &[u8]) -> Option<(&[u8], &[u8])> {
    let (key, rest) = piece(operation.strip_prefix(&[0])?)?;
    let (value, rest) = piece(rest)?;
    rest.is_empty().then_some((key, value))
}

/// Splits off a length-prefixed byte string, and returns it with the remaining bytes.
fn piece(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    rest.split_at_checked(usize::try_from(u32::from_le_bytes(*length)).ok()?)
}

/// Encodes a result without reserving extra capacity, because results stay in memory for a while.
fn told(answer: &KvAnswer) -> Answer {
    let mut bytes = Vec::new();
    encode_into(answer, &mut bytes);
    Answer::done(bytes)
}

fn malformed() -> Answer {
    Answer::refused("malformed", "these bytes are no operation of the key-value application")
}

fn run(operation: KvOperation, state: &mut StateWriter<'_>) -> KvAnswer {
    match operation {
        KvOperation::Put { key, value } => {
            state.put(&key, &value);
            KvAnswer::Stored
        }
        KvOperation::Cas { key, expected, value } => {
            let found = state.get(&key);
            if found != expected {
                return KvAnswer::Mismatch { found };
            }
            match value {
                Some(value) => state.put(&key, &value),
                None => state.delete(&key),
            }
            KvAnswer::Stored
        }
        KvOperation::Delete { key } => {
            let existed = state.get(&key).is_some();
            state.delete(&key);
            KvAnswer::Deleted { existed }
        }
    }
}
