//! The node's error type. Each message says what failed, where, and how to fix it.

use outvote_types::ReplicaId;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

/// Formats a line number for an error message. Returns an empty string for line 0.
fn at(line: usize) -> String {
    if line == 0 { String::new() } else { format!(", line {line}") }
}

/// An error in starting or running a replica.
#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    /// A file cannot be read.
    #[error("cannot read {path}: {source}. Create the replica directory first, or check its path")]
    Read {
        /// The path of the file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// A text file contains bytes that are not valid text.
    #[error(
        "{path}, line {line}: the text is not valid UTF-8. Save the file as UTF-8, or restore it from a \
         backup"
    )]
    NotText {
        /// The path of the file.
        path: PathBuf,
        /// The line number, starting at 1.
        line: usize,
    },
    /// A file exceeds the size limit for its type.
    #[error("{path} is longer than the limit of {bytes_max} bytes: replace it with the right file")]
    TooLong {
        /// The path of the file.
        path: PathBuf,
        /// The size limit in bytes.
        bytes_max: u64,
    },
    /// A file or directory cannot be written.
    #[error("cannot write {path}: {source}. Check the directory's permissions and the free space")]
    Write {
        /// The path of the file or directory.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// A configuration file is invalid.
    #[error("{path}{}: {message}", at(*line))]
    Config {
        /// The path of the file.
        path: PathBuf,
        /// The line number, starting at 1, or 0 if the error concerns the whole file.
        line: usize,
        /// A description of the problem and how to fix it.
        message: String,
    },
    /// An environment variable that overrides a configuration key is invalid.
    #[error("environment variable {variable}: {message}")]
    Environment {
        /// The name of the variable.
        variable: String,
        /// A description of the problem and how to fix it.
        message: String,
    },
    /// A configuration that was built in code is invalid.
    #[error("the replica configuration that this program supplies is invalid: {0}")]
    Unsound(String),
    /// The program was built with `panic = "abort"`, so it could not survive a panic in the
    /// application.
    #[error(
        "this program is built with panic = \"abort\", so one operation that makes the application panic \
         would crash every replica, and again on each restart. Remove that setting from the profile \
         in Cargo.toml"
    )]
    PanicsAbort,
    /// The program was built without overflow checks, so a command could store a wrong number.
    #[error(
        "this program is built without overflow checks, so an overflow in the application would store a \
         wrong number instead of rejecting the command. Add `overflow-checks = true` under \
         `[profile.release]` in Cargo.toml"
    )]
    OverflowWraps,
    /// The committee file is invalid.
    #[error("{path}: {error}")]
    Committee {
        /// The path of the file.
        path: PathBuf,
        /// The defect in the file.
        error: outvote_session::CommitteeFileError,
    },
    /// The committee file is missing or unreadable.
    #[error(
        "cannot read {path}: {source}. The replica has not joined a cluster yet, so call `setup::join` \
         before you start it"
    )]
    NoCommittee {
        /// The path of the file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// A key file is missing, invalid or insecure.
    #[error(transparent)]
    Key(#[from] outvote_crypto::KeyFileError),
    /// This replica's keys are not in the committee.
    #[error(
        "this replica's key {key} is not in {committee}: install the committee file that lists it, or \
         have a member propose this replica as a new member. If this is a member whose \
         disk was wiped, restore keys/ from a backup"
    )]
    NotAMember {
        /// The consensus key in hexadecimal.
        key: String,
        /// The committee file.
        committee: PathBuf,
    },
    /// This replica has left the committee and deleted its consensus key.
    #[error(
        "{home} has left its cluster and no longer has a consensus key, so there is nothing to start. \
         To become a member again, create a new replica directory. Keep this one if it holds users' keys"
    )]
    Left {
        /// The replica directory.
        home: PathBuf,
    },
    /// This replica's consensus key is in the committee, but with a different link key.
    #[error(
        "this replica's link key {found} does not match the link_key {expected} that {committee} lists \
         for member {member}: restore keys/link.key from a backup. If it is lost, the members must \
         replace this replica, whose number is {member}, with a newly created replica"
    )]
    WrongLinkKey {
        /// The member that has this consensus key.
        member: ReplicaId,
        /// The link key in the committee file, in hexadecimal.
        expected: String,
        /// The link key in the replica directory, in hexadecimal.
        found: String,
        /// The committee file.
        committee: PathBuf,
    },
    /// An address cannot be bound, usually because it is in use.
    #[error(
        "cannot listen on {address}: {source}. Stop the program that uses this address, or change \
         `{key}` in config.toml"
    )]
    Listen {
        /// The address that could not be bound.
        address: SocketAddr,
        /// The configuration key that sets the address.
        key: &'static str,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// A listening socket cannot be registered with the async runtime.
    #[error(
        "cannot register a listening socket with the async runtime: {0}. Raise the limit on open files \
         (ulimit -n)"
    )]
    Socket(io::Error),
    /// The storage layer failed or refused an operation.
    #[error(transparent)]
    Storage(#[from] outvote_storage::StorageError),
    /// The ledger failed while executing blocks or accessing the state.
    #[error(transparent)]
    Execution(outvote_ledger::ExecutionError),
    /// The block archive is corrupt. The message does not suggest restoring a backup if there are
    /// other replicas, because an old copy of the log would permanently make this replica a
    /// non-voting observer (D18).
    #[error(
        "the block archive's table {table} is damaged: {reason}. Move data/state.redb away and keep it, \
         but leave data/log unchanged; the replica will fetch the state from the others. If there are \
         no other replicas, the next start then says how to recover"
    )]
    Archive {
        /// The name of the corrupt table.
        table: &'static str,
        /// A description of the corruption.
        reason: String,
    },
    /// Another process that started earlier is voting with the same keys (D27).
    #[error(
        "another process with the keys of this replica runs, and started {earlier_s} seconds before this \
         one (reported by replica {shown_by}). This process is exiting, because two processes with one \
         key count as a liar. To keep this process, stop the other process first and use its replica \
         directory, which is more recent. If you did not start the other process, the keys were copied \
         and someone else can vote as this replica: have the other members replace it with one that has \
         new keys"
    )]
    RunsTwice {
        /// The replica that provided the proof.
        shown_by: ReplicaId,
        /// How many seconds earlier the other process claims to have started.
        earlier_s: u64,
    },
    /// The network transport failed.
    #[error(transparent)]
    Transport(#[from] outvote_transport::TransportError),
    /// The directory for a new replica is not empty.
    #[error("{path} is not empty, and keys are never overwritten. Choose another directory")]
    HomeExists {
        /// The path of the directory.
        path: PathBuf,
    },
    /// The operating system's random number generator failed.
    #[error("cannot generate keys, because the operating system provided no random bytes: {0}")]
    Randomness(String),
    /// The write-ahead log contains a record that this program cannot decode.
    #[error("cannot read record {index} of the log: {reason}. If a newer version wrote it, use that version")]
    Record {
        /// The index of the record.
        index: u64,
        /// The decoding error.
        reason: String,
    },
    /// The latest persisted voting state in the log cannot be decoded.
    #[error(
        "cannot read voting state {counter} in the log: {reason}. If a newer version wrote it, use that \
         version. Leave data/log unchanged, because this replica can never vote again without its \
         voting state"
    )]
    Promise {
        /// The counter of the voting state record.
        counter: u64,
        /// The decoding error.
        reason: String,
    },
    /// The committee is too small or too large.
    #[error(transparent)]
    Size(outvote_types::QuorumError),
    /// One of the node's threads panicked, which indicates a bug in Outvote.
    #[error(
        "a thread panicked, so the replica is stopping; please report the message above. It is safe to restart"
    )]
    Panicked,
    /// A thread could not be started.
    #[error("cannot start a thread: {0}. Raise the limit on processes (ulimit -u)")]
    Thread(io::Error),
}

impl From<outvote_ledger::ExecutionError> for NodeError {
    fn from(error: outvote_ledger::ExecutionError) -> Self {
        match error {
            outvote_ledger::ExecutionError::Archive { table, reason } => Self::Archive { table, reason },
            other => Self::Execution(other),
        }
    }
}

impl From<outvote_wal::WalError> for NodeError {
    fn from(error: outvote_wal::WalError) -> Self {
        match error {
            outvote_wal::WalError::Storage(error) => Self::Storage(error),
            outvote_wal::WalError::Record { index, reason } => Self::Record { index, reason },
            outvote_wal::WalError::Promise { counter, reason } => Self::Promise { counter, reason },
        }
    }
}
