//! What a user writes: the application that all replicas run.

use crate::state::{StateReader, StateWriter};
use outvote_types::{Answer, Operation, PublicKey, Sequence, WallTime};

/// Everything besides the operation's bytes and the state that an application may know. All correct
/// replicas see the same values, so a decision made from them is the same everywhere.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Context {
    /// The agreed time of the block, microseconds since the Unix epoch. It rises from block to
    /// block and is the only clock an application may look at.
    pub time: WallTime,
    /// The block in which this operation is executed. Where a new committee went on from an earlier
    /// one's state, its blocks are numbered on.
    pub sequence: Sequence,
    /// The operation's place among the results of that block, from 0. `(sequence, position)` names
    /// it for ever.
    pub position: u32,
    /// The key of the session that ordered it.
    pub session: PublicKey,
    /// Who wrote it: the session's key, unless the operation carries an author's own signature. Use
    /// this one to decide who may do what.
    pub author: PublicKey,
}

/// A replicated application: a deterministic function from operations to state and answers.
///
/// Every replica calls [`apply`](Application::apply) with the same operations in the same order and
/// must end up with the same state. So no clock, no randomness, no thread, no file, no `HashMap`
/// iteration in here: only `context`, `operation` and `state`. Nothing is to be remembered in
/// `self`, behind a `Mutex` or otherwise: it would not be there after a restart, nor on a replica
/// that fetched its state. Sums that overflow panic in one build and wrap in another, and
/// `f64::sin` and its like differ between machines: use `checked_add`, and whole numbers.
///
/// What breaks this is found by [`Sandbox`](crate::Sandbox) in your own tests, and by replicas that
/// are built with debug assertions, which run each operation twice and say so in their log.
/// Otherwise a replica that differs from the others repairs its state again and again; and where
/// all differ, nothing in that block has an outcome any more, whoever submitted it.
///
/// # New versions
///
/// A new version of your program must do with each operation what the old one did. Replicas execute
/// their last blocks again when they start, also after all of them were stopped; and while two of
/// four follow the old rules and two the new ones, clients are told one thing or the other, and
/// soon nothing at all. So let the state say which rules hold, keep the old ones in the program,
/// and switch with an operation, once all members run the new version:
///
/// ```
/// # use outvote_ledger::{Answer, StateWriter};
/// # fn apply_first(_: &[u8], _: &mut StateWriter<'_>) -> Answer { Answer::done(Vec::new()) }
/// # fn apply_second(_: &[u8], _: &mut StateWriter<'_>) -> Answer { Answer::done(Vec::new()) }
/// fn apply(operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
///     match state.get(b"rules") {
///         // For its operation "use the second rules" it puts `rules`.
///         None => apply_first(operation, state),
///         Some(_) => apply_second(operation, state),
///     }
/// }
/// ```
///
/// # Example
///
/// ```
/// # use outvote_ledger as outvote;
/// use outvote::{Answer, Application, Context, StateReader, StateWriter};
///
/// /// Counts how often it was called.
/// struct Counter;
///
/// impl Application for Counter {
///     fn apply(&self, _: &Context, _: &[u8], state: &mut StateWriter<'_>) -> Answer {
///         let number = |bytes: Vec<u8>| u64::from_le_bytes(bytes.try_into().unwrap_or_default());
///         let count = state.get(b"count").map_or(0, number);
///         state.put(b"count", &(count + 1).to_le_bytes());
///         Answer::done((count + 1).to_le_bytes().to_vec())
///     }
///     fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
///         Answer::done(state.get(b"count").unwrap_or_default())
///     }
/// }
/// ```
pub trait Application: Send + 'static {
    /// Applies one operation. Must be deterministic: same state, same context, same bytes give the
    /// same effect and the same answer.
    ///
    /// An operation has its whole effect or none: when the answer is [`Answer::Refused`], when a
    /// key or value is longer than allowed, when there is no room for the answer, or when this
    /// function panics, everything it wrote is undone. A panic is answered as a refusal with the
    /// code `application-panicked`, the same on every replica.
    ///
    /// Nothing undoes a loop without end, a stack that overflows or memory that is used up:
    /// anybody's operation can then end all replicas at once, and again whenever they start. Bound
    /// what you do by the operation's length.
    ///
    /// That goes for what you read as well. Replicas count operations and not how long each takes:
    /// a request may hold a thousand, and some hundred thousand may wait. Where a few bytes have a
    /// value of 1 MiB read, that is a minute for which everybody else waits.
    ///
    /// Answers are kept with their block. Up to 256 bytes always have room; the longer ones of a
    /// request may have 1 MiB together (`answers-too-long`), and those of a block 16 MiB
    /// (`no-room-for-answer`). Whoever reads much does it with a question that needs no order, or
    /// in pages.
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer;

    /// Answers a question without changing anything.
    fn query(&self, question: &[u8], state: &StateReader<'_>) -> Answer;

    /// Whether you would keep what this operation says from strangers ([`StateWriter::conceal`]).
    /// You are asked about questions in the order, and about operations that you are not given to
    /// apply, since they came too early, or twice: they stand in a block all the same.
    fn conceals(&self, _operation: &Operation, _state: &StateReader<'_>) -> bool {
        false
    }

    /// A name of your choice, such as `"counter"`, that each replica's home keeps. From then on
    /// that home refuses to serve any other application, which would take this one's state for its
    /// own. It is to stay the same in all versions of your program.
    ///
    /// Without a name nothing is kept: a home goes on as it is, unless it belongs to an application
    /// that has one.
    fn application_name(&self) -> Option<&str> {
        None
    }

    /// The newest generation of your rules that this program knows, if you count them from 1. A
    /// `Cluster` in tests begins with it, and a replica refuses a committee that began with a newer
    /// one. [`StateReader::members`] leads to the committee and its `initial_rules()`.
    fn newest_rules(&self) -> Option<u16> {
        None
    }
}
