//! Unit tests for a `StateMachine`, without a cluster.

use crate::adapter::TypedApplication;
use crate::query_version::encode_query;
use crate::rules;
use crate::state_machine::StateMachine;
use crate::typed_client::{CallError, decode_output, decode_response, encode_checked};
use outvote_ledger::{Context, Sandbox};
use outvote_types::PublicKey;
use std::time::Duration;

/// The number of commands that run many times. Later ones run twice, so that long tests stay fast.
const REPEATED_COMMANDS: usize = 64;

/// Runs a [`StateMachine`] against an in-memory state, for unit tests. Each command is encoded as
/// it would be for a replica, and is run several times to detect non-determinism. Also call
/// [`check_determinism`](Self::check_determinism) at the end of one test that uses every command.
///
/// ```
/// # use outvote_sdk::prelude::*;
/// # struct Counter;
/// # const COUNT: Table<(), u64> = Table::new("count");
/// # impl StateMachine for Counter {
/// #     type Command = u64; type Output = u64; type Query = (); type Response = u64;
/// #     type Error = String;
/// #     fn apply(&self, _: &Context, n: u64, s: &mut StateWriter<'_>) -> Result<u64, String> {
/// #         let sum = COUNT.get(s, &()).unwrap_or(0).checked_add(n).ok_or("overflow")?;
/// #         COUNT.insert(s, &(), &sum);
/// #         Ok(sum)
/// #     }
/// #     fn query(&self, (): (), s: &StateReader<'_>) -> Result<u64, String> {
/// #         Ok(COUNT.get(s, &()).unwrap_or(0))
/// #     }
/// #     fn logic(&self) -> Logic { outvote_sdk::logic!() }
/// #     fn tables(&self, tables: &mut TableList) { tables.add(COUNT); }
/// # }
/// let mut counter = TypedSandbox::new(Counter);
/// let ada = PublicKey([1; 32]);
/// assert_eq!(counter.execute(ada, 5), Ok(5));
/// assert_eq!(counter.execute(ada, u64::MAX), Err("overflow".into()));
/// assert_eq!(counter.query(()), Ok(5));
/// ```
pub struct TypedSandbox<M>(Sandbox<TypedApplication<M>>);

impl<M: StateMachine> TypedSandbox<M> {
    /// Creates a sandbox with the state that [`StateMachine::init`] writes, and the newest rules.
    #[must_use]
    pub fn new(machine: M) -> Self {
        Self::with_rules(machine, M::RULES)
    }

    /// Like [`new`](Self::new), but starts with an earlier [rules version](StateMachine::RULES).
    ///
    /// # Panics
    /// Panics if the state machine does not support `version`.
    #[must_use]
    pub fn with_rules(machine: M, version: u16) -> Self {
        let mut application = machine.into_application();
        application.is_sandbox = true;
        let mut sandbox = Self(Sandbox::new(application).repeating_first(REPEATED_COMMANDS));
        sandbox.switch_rules(version);
        sandbox
    }

    /// Switches to a newer rules version, as a cluster does after an upgrade.
    ///
    /// # Panics
    /// Panics if `version` is below the active version or above [`StateMachine::RULES`].
    #[track_caller]
    pub fn switch_rules(&mut self, version: u16) {
        let active = self.0.read(rules::active);
        assert!(
            (active..=M::RULES).contains(&version),
            "the rules version must be from {active} to {}",
            M::RULES
        );
        for previous in active..version {
            self.0.apply(PublicKey::default(), &rules::encode_switch(previous + 1, &[]));
        }
    }

    /// Executes a command from `author`.
    ///
    /// # Errors
    /// Returns the state machine's own error.
    ///
    /// # Panics
    /// Panics on any other failure, so that the test fails: if the state machine panics, is not
    /// deterministic, exceeds a limit, or uses a type that cannot be encoded.
    #[track_caller]
    pub fn execute(&mut self, author: PublicKey, command: M::Command) -> Result<M::Output, M::Error> {
        let answer = encode_checked(&command).map(|bytes| self.0.apply(author, &bytes));
        own_error(answer.map_err(CallError::Encode).and_then(|answer| decode_output::<M>(&answer)))
    }

    /// Runs a query against the current state.
    ///
    /// # Errors
    /// Returns the state machine's own error.
    ///
    /// # Panics
    /// Panics on any other failure, so that the test fails.
    #[track_caller]
    pub fn query(&self, query: M::Query) -> Result<M::Response, M::Error> {
        let answer = encode_query::<M>(&query).map(|bytes| self.0.query(&bytes));
        own_error(answer.map_err(CallError::Encode).and_then(|answer| decode_response::<M>(&answer)))
    }

    /// Like [`query`](Self::query), for a client with the key `caller`.
    ///
    /// # Errors
    /// Returns the state machine's own error.
    ///
    /// # Panics
    /// Panics on any other failure, and if the state machine's clients do not prove their keys.
    #[track_caller]
    pub fn query_as(&self, caller: PublicKey, query: M::Query) -> Result<M::Response, M::Error> {
        let is_identified = M::IDENTIFIES_CALLERS;
        assert!(
            is_identified,
            "real clients query anonymously: set `PRIVATE` or `IDENTIFIES_CALLERS` to true"
        );
        let answer = encode_query::<M>(&query).map(|bytes| self.0.query_as(caller, &bytes));
        own_error(answer.map_err(CallError::Encode).and_then(|answer| decode_response::<M>(&answer)))
    }

    /// Moves the clock forward, and fires each timer that becomes due at that timer's own time.
    /// Returns the results of the timers' commands in order.
    ///
    /// # Panics
    /// Panics in the same cases as [`execute`](Self::execute), and if a timer holds a value that is
    /// not a `Command`.
    #[track_caller]
    pub fn advance(&mut self, duration: Duration) -> Vec<Result<M::Output, M::Error>> {
        self.0.advance(duration).iter().map(|answer| own_error(decode_output::<M>(answer))).collect()
    }

    /// Returns the context of the next command, for example to set its time.
    pub const fn context_mut(&mut self) -> &mut Context {
        &mut self.0.context
    }

    /// Waits for a second, and then runs all commands so far again from the initial state. This
    /// finds a clock that is read in whole seconds, and the order of a small `HashMap` in any
    /// command. [`Sandbox::replay`] lists what no sandbox can find.
    ///
    /// # Panics
    /// Panics if a command writes or returns something else than before.
    #[track_caller]
    pub fn check_determinism(&self) {
        std::thread::sleep(Duration::from_secs(1));
        self.0.replay();
    }

    /// Returns the underlying [`Sandbox`], for sending arbitrary bytes and inspecting rejections.
    pub const fn untyped(&mut self) -> &mut Sandbox<TypedApplication<M>> {
        &mut self.0
    }
}

#[track_caller]
fn own_error<T, M: StateMachine>(result: Result<T, CallError<M>>) -> Result<T, M::Error> {
    match result {
        Ok(value) => Ok(value),
        Err(CallError::Application(error)) => Err(error),
        Err(other) => panic!("{other}"),
    }
}
