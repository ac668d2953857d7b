//! An application and a state without a cluster, for applications' own tests.

use crate::execution::answer_budget::AnswerBudget;
use crate::execution::application::{Application, Context};
use crate::execution::block_run::{Call, ask, attempt_twice};
use crate::memory::MemoryBackend;
use crate::state::{Authorship, HashMemo, Members, Store, Undo};
use outvote_types::{Answer, Blob, Nonce, Operation, PublicKey, Sequence, WallTime};

/// Applies operations of one application one by one, as the executor would, each in a block of its
/// own; and each of them twice, to find out where the application is not deterministic.
///
/// ```
/// # mod outvote {
/// #     pub use outvote_ledger::{Answer, Application, Context, Sandbox, StateReader, StateWriter};
/// #     pub use outvote_types::PublicKey;
/// # }
/// use outvote::{Answer, Application, Context, PublicKey, Sandbox, StateReader, StateWriter};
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
/// }
///
/// let (mut sandbox, ada) = (Sandbox::new(Echo), PublicKey([1; 32]));
/// assert_eq!(sandbox.apply(ada, b"hello"), Answer::done(b"hello".to_vec()));
/// assert_eq!(sandbox.query(b""), Answer::done(b"hello".to_vec()));
/// ```
pub struct Sandbox<A> {
    application: A,
    store: Store,
    /// The context of the next operation; its sequence rises with each.
    pub context: Context,
}

impl<A: Application> Sandbox<A> {
    /// An empty state.
    ///
    /// # Panics
    /// Never: a backend in memory does not fail.
    #[must_use]
    pub fn new(application: A) -> Self {
        let Ok(Some(store)) = Store::open(Box::new(MemoryBackend::new()), HashMemo::default()) else {
            unreachable!("an empty backend in memory opens");
        };
        let nobody = PublicKey::default();
        let context = Context {
            time: WallTime(1),
            sequence: Sequence(1),
            position: 0,
            session: nobody,
            author: nobody,
        };
        Self { application, store, context }
    }

    /// The same with these members, for an application that asks who they are.
    #[must_use]
    pub fn with_members(mut self, members: Members) -> Self {
        self.store.set_members(members);
        self
    }

    /// Applies an operation by this author; microsecond and block rise by one each time. A panic of
    /// the application is passed on, so that a test sees it.
    ///
    /// # Panics
    /// When the application does or is not deterministic, or when the operation is longer than the
    /// protocol allows.
    pub fn apply(&mut self, author: PublicKey, operation: &[u8]) -> Answer {
        self.apply_in(author, author, operation)
    }

    /// The same for an operation that its author signed for the session of somebody else.
    ///
    /// # Panics
    /// As [`Sandbox::apply`].
    pub fn apply_in(&mut self, session: PublicKey, author: PublicKey, operation: &[u8]) -> Answer {
        let Some(payload) = Blob::new(operation.to_vec()) else {
            panic!("the operation is longer than the protocol allows");
        };
        self.run(session, author, &Operation { author: None, query: false, payload }, None)
    }

    /// The same for the first operation of a request, with its author's own signature if it has
    /// one: see [`StateWriter::authorship`](crate::StateWriter::authorship). It is not checked.
    ///
    /// # Panics
    /// As [`Sandbox::apply`].
    pub fn apply_signed(&mut self, session: PublicKey, nonce: Nonce, operation: &Operation) -> Answer {
        let author = operation.author.as_ref().map_or(session, |author| author.key);
        self.run(session, author, operation, Authorship::of(operation, nonce, 0))
    }

    fn run(
        &mut self,
        session: PublicKey,
        author: PublicKey,
        operation: &Operation,
        authorship: Option<Authorship>,
    ) -> Answer {
        let context = Context { author, session, ..self.context };
        self.context.time = WallTime(context.time.0 + 1);
        self.context.sequence = context.sequence.next();
        let call = Call { context: &context, operation, authorship };
        let (undo, room) = (&mut Undo::default(), AnswerBudget::of_block(1));
        match attempt_twice(&self.application, &mut self.store, call, undo, room) {
            Ok(done) => {
                if let Some(message) = done.panic {
                    panic!("the application panicked: {message}");
                }
                if let Some(what) = done.differs {
                    panic!("the application is not deterministic: {what} differed when it ran again");
                }
                done.answer
            }
            Err(_) => unreachable!("a backend in memory does not fail"),
        }
    }

    /// Asks a question.
    ///
    /// # Panics
    /// Never: a backend in memory does not fail.
    #[must_use]
    pub fn query(&self, question: &[u8]) -> Answer {
        let Ok(answer) = ask(&self.application, &self.store, question) else {
            unreachable!("a backend in memory does not fail");
        };
        answer
    }
}
