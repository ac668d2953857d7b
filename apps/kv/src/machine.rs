//! The state machine, which applies operations and answers queries.

use crate::answer::KvAnswer;
use crate::operation::{KvOperation, KvQuery, borrow_put};
use outvote_sdk::application::Logic;
use outvote_sdk::codec::{Codec, CodecError};
use outvote_sdk::table::TableList;
use outvote_sdk::{Answer, Application, Context, StateMachine, StateReader, StateWriter};
use outvote_types::encode;

/// The name that is recorded in each replica's directory.
const NAME: &str = "kv";

/// The key-value store's replicated state machine.
///
/// It stores each key as it is, without a [`Table`](outvote_sdk::Table), and overrides the encoding
/// of results, because existing clusters depend on both.
///
/// It is private, so only its sender sees an operation. The store has no users, so any client that
/// can reach the replicas may read or change the current value of a key that it knows.
#[derive(Clone, Copy, Debug, Default)]
pub struct Kv;

impl StateMachine for Kv {
    type Command = KvOperation;
    type Output = KvAnswer;
    type Query = KvQuery;
    type Response = KvAnswer;
    type Error = ();

    fn apply(
        &self,
        _: &Context,
        operation: KvOperation,
        state: &mut StateWriter<'_>,
    ) -> Result<KvAnswer, ()> {
        match operation {
            KvOperation::Put { key, value } => {
                state.put(&key, &value);
                Ok(KvAnswer::Stored)
            }
            KvOperation::Cas { key, expected, value } => {
                let found = state.get(&key);
                if found != expected {
                    return Ok(KvAnswer::Mismatch { found });
                }
                match value {
                    Some(value) => state.put(&key, &value),
                    None => state.delete(&key),
                }
                Ok(KvAnswer::Stored)
            }
            KvOperation::Delete { key } => {
                let existed = state.get(&key).is_some();
                state.delete(&key);
                Ok(KvAnswer::Deleted { existed })
            }
        }
    }

    fn query(&self, KvQuery::Get { key }: KvQuery, state: &StateReader<'_>) -> Result<KvAnswer, ()> {
        Ok(KvAnswer::Value(state.get(&key)))
    }

    fn name(&self) -> Option<&str> {
        Some(NAME)
    }

    fn malformed() -> Answer {
        // This text is replicated and must never change.
        Answer::refused("malformed", "these bytes are no operation of the key-value application")
    }

    fn encode_output(output: &KvAnswer) -> Result<Vec<u8>, CodecError> {
        output.to_bytes()
    }

    fn decode_output(bytes: &[u8]) -> Result<Option<KvAnswer>, CodecError> {
        // Only a query returns `Value`.
        Ok(Some(KvAnswer::from_bytes(bytes)?).filter(|answer| !matches!(answer, KvAnswer::Value(_))))
    }

    fn encode_response(response: &KvAnswer) -> Result<Vec<u8>, CodecError> {
        response.to_bytes()
    }

    fn decode_response(bytes: &[u8]) -> Result<KvAnswer, CodecError> {
        KvAnswer::from_bytes(bytes)
    }

    /// Every release gives each operation the same result.
    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, _: &mut TableList) {}
}

/// Lets programs pass `Kv` to a replica without calling `into_application`.
impl Application for Kv {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        // Most operations are puts, so store their bytes without copying them into vectors first.
        if let Some((key, value)) = borrow_put(operation) {
            state.put(key, value);
            return Answer::done(encode(&KvAnswer::Stored));
        }
        self.into_application().apply(context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        self.into_application().query(query, state)
    }

    fn application_name(&self) -> Option<&str> {
        Some(NAME)
    }

    fn logic(&self) -> Logic {
        StateMachine::logic(self)
    }
}
