//! Runs a `StateMachine` as an `Application`, which works with bytes.

use crate::codec::{Codec, CodecError};
use crate::state_machine::StateMachine;
use crate::table::{Checking, TableList};
use outvote_application::schema::{Schema, WriteCheck};
use outvote_application::{Answer, Application, BlobAccess, Context, KeptBlob, StateReader, StateWriter};
use outvote_types::{BlobId, Operation};

/// The code of a rejection whose message is the application's own error, encoded in hexadecimal.
/// The error's `Display` text is not used, because rewording it would make replicas disagree.
pub(crate) const APPLICATION_ERROR: &str = "application-error";

/// The [`Application`] that [`StateMachine::into_application`] returns.
#[derive(Clone, Copy, Debug)]
pub struct TypedApplication<M>(M, WriteCheck);

impl<M: StateMachine> TypedApplication<M> {
    pub(crate) fn new(machine: M) -> Self {
        let mut application = Self(machine, WriteCheck::Off);
        if cfg!(debug_assertions) {
            application.set_write_check(WriteCheck::Stop);
        }
        application
    }
}

impl<M: StateMachine> Application for TypedApplication<M> {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        let _checking = Checking::start(self.1);
        match Codec::from_bytes(operation) {
            Ok(command) if self.0.is_enabled(&command, &state.reader()) => {
                to_answer(self.0.apply(context, command, state), M::encode_output)
            }
            _ => M::malformed(),
        }
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        match Codec::from_bytes(query) {
            Ok(query) => to_answer(self.0.query(query, state), M::encode_response),
            Err(_) => M::malformed(),
        }
    }

    /// Always true. Otherwise a command that `apply` conceals would be visible in the copies that
    /// arrive too early or twice. Subscriptions use neither those copies nor queries.
    fn conceals(&self, _: &Operation, _: &StateReader<'_>) -> bool {
        true
    }

    fn is_private(&self) -> bool {
        M::PRIVATE
    }

    fn init(&self, state: &mut StateWriter<'_>) {
        let _checking = Checking::start(self.1);
        self.0.init(state);
    }

    fn application_name(&self) -> Option<&str> {
        self.0.name()
    }

    fn schema(&self) -> Option<Schema> {
        Some(crate::schema::schema_of(&self.0))
    }

    fn set_write_check(&mut self, check: WriteCheck) {
        let is_exempt = check == WriteCheck::Stop && TableList::of(&self.0).tables.is_empty();
        self.1 = if is_exempt { WriteCheck::Warn } else { check };
    }

    fn newest_rules(&self) -> Option<u16> {
        self.0.rules_version()
    }

    fn blobs(&self, from: BlobId, limit: usize, state: &StateReader<'_>) -> Vec<KeptBlob> {
        self.0.blobs(from, limit, state)
    }

    fn may_access(&self, query: &[u8], id: BlobId, state: &StateReader<'_>) -> BlobAccess {
        Codec::from_bytes(query).map_or(BlobAccess::Denied, |query| self.0.may_access(query, id, state))
    }
}

fn to_answer<T>(
    result: Result<T, impl Codec>,
    encode: impl FnOnce(&T) -> Result<Vec<u8>, CodecError>,
) -> Answer {
    let answer = match result {
        Ok(value) => encode(&value).map(Answer::done),
        Err(error) => error
            .to_bytes()
            .map(|bytes| Answer::Refused { code: APPLICATION_ERROR.into(), message: hex::encode(bytes) }),
    };
    answer.unwrap_or_else(|error| {
        // This text is replicated and must never change.
        let message = format!("the result cannot be encoded, because {}", error.replicated_reason());
        Answer::refused("unencodable-result", &message)
    })
}
