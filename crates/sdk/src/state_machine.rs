//! The `StateMachine` trait, which users implement to define a typed application.

use crate::adapter::TypedApplication;
use crate::codec::{Codec, CodecError, encode_after};
use crate::table::TableList;
use outvote_application::{Account, Answer, BlobAccess, Context, KeptBlob, Logic, StateReader, StateWriter};
use outvote_types::{BlobId, PublicKey};
use std::fmt::Debug;

/// The first byte of a command's output, and of a query's response. Queries that go through
/// consensus appear in blocks, and their bytes may look like a command. Only the result, which a
/// client cannot choose, reliably tells the two apart.
const OUTPUT_TAG: u8 = 0;
const RESPONSE_TAG: u8 = 1;

/// A replicated application, written with your own types.
///
/// Every replica calls [`apply`](Self::apply) with the same commands in the same order, and must
/// arrive at the same state. Keep your code deterministic:
///
/// - Use only the context, the command and the state. Take the time from `context.time`. Do not use
///   clocks, randomness, files or the iteration order of a `HashMap`.
/// - Keep all data in [`Table`](crate::Table)s. Data in `self` is lost when a replica restarts.
/// - Use integers, because functions such as `f64::sin` differ between machines. An overflow
///   rejects the command, like any other panic.
///
/// `TypedSandbox` and debug builds run each command repeatedly and report any
/// difference. Each associated type must derive `Serialize` and `Deserialize`. Use `()` for those
/// that you do not need.
///
/// # Rejections
///
/// A command is atomic, and its failure never affects other commands. All of its writes are rolled
/// back if `apply` returns an error, or if every replica rejects it with one of these codes:
///
/// | Code | Cause |
/// | --- | --- |
/// | `application-error` | Your own error. A client on bytes gets it encoded, in hexadecimal |
/// | `malformed-input` | The bytes do not decode as a `Command` or `Query` |
/// | `not-a-member` | The key is not among the members of a `Peer`'s group |
/// | `types-changed` | The query comes from a client with another `QUERY_VERSION` |
/// | `application-panicked` | Your code panicked. Each replica logs the panic's message |
/// | `unencodable-result` | The output, response or error cannot be encoded |
/// | `answer-too-long` | The output or response exceeds 1 MiB, or the error about 2 KiB |
/// | `rejected-by-operators` | The command never finished, so the operators ran `reject` |
///
/// [`Table`](crate::Table) lists the codes for failed reads and writes. Replicas cannot interrupt
/// an infinite loop or limit your memory, so keep the work for each command small.
pub trait StateMachine: Sized + Send + 'static {
    /// A request to change the state, usually an enum. It may have at most 68 KiB when encoded.
    type Command: Codec;
    /// The result of a successful command. In a private application, only its sender sees it.
    type Output: Codec;
    /// A request to read the state. It may have at most 64 KiB when encoded.
    type Query: Codec;
    /// The result of a successful query.
    type Response: Codec;
    /// Your reason for rejecting a command or query, such as an enum or a `String`.
    type Error: Codec + Debug;

    /// Set this to false to let any client that can reach the replicas read all commands and
    /// [subscribe](crate::TypedClient::subscribe) to them.
    ///
    /// By default, replicas tell a client only about its own commands: nobody else learns their
    /// content, output, rejection or author. Queries prove the client's key, so
    /// use [`StateReader::caller`] to decide what each client may read, and
    /// [`watch`](crate::TypedClient::watch) for live updates. This is not encryption: the replicas'
    /// operators still see everything.
    const PRIVATE: bool = true;

    /// Whether the typed client proves its key with queries and blob transfers. Set this to true
    /// to use [`StateReader::caller`] in an application that is not private.
    const IDENTIFIES_CALLERS: bool = Self::PRIVATE;

    /// Set this to true if every member of a `Peer`'s group may see every command, including those
    /// that `apply` will reject. Members who are online then show each other's commands as
    /// unconfirmed while there is no quorum, and voters carry them on after their authors have
    /// left.
    ///
    /// Keep the default if your query hides anything from some members.
    const SHARES_COMMANDS: bool = false;

    /// The rules version from which a `Peer`'s group can get a list of members if it was founded
    /// without one, as before release 0.3. A new group does not need this.
    ///
    /// Raise [`RULES`](Self::RULES), set this to the new number, and never change it. An earlier
    /// number could make replicas disagree about the blocks that an older program has executed.
    const MEMBERS_SINCE: Option<u16> = None;

    /// The age by which replicas erase old commands and deleted rows from their files, unless an
    /// operator sets `limits.forget_after`. The tables stay, but older receipts and subscriptions
    /// from the start become unavailable. `None` keeps everything. A new value also applies to
    /// existing clusters, so tell their operators before they upgrade.
    const FORGET_AFTER: Option<std::time::Duration> = None;

    /// The newest rules version that this program supports. Raise it to change the behaviour of a
    /// running cluster, and keep the old behaviour for as long as
    /// [`state.rules()`](crate::table::ReadState::rules) returns the old number.
    ///
    /// The replicas switch by themselves once all of them run the new program, or a week after a
    /// quorum does. A switch cannot be undone. A new cluster starts with the newest rules.
    const RULES: u16 = 1;

    /// Raise this when you make an [incompatible change](crate::codec) to `Query` or `Response`.
    /// Clients that were built with another number then get
    /// [`CallError::TypesChanged`](crate::CallError::TypesChanged) instead of misreading responses.
    ///
    /// A changed response needs a new [logic](Self::logic) name, which `logic!()` gives it, because
    /// a lying leader can put a query into a block. [Rules](Self::RULES) after version 1 reject
    /// such queries.
    const QUERY_VERSION: u16 = 1;

    /// Executes a command. `context.author` is the verified public key of its sender.
    ///
    /// # Errors
    /// Return an error to reject the command and roll back its writes.
    fn apply(
        &self,
        context: &Context,
        command: Self::Command,
        state: &mut StateWriter<'_>,
    ) -> Result<Self::Output, Self::Error>;

    /// Answers a query. Any client that can reach the replicas may send one, and
    /// [`StateReader::caller`] identifies it. Other clients see neither the query nor its response.
    ///
    /// # Errors
    /// Return an error to reject the query.
    fn query(&self, query: Self::Query, state: &StateReader<'_>) -> Result<Self::Response, Self::Error>;

    /// Names the code behind `apply`, so that you can change it and upgrade the replicas in any
    /// order. Return [`outvote::logic!()`](crate::logic), or see [`Logic`] for the alternatives.
    fn logic(&self) -> Logic;

    /// Lists your tables, as in `tables.add(MESSAGES).add(USERS);`. Debug builds, the sandbox and
    /// a test `Cluster` fail if your code uses a table that is not listed.
    ///
    /// A replica records their types and the five associated types in `data/types.json`. It
    /// refuses to start if a later program makes an [incompatible change](crate::codec) to them.
    /// The commands `check-upgrade` and `state dump` of `outvote-operator` need this list too.
    ///
    /// - A replica without a record accepts any types. It only warns if a table's first entries do
    ///   not match them. Backups include the record, and so do snapshots since 0.2.
    /// - An older program is refused if it lacks a recorded variant. If that variant was never
    ///   used, delete the record to go back.
    /// - A field or variant with a new name and the same shape counts as renamed. Changes of
    ///   meaning, and swapped tuple items of the same type, are not detected.
    /// - A type that cannot be described is not checked, and causes a warning. Examples are types
    ///   with their own [`Codec`] or with `#[serde(alias)]`.
    fn tables(&self, tables: &mut TableList);

    /// Return a copy, such as `Some(Self)`, to run queries on their own threads, where a slow one
    /// delays no command. With the default, `None`, queries and commands share one thread. See
    /// [`Application::clone_for_queries`](crate::Application::clone_for_queries).
    ///
    /// Each query then reads a snapshot of the state after one block, and its signed response names
    /// that block. Keep the default if your `query` depends on anything that `apply` changes
    /// outside the state.
    ///
    /// - A replica has four query threads. On Linux, they have a low priority, so queries slow down
    ///   first on an overloaded machine.
    /// - The connection whose queries have used the least time goes next. One connection uses at
    ///   most three threads, and each caller on it uses one. Equal anonymous queries count as one
    ///   caller.
    /// - A query that finds no thread within 5 seconds is dropped, and its client asks again. A
    ///   query through `NodeHandle` waits for up to 60 seconds.
    /// - After 60 seconds, a query loses its snapshot and gets no response, and the replica logs an
    ///   error. A query that never returns keeps its thread until a restart, which `doctor` does
    ///   not report.
    /// - `blobs`, `may_access` and ordered queries still run on the thread that executes commands.
    fn clone_for_queries(&self) -> Option<Self> {
        None
    }

    /// Writes the state with which a new cluster starts, for example to name an administrator. It
    /// must write the same on every machine. See [`Application::init`](crate::Application::init).
    fn init(&self, _state: &mut StateWriter<'_>) {}

    /// Converts the state machine to the [`Application`](crate::Application) that a replica runs.
    fn into_application(self) -> TypedApplication<Self> {
        TypedApplication::new(self)
    }

    /// Returns a name that is recorded in each replica's directory, so that the directory cannot be
    /// opened by a different application. The name must never change.
    fn name(&self) -> Option<&str> {
        None
    }

    /// Returns the newest rules version of a program that switches its rules with its own command.
    /// See [`Application::newest_rules`](crate::Application::newest_rules). New programs should set
    /// [`RULES`](Self::RULES) instead. To adopt it later, keep this method unchanged, because the
    /// results of stored blocks depend on it. Use only higher numbers for `RULES`, or
    /// `into_application` panics.
    fn rules_version(&self) -> Option<u16> {
        None
    }

    /// Returns false to reject `command` exactly as an older program does that cannot decode it.
    ///
    /// Use this to add a command to a running cluster, where old and new replicas must agree during
    /// the upgrade. Append the variant to your enum, and return false for it until
    /// `state.rules()` reaches the new value of [`RULES`](Self::RULES).
    fn is_enabled(&self, _command: &Self::Command, _state: &StateReader<'_>) -> bool {
        true
    }

    /// Returns the account that a command by `author` counts against, such as
    /// `Account::named(user_name)`, or [`Account::Stranger`] for an unknown key. See
    /// [`Application::account_of`](crate::Application::account_of).
    fn account_of(&self, _author: &PublicKey, _command: &Self::Command, _state: &StateReader<'_>) -> Account {
        Account::Author
    }

    /// Returns true if this command deletes data. A replica whose disk is nearly full admits only
    /// such commands. The default is false.
    fn frees_space(&self, _command: &Self::Command, _state: &StateReader<'_>) -> bool {
        false
    }

    /// Lists the [blobs](crate::blobs) that replicas must keep: the first `limit` of them whose IDs
    /// are `from` or greater, in ascending order.
    ///
    /// Replicas accept uploads only for listed blobs, and delete every blob that is not listed.
    /// The default lists none. A replica that has blobs refuses to start with that default.
    fn blobs(&self, _from: BlobId, _limit: usize, state: &StateReader<'_>) -> Vec<KeptBlob> {
        outvote_application::no_blob_list(state)
    }

    /// Decides whether a client that presents `query` may upload or download a listed blob. Use
    /// [`StateReader::caller`] to restrict access. The default denies all transfers.
    fn may_access(&self, _query: Self::Query, _id: BlobId, _state: &StateReader<'_>) -> BlobAccess {
        BlobAccess::Denied
    }

    /// Returns the rejection for bytes that do not decode.
    ///
    /// Override this and the four encoding methods below only to keep the results of an existing
    /// [`Application`](crate::Application) byte for byte.
    fn malformed() -> Answer {
        // This text is replicated and must never change.
        Answer::refused(
            "malformed-input",
            "the command or query cannot be decoded; check that the client and the replicas use the same types",
        )
    }

    /// Encodes a command's output. The default is a zero byte followed by the value.
    ///
    /// # Errors
    /// Fails if the value cannot be encoded.
    fn encode_output(output: &Self::Output) -> Result<Vec<u8>, CodecError> {
        encode_after(&[OUTPUT_TAG], output)
    }

    /// Decodes a command's output. Returns `None` if the bytes are a query's response.
    ///
    /// # Errors
    /// Fails if the bytes are neither.
    fn decode_output(bytes: &[u8]) -> Result<Option<Self::Output>, CodecError> {
        match bytes {
            [OUTPUT_TAG, output @ ..] => Codec::from_bytes(output).map(Some),
            [RESPONSE_TAG, ..] => Ok(None),
            _ => Err(CodecError::invalid("the result is not a state machine's output")),
        }
    }

    /// Encodes a query's response. The default is the byte 1 followed by the value.
    ///
    /// # Errors
    /// Fails if the value cannot be encoded.
    fn encode_response(response: &Self::Response) -> Result<Vec<u8>, CodecError> {
        encode_after(&[RESPONSE_TAG], response)
    }

    /// Decodes a query's response.
    ///
    /// # Errors
    /// Fails if the bytes are not a response.
    fn decode_response(bytes: &[u8]) -> Result<Self::Response, CodecError> {
        match bytes {
            [RESPONSE_TAG, response @ ..] => Codec::from_bytes(response),
            _ => Err(CodecError::invalid("the result is not a state machine's response")),
        }
    }
}
