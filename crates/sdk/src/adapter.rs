//! Runs a `StateMachine` as an `Application`, which works with bytes.

use crate::active_rules;
use crate::codec::{Codec, CodecError};
use crate::member_list::{self, MemberList};
use crate::query_version::decode_query;
use crate::rules::{self, TypedSwitch};
use crate::state_machine::StateMachine;
use crate::table::Checks;
use outvote_application::rules::RulesSwitch;
use outvote_application::schema::{Schema, WriteCheck};
use outvote_application::{
    Account, Answer, Application, BlobAccess, Context, KeptBlob, Logic, StateReader, StateWriter,
};
use outvote_types::{BlobId, Operation, PublicKey};
use std::marker::PhantomData;
use std::sync::OnceLock;

/// The code of a rejection whose message is the application's own error, encoded in hexadecimal.
/// The error's `Display` text is not used, because rewording it would make replicas disagree.
pub(crate) const APPLICATION_ERROR: &str = "application-error";

/// The [`Application`] that [`StateMachine::into_application`] returns.
#[derive(Clone, Debug)]
pub struct TypedApplication<M> {
    machine: M,
    /// `None` in a release build, which checks nothing.
    checks: Option<Checks>,
    /// The machine's logic, which can be slow to compute, once a client has asked for it.
    logic: OnceLock<Logic>,
    /// A sandbox has no replicas, so its rules switch without approvals.
    pub(crate) is_sandbox: bool,
}

impl<M: StateMachine> TypedApplication<M> {
    pub(crate) fn new(machine: M) -> Self {
        const { assert!(M::RULES > 0 && M::QUERY_VERSION > 0, "`RULES` and `QUERY_VERSION` count from 1") };
        rules::assert_unused_versions(&machine);
        let mut application = Self { machine, checks: None, logic: OnceLock::new(), is_sandbox: false };
        if cfg!(debug_assertions) {
            application.set_write_check(WriteCheck::Stop);
        }
        application
    }
}

impl<M: StateMachine> Application for TypedApplication<M> {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        let _checking = self.checks.as_ref().map(Checks::start);
        if !rules::prepare(&self.machine, context, state) {
            // The replica stops, and discards this result.
            return M::malformed();
        }
        match Codec::from_bytes(operation) {
            Ok(_)
                if !context.is_scheduler()
                    && !member_list::admits::<M>(Some(&context.author), &state.reader()) =>
            {
                member_list::rejection()
            }
            Ok(command) if self.machine.is_enabled(&command, &state.reader()) => {
                to_answer(self.machine.apply(context, command, state), M::encode_output)
            }
            Ok(_) => M::malformed(),
            Err(_) => rules::try_switch::<M>(context, operation, state, self.is_sandbox)
                .or_else(|| member_list::try_change::<M>(context, operation, state))
                .unwrap_or_else(M::malformed),
        }
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        // An ordered query's result is replicated, and older programs do not know this query.
        if M::RULES > 1 && query == rules::MARK && !state.is_ordered() {
            return Answer::done(rules::active(state).to_le_bytes().to_vec());
        }
        if query == active_rules::QUERY && !state.is_ordered() {
            let logic = *self.logic.get_or_init(|| self.machine.logic());
            return Answer::done(active_rules::response(logic, rules::active(state)));
        }
        if let Some(rejection) = rules::reject_ordered_query(&self.machine, state) {
            return rejection;
        }
        if !member_list::admits::<M>(state.caller().as_ref(), state) {
            return member_list::rejection();
        }
        if query == member_list::MARK && !state.is_ordered() {
            let list =
                if member_list::is_supported::<M>() { MemberList::of(state) } else { MemberList::Open };
            return Answer::done(list.encode());
        }
        // The result of an ordered query is replicated, so it must be the same in every build.
        let _checking = self.checks.as_ref().filter(|_| !state.is_ordered()).map(Checks::start_query);
        match decode_query::<M>(query, state) {
            Ok(query) => to_answer(self.machine.query(query, state), M::encode_response),
            Err(rejection) => rejection,
        }
    }

    fn clone_for_queries(&self) -> Option<Box<dyn Application>> {
        let machine = self.machine.clone_for_queries()?;
        let logic = self.logic.clone();
        Some(Box::new(Self { machine, checks: self.checks.clone(), logic, is_sandbox: self.is_sandbox }))
    }

    /// Always true. Otherwise a command that `apply` conceals would be visible in the copies that
    /// arrive too early or twice. Subscriptions use neither those copies nor queries.
    fn conceals(&self, _: &Operation, _: &StateReader<'_>) -> bool {
        true
    }

    fn account_of(&self, author: &PublicKey, operation: &[u8], state: &StateReader<'_>) -> Account {
        Codec::from_bytes(operation).map_or(Account::Author, |command| {
            if member_list::admits::<M>(Some(author), state) {
                self.machine.account_of(author, &command, state)
            } else {
                Account::Stranger
            }
        })
    }

    fn frees_space(&self, operation: &[u8], state: &StateReader<'_>) -> bool {
        Codec::from_bytes(operation).is_ok_and(|command| self.machine.frees_space(&command, state))
    }

    fn forget_after(&self, _: u16) -> Option<std::time::Duration> {
        M::FORGET_AFTER
    }

    fn is_private(&self) -> bool {
        M::PRIVATE
    }

    fn init(&self, state: &mut StateWriter<'_>) {
        let _checking = self.checks.as_ref().map(Checks::start);
        self.machine.init(state);
    }

    fn application_name(&self) -> Option<&str> {
        self.machine.name()
    }

    fn logic(&self) -> Logic {
        self.machine.logic()
    }

    fn schema(&self) -> Option<Schema> {
        Some(crate::schema::schema_of(&self.machine))
    }

    fn set_write_check(&mut self, check: WriteCheck) {
        self.checks = (check != WriteCheck::Off).then(|| Checks::of(&self.machine, check));
    }

    fn newest_rules(&self) -> Option<u16> {
        self.machine.rules_version().max((M::RULES > 1).then_some(M::RULES))
    }

    fn rules_switch(&self) -> Option<Box<dyn RulesSwitch>> {
        (M::RULES > 1).then(|| Box::new(TypedSwitch::<M>(PhantomData)) as _)
    }

    fn blobs(&self, from: BlobId, limit: usize, state: &StateReader<'_>) -> Vec<KeptBlob> {
        self.machine.blobs(from, limit, state)
    }

    fn may_access(&self, query: &[u8], id: BlobId, state: &StateReader<'_>) -> BlobAccess {
        if !member_list::admits::<M>(state.caller().as_ref(), state) {
            return BlobAccess::Denied;
        }
        decode_query::<M>(query, state)
            .map_or(BlobAccess::Denied, |query| self.machine.may_access(query, id, state))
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
