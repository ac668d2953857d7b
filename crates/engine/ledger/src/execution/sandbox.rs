//! A test harness that runs an application without a cluster.

use crate::execution::answer_budget::AnswerBudget;
use crate::execution::block_run::{Call, ask, attempt_twice, authorship};
use crate::execution::history::History;
use crate::execution::initial_state::InitialState;
use crate::execution::timers::DueTimers;
use crate::memory::MemoryBackend;
use crate::state::{Authorship, BackendError, HashMemo, Members, QueryView, Store};
use outvote_application::host::{self, FaultCell};
use outvote_application::{Application, Context, StateReader};
use outvote_types::{Answer, Blob, Nonce, Operation, PublicKey, Sequence, WallTime};
use std::time::Duration;

const ADVICE: &str = "Take the time from `context.time`, use `BTreeMap` instead of `HashMap`, and read \
    nothing but the operation and the state";

/// Runs an application against an in-memory state, for unit tests. Each operation is applied in its
/// own block, as on a real replica. Each is also run twice, to detect non-determinism.
///
/// ```
/// # mod outvote {
/// #     pub mod application { pub use outvote_ledger::{Logic, Sandbox}; }
/// #     pub use outvote_ledger::{Answer, Application, Context, StateReader, StateWriter};
/// #     pub use outvote_types::PublicKey;
/// # }
/// use outvote::application::{Logic, Sandbox};
/// use outvote::{Answer, Application, Context, PublicKey, StateReader, StateWriter};
///
/// struct Echo;
///
/// impl Application for Echo {
///     fn apply(&self, _: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
///         state.put(b"last", operation);
///         Answer::done(operation.to_vec())
///     }
///     fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
///         Answer::done(state.get(b"last").unwrap_or_default())
///     }
///
///     fn logic(&self) -> Logic {
///         Logic::versioned()
///     }
/// }
///
/// let mut sandbox = Sandbox::new(Echo);
/// let ada = PublicKey([1; 32]);
/// assert_eq!(sandbox.apply(ada, b"hello"), Answer::done(b"hello".to_vec()));
/// assert_eq!(sandbox.query(b""), Answer::done(b"hello".to_vec()));
/// ```
pub struct Sandbox<A> {
    application: A,
    store: Store,
    history: History,
    /// The context for the next operation. Its `sequence` and `time` advance after each operation.
    pub context: Context,
}

impl<A: Application> Sandbox<A> {
    /// Creates a sandbox with the state that [`Application::init`] writes.
    ///
    /// # Panics
    /// Panics if `init` fails or is not deterministic.
    #[must_use]
    pub fn new(mut application: A) -> Self {
        application.set_write_check(crate::schema::WriteCheck::Reject);
        let mut store = empty_store();
        let initial = InitialState::of(&application);
        if let Some(failure) = &initial.failure {
            panic!("the application's `init` failed ({failure})");
        }
        assert!(initial == InitialState::of(&application), "the application's `init` is not deterministic");
        in_memory(initial.write_to(&mut store));
        let no_author = PublicKey::default();
        let context = Context {
            time: WallTime(1),
            sequence: Sequence(1),
            position: 0,
            session: no_author,
            author: no_author,
        };
        Self { application, store, history: History::default(), context }
    }

    /// Sets the committee that the application sees through `StateReader::members`.
    #[must_use]
    pub fn with_members(mut self, members: Members) -> Self {
        self.history.members = Some(members.clone().into());
        self.store.set_members(members);
        self
    }

    /// Runs the first `operations` operations as often as [`replay`](Self::replay) does.
    #[doc(hidden)]
    #[must_use]
    pub const fn repeating_first(mut self, operations: usize) -> Self {
        self.history.repeated_at_once = operations;
        self
    }

    /// Runs the operations so far again from the initial state, most of them 16 times, and leaves
    /// this sandbox's state unchanged. This finds the order of even a small `HashMap`. If you wait
    /// for a second first, it also finds a clock that is read in whole seconds.
    ///
    /// It covers the first 10,000 operations or 64 MiB. It cannot find an input that stays the same
    /// during the test: a clock in minutes or days, an environment variable, a file, a `HashMap` in
    /// `self` or in a static variable, or arithmetic that differs between processors or builds. It
    /// does not check queries, or code that the test never runs.
    ///
    /// # Panics
    /// Panics if an operation writes or returns something else than before.
    #[track_caller]
    pub fn replay(&self) {
        let mut store = empty_store();
        in_memory(InitialState::of(&self.application).write_to(&mut store));
        if let Some(what) =
            self.history.replay(&self.application, store).unwrap_or_else(|error| Some(error.0))
        {
            panic!("the application is not deterministic: {what} differed when it ran again later. {ADVICE}");
        }
    }

    /// Applies an operation from `author` and returns its result. Each call advances the time by
    /// one microsecond and the block number by one.
    ///
    /// # Panics
    /// Panics if the application panics or is not deterministic, so that the test fails. Also
    /// panics if the operation exceeds the protocol's size limit.
    pub fn apply(&mut self, author: PublicKey, operation: &[u8]) -> Answer {
        self.apply_in(author, author, operation)
    }

    /// Like `apply`, for an operation that `author` submitted through another client's `session`.
    ///
    /// # Panics
    /// Panics in the same cases as [`Sandbox::apply`].
    pub fn apply_in(&mut self, session: PublicKey, author: PublicKey, operation: &[u8]) -> Answer {
        let Some(payload) = Blob::new(operation.to_vec()) else {
            panic!("the operation is longer than the protocol allows");
        };
        self.run(session, author, &Operation { author: None, query: false, payload }, None)
    }

    /// Like `apply`, for the first operation of the request identified by `session` and `nonce`. If
    /// the operation has an author's signature, the application sees it through
    /// [`StateWriter::authorship`](crate::StateWriter::authorship). The signature is not verified.
    ///
    /// # Panics
    /// Panics in the same cases as [`Sandbox::apply`].
    pub fn apply_signed(&mut self, session: PublicKey, nonce: Nonce, operation: &Operation) -> Answer {
        let author = operation.author.as_ref().map_or(session, |author| author.key);
        self.run(session, author, operation, authorship(operation, nonce, 0))
    }

    fn run(
        &mut self,
        session: PublicKey,
        author: PublicKey,
        operation: &Operation,
        authorship: Option<Authorship>,
    ) -> Answer {
        let context = Context { author, session, ..self.context };
        self.begin_block(1);
        self.call(Call { context: &context, operation, authorship })
    }

    /// Moves the clock forward, and fires each timer that becomes due at that timer's own time.
    /// Returns the timers' results in order. This includes timers that other timers schedule.
    ///
    /// # Panics
    /// Panics in the same cases as [`Sandbox::apply`].
    pub fn advance(&mut self, duration: Duration) -> Vec<Answer> {
        let end = self.context.after(duration);
        let mut answers = Vec::new();
        while let Some((due, _)) = in_memory(self.store.earliest_timer()).filter(|(due, _)| *due <= end) {
            self.context.time = self.context.time.max(due);
            answers.extend(self.begin_block(0));
        }
        self.context.time = self.context.time.max(end);
        answers
    }

    /// Fires the timers of a block with the current context, and advances the context.
    fn begin_block(&mut self, operations: usize) -> Vec<Answer> {
        let Context { sequence, time, .. } = self.context;
        self.context.sequence = sequence.next();
        self.context.time = time.next();
        let mut due = DueTimers::of_block(sequence, time, operations);
        let mut answers = Vec::new();
        while let Some((_, context, operation)) = in_memory(due.take(&mut self.store)) {
            answers.push(self.call(Call { context: &context, operation: &operation, authorship: None }));
        }
        answers
    }

    fn call(&mut self, call: Call<'_>) -> Answer {
        match attempt_twice(&self.application, &mut self.store, call, AnswerBudget::of_block(1)) {
            Ok(done) => {
                let repeated = self.history.record(&self.application, &mut self.store, call, &done.answer);
                self.store.end_operation();
                if let Some(message) = done.panic {
                    panic!("the application panicked: {message}");
                }
                if let Some(what) = done.differs.or(repeated.unwrap_or_else(|error| Some(error.0))) {
                    panic!(
                        "the application is not deterministic: {what} differed when it ran again. {ADVICE}"
                    );
                }
                done.answer
            }
            // The in-memory backend never fails, so the application has stopped the replica.
            Err(error) => panic!("{}", BackendError::from(error).0),
        }
    }

    /// Runs a query against the current state and returns the response.
    ///
    /// # Panics
    /// Never panics in practice, because the in-memory backend cannot fail.
    #[must_use]
    pub fn query(&self, query: &[u8]) -> Answer {
        self.answer(None, query)
    }

    /// Like [`query`](Self::query), for a client that the application sees as
    /// [`StateReader::caller`].
    #[must_use]
    pub fn query_as(&self, caller: PublicKey, query: &[u8]) -> Answer {
        self.answer(Some(caller), query)
    }

    /// The state's time is just before that of the next operation, so it follows `context`.
    fn view(&self, caller: Option<PublicKey>) -> QueryView<'_> {
        QueryView {
            store: &self.store,
            caller,
            time: WallTime(self.context.time.0.saturating_sub(1)),
            reads: None,
        }
    }

    fn answer(&self, caller: Option<PublicKey>, query: &[u8]) -> Answer {
        let Ok(answer) = ask(&self.application, &self.view(caller), query) else {
            unreachable!("an in-memory backend never fails");
        };
        answer
    }

    /// Calls `read` with the current state, for example to test [`Application::blobs`] and
    /// [`Application::may_access`].
    pub fn read<T>(&self, read: impl FnOnce(&StateReader<'_>) -> T) -> T {
        read(&host::reader(&self.view(None), &FaultCell::default()))
    }

    /// Like [`read`](Self::read), with `caller` as [`StateReader::caller`].
    pub fn read_as<T>(&self, caller: PublicKey, read: impl FnOnce(&StateReader<'_>) -> T) -> T {
        read(&host::reader(&self.view(Some(caller)), &FaultCell::default()))
    }
}

/// Opens a store on an empty in-memory backend.
pub(super) fn empty_store() -> Store {
    let store = in_memory(Store::open(Box::new(MemoryBackend::new()), HashMemo::default()));
    store.unwrap_or_else(|| unreachable!("an empty backend has no corrupt hash"))
}

fn in_memory<T>(result: Result<T, BackendError>) -> T {
    result.unwrap_or_else(|_| unreachable!("an in-memory backend never fails"))
}
