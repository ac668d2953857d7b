//! The `Application` trait, which users implement to define their replicated state machine.

use crate::rules::RulesSwitch;
use crate::schema::{Schema, WriteCheck};
use crate::{Account, BlobAccess, KeptBlob, Logic, StateReader, StateWriter};
use outvote_types::{Answer, BlobId, Operation, PublicKey, Sequence, WallTime};

/// The inputs that an application may use besides the operation and the state. All honest replicas
/// see the same values, so decisions based on them are deterministic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Context {
    /// The block's agreed timestamp, in microseconds since the Unix epoch. It increases with every
    /// block, and it is the only clock that an application may use.
    pub time: WallTime,
    /// The number of the block in which this operation is executed. If the cluster was started from
    /// another cluster's snapshot, the numbering continues from there.
    pub sequence: Sequence,
    /// The operation's zero-based position among the block's results. The pair `(sequence,
    /// position)` identifies the operation permanently.
    pub position: u32,
    /// The public key of the session that submitted the operation.
    pub session: PublicKey,
    /// The public key of the operation's author. It equals `session` unless the operation carries a
    /// separate author's signature. Use this key for authorisation decisions.
    pub author: PublicKey,
}

/// A replicated state machine: your deterministic code that applies operations to the state and
/// answers queries.
///
/// Every replica calls [`apply`](Application::apply) with the same operations in the same order,
/// and must arrive at the same state. Follow these rules to keep it deterministic:
///
/// - Use only `context`, `operation` and `state`. Do not use clocks, randomness, threads or files,
///   and do not depend on the iteration order of a `HashMap`.
///
/// - Do not keep mutable data in `self`, even behind a `Mutex`. It would be missing after a
///   restart, and on a replica that got its state by state transfer.
///
/// - Use integers, because functions such as `f64::sin` differ between machines. An overflow
///   rejects the operation, like any other panic.
///
/// To find non-determinism, use `Sandbox` in your tests, or run replicas built
/// with debug assertions, which execute each operation twice and log any difference. If
/// non-determinism reaches production, a replica that diverges from the others repairs its state
/// again and again. If all replicas diverge, no request in that block gets an outcome, no matter
/// which client submitted it. The operator command `doctor` then reports the cause, and `rebuild`
/// computes the state again with your corrected program.
///
/// # New versions
///
/// [`logic`](Application::logic) names your code. You can therefore change `apply`, and install the
/// new program on the replicas in any order.
///
/// # Example
///
/// ```
/// # mod outvote {
/// #     pub use outvote_application::*;
/// #     macro_rules! logic { () => { Logic::named("counter") } }
/// #     pub(crate) use logic;
/// # }
/// use outvote::{Answer, Application, Context, Logic, StateReader, StateWriter};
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
///     fn logic(&self) -> Logic {
///         outvote::logic!()
///     }
/// }
/// ```
pub trait Application: Send + 'static {
    /// Applies one operation to the state and returns its result. This must be deterministic: the
    /// same state, context and operation must give the same writes and the same result.
    ///
    /// Operations are atomic. All of an operation's writes are rolled back if it returns
    /// [`Answer::Refused`], if a key or value exceeds its size limit, if the result exceeds the
    /// limits below, or if this function panics. A panic becomes a rejection with the code
    /// `application-panicked`, identically on every replica.
    ///
    /// Replicas cannot interrupt an infinite loop, a stack overflow or memory exhaustion. Any
    /// client's operation that triggers one stops all replicas at once, and again at every restart.
    /// They name that operation, and stay down until you correct the program or every operator runs
    /// the command `reject`. Its result is then a rejection with the code `rejected-by-operators`.
    /// Keep the work that you do proportional to the length of the operation.
    ///
    /// The same applies to reads. Replicas limit the number of operations, but not their running
    /// time. A request may contain a thousand operations, and a few hundred thousand may be queued.
    /// If a tiny operation can make you read a 1 MiB value, an attacker can stall all other clients
    /// for a minute.
    ///
    /// Results are stored with their block, so their size is limited. A result of up to 256 bytes
    /// is always allowed. Longer results may total 1 MiB per request (error code
    /// `answers-too-long`) and 16 MiB per block (`no-room-for-answer`). To read a lot of data, use
    /// a query, which normally bypasses consensus, or paginate.
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer;

    /// Answers a read-only query from the current state.
    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer;

    /// Names the code behind `apply`, so that replicas never run two versions of it side by side.
    /// Return `outvote::logic!()`, or see [`Logic`] for the alternatives.
    fn logic(&self) -> Logic;

    /// Returns a copy of the application for one of the replica's query threads. Queries then run
    /// on a snapshot of the state while later blocks are executed, so a slow one delays no write.
    /// Replicas call only [`query`](Self::query) on a copy.
    ///
    /// With the default, `None`, queries run between blocks on the thread that executes them. Keep
    /// the default if `query` depends on anything that `apply` changes outside the state.
    fn clone_for_queries(&self) -> Option<Box<dyn Application>> {
        None
    }

    /// Writes the state with which a new cluster starts, for example to name an administrator. It
    /// may also schedule timers. The default writes nothing.
    ///
    /// The writes take effect once, before the first block. They do not apply to a cluster that
    /// continues from a snapshot, or that was created by a program whose `init` wrote nothing.
    ///
    /// This method may be called several times, always on an empty state without a committee. It
    /// must write the same on every machine, including the one that creates the committee file.
    /// That file records a digest of the writes. A replica that has executed no block yet, such as
    /// a new member, refuses to start if its own writes differ.
    fn init(&self, _state: &mut StateWriter<'_>) {}

    /// Returns true if this operation's payload should be hidden from other clients, as with
    /// [`StateWriter::conceal`]. The default is false.
    ///
    /// This is called for operations that appear in a block without being passed to `apply`:
    /// those that arrived too early or twice, and queries that went through consensus. Replicas
    /// hide such a query and its response from other clients, whatever this method returns.
    fn conceals(&self, _operation: &Operation, _state: &StateReader<'_>) -> bool {
        false
    }

    /// Returns the account that an operation by `author` counts against. Rejected operations are
    /// stored too, so each account has a budget for them, and all strangers share a small one. A
    /// replica answers "busy" while the budget is used up, and the client tries again.
    ///
    /// Return [`Account::Named`] only if the author has a right to that account, and keep this
    /// method cheap. A replica may reuse the account for the author's next operations. The result
    /// is local policy, so you may change it without a new rules version.
    fn account_of(&self, _author: &PublicKey, _operation: &[u8], _state: &StateReader<'_>) -> Account {
        Account::Author
    }

    /// Returns true if this operation deletes data. A replica whose disk is nearly full admits only
    /// such operations. The default is false.
    fn frees_space(&self, _operation: &[u8], _state: &StateReader<'_>) -> bool {
        false
    }

    /// Returns the age by which replicas erase old commands and deleted data from their files,
    /// unless an operator sets `limits.forget_after`. The current state stays, but older receipts
    /// and subscriptions from the start become unavailable. The default, `None`, keeps everything.
    ///
    /// `initial_rules` is the rules version with which the cluster was founded. Use it to leave
    /// existing clusters as they are.
    fn forget_after(&self, _initial_rules: u16) -> Option<core::time::Duration> {
        None
    }

    /// Returns false to let any client that can reach the replicas read all operations and results.
    ///
    /// By default, replicas tell a client only about its own requests. They serve no block stream,
    /// and nobody else gets a request's outcome, receipt or nonce. Use [`StateReader::caller`] to
    /// decide what a query may see. This is not encryption: operators still see everything.
    fn is_private(&self) -> bool {
        true
    }

    /// Like [`is_private`](Self::is_private), for a demo cluster or a test cluster.
    #[doc(hidden)]
    fn is_private_in_demo(&self) -> bool {
        self.is_private()
    }

    /// Returns a name of your choice, such as `"counter"`, which is recorded in each replica's
    /// directory. That directory then refuses to run any other application, which would
    /// misinterpret the state. The name must stay the same in all versions of your program.
    ///
    /// The default, `None`, records no name. An application without a name can use any replica
    /// directory that does not belong to a named application.
    fn application_name(&self) -> Option<&str> {
        None
    }

    /// Describes the types of a `StateMachine`. An application on bytes has none.
    #[doc(hidden)]
    fn schema(&self) -> Option<Schema> {
        None
    }

    /// Returns the means to approve newer rules, if the replica should do so by itself.
    #[doc(hidden)]
    fn rules_switch(&self) -> Option<Box<dyn RulesSwitch>> {
        None
    }

    /// Sets how a `StateMachine` treats an unlisted table, and values that it could not read back.
    #[doc(hidden)]
    fn set_write_check(&mut self, _check: WriteCheck) {}

    /// Returns the newest rules version that this program supports, counting from 1, or `None` if
    /// you do not version your rules.
    ///
    /// A test `Cluster` starts with this version, and a replica rejects a committee that started
    /// with a newer one. To find a cluster's initial version, get the committee from
    /// [`StateReader::members`] and call its `initial_rules()`.
    fn newest_rules(&self) -> Option<u16> {
        None
    }

    /// Lists the blobs that replicas must keep: the first `limit` of them whose IDs are `from` or
    /// greater, in ascending order. Blobs are large values that are stored outside the log.
    ///
    /// Replicas accept uploads only for listed blobs, and delete every blob that is not listed.
    /// The default lists none. A replica that has blobs refuses to start with that default.
    fn blobs(&self, _from: BlobId, _limit: usize, state: &StateReader<'_>) -> Vec<KeptBlob> {
        crate::no_blob_list(state)
    }

    /// Decides which transfers of a listed blob a client may make. `query` holds the bytes that the
    /// client presented, and [`StateReader::caller`] identifies it. The default denies all
    /// transfers.
    fn may_access(&self, _query: &[u8], _id: BlobId, _state: &StateReader<'_>) -> BlobAccess {
        BlobAccess::Denied
    }
}
