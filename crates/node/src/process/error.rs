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
    #[error(
        "cannot read {path}: {source}. Create the home with `outvote init`, or name the right one with --home"
    )]
    Read {
        /// The path of the file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// A text file contains bytes that are not valid text.
    #[error(
        "{path}, line {line}: there are bytes that are no text. Save the file as UTF-8, or put it back from a copy"
    )]
    NotText {
        /// The path of the file.
        path: PathBuf,
        /// The line number, starting at 1.
        line: usize,
    },
    /// A file exceeds the size limit for its type.
    #[error(
        "{path} is longer than the {bytes_max} bytes that it may have: is it the right file? Put that in its place"
    )]
    TooLong {
        /// The path of the file.
        path: PathBuf,
        /// The size limit in bytes.
        bytes_max: u64,
    },
    /// A file or directory cannot be written.
    #[error("cannot write {path}: {source}. Check the folder's permissions and the free space")]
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
    #[error("the configuration that this program gives its replica is wrong: {0}")]
    Unsound(String),
    /// The program was built with `panic = "abort"`, so it could not survive a panic in the
    /// application.
    #[error(
        "this program is built with panic = \"abort\": one operation on which the application panics would end all replicas, and again at \
         each start. Take that line out of the profile in Cargo.toml"
    )]
    PanicsAbort,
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
        "cannot read {path}: {source}. Every member installs the file that `outvote committee create` made as config/committee.toml. \
         To join a running cluster, copy that file from any member"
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
        "the key {key} of this home is not in {committee}: install the committee file that names it, or have a member propose this machine with `outvote committee add`. \
         A member whose machine was wiped puts its own keys/ back from a copy"
    )]
    NotAMember {
        /// The consensus key in hexadecimal.
        key: String,
        /// The committee file.
        committee: PathBuf,
    },
    /// This replica has left the committee and deleted its consensus key.
    #[error(
        "{home} has left its cluster and no longer has a consensus key, so there is nothing to start. To become a member again, run \
         `outvote init` with a new directory. Keep this directory if its client/ holds chat keys; `outvote doctor` lists them"
    )]
    Left {
        /// The replica directory.
        home: PathBuf,
    },
    /// This replica's consensus key is in the committee, but with a different link key.
    #[error(
        "the link key {found} of this home is not the link_key {expected} that {committee} has for member {member}: restore \
         keys/link.key from a backup. If it is lost, the members must replace this replica (`outvote committee replace`)"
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
    /// Earlier versions returned this for crash-tolerant ("federated") mode, which they did not
    /// support. This version supports both modes.
    #[error("mode \"federated\" is not part of this version")]
    Federated,
    /// An address cannot be bound, usually because it is in use.
    #[error(
        "cannot listen on {address}: {source}. Stop the program that holds it, or change `{key}` in config.toml"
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
    #[error("cannot watch a socket: {0}. Raise the limit on open files (ulimit -n)")]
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
        "the table {table} of the archive is damaged: {reason}. Move data/state.redb away, and keep it; the replica then fetches the \
         state from the others, and needs data/log as it is. Where there are no others, put the latest copy of the whole data/ back"
    )]
    Archive {
        /// The name of the corrupt table.
        table: &'static str,
        /// A description of the corruption.
        reason: String,
    },
    /// Another process that started earlier is voting with the same keys (D27).
    #[error(
        "another process with the keys of this replica runs, and was started {earlier_s} seconds before this one; replica \
         {shown_by} has its statement. This one ends, since two with one key count as a liar. If this is the one that is to run, stop the \
         other one first and take its home, the later of the two; if nobody here started the other one, the keys were copied, and whoever has \
         them can vote in its name: give this member a new home, with `outvote committee replace`"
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
    #[error("{path} is not empty: `init` never overwrites keys. Choose another folder")]
    HomeExists {
        /// The path of the directory.
        path: PathBuf,
    },
    /// The operating system's random number generator failed.
    #[error("no random bytes from the system: {0}. Keys are never made without them")]
    Randomness(String),
    /// The write-ahead log contains a record that this program cannot decode.
    #[error(
        "record {index} of the log cannot be read: {reason}. Was it written by a newer program? Use that one"
    )]
    Record {
        /// The index of the record.
        index: u64,
        /// The decoding error.
        reason: String,
    },
    /// The latest persisted voting state in the log cannot be decoded.
    #[error(
        "promise {counter} in the log cannot be read: {reason}. Was it written by a newer program? Use that one, and leave \
         data/log as it is: without its promises this replica never votes again"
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
    #[error("a thread panicked, so the node stops; please report the message above. A restart is safe")]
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
