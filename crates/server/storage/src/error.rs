//! Storage errors, with messages that tell the operator how to fix the problem.

use outvote_util::os::ErrorClass;
use std::fmt;
use std::io;
use std::sync::{Arc, OnceLock};

/// A storage failure, with the operation, the file, the cause and a suggested fix. It is cloneable
/// because a failed store keeps returning the same error.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StorageError {
    /// An operating system call failed.
    #[error("cannot {operation} {file}: {cause}")]
    Io {
        /// The failed operation, as a verb.
        operation: &'static str,
        /// The affected file or directory.
        file: String,
        /// The cause, whose message suggests a fix.
        cause: Cause,
    },
    /// Another process is using the directory.
    #[error("{folder} is in use by {holder}: stop it first, or use a different directory")]
    Locked {
        /// The locked directory.
        folder: String,
        /// The process that holds the lock, if known.
        holder: String,
    },
    /// The file was written by a newer version of this program.
    #[error(
        "{file} has format version {found}, but this program supports versions up to {known}: use a \
        newer program"
    )]
    Newer {
        /// The affected file.
        file: String,
        /// The file's format version.
        found: u32,
        /// The latest format version that this program can read.
        known: u32,
    },
    /// The database was written in an incompatible format by another version of this program.
    #[error(
        "{file} was written by another version of this program ({what}): start that version. \
         Alternatively, move the file away on one replica at a time, so that it is rebuilt from the \
         log and the other replicas. Never do this in a single-replica cluster"
    )]
    OtherFormat {
        /// The database file.
        file: String,
        /// A description of the file's format.
        what: String,
    },
    /// The file belongs to another replica or another cluster.
    #[error(
        "{file} belongs to another replica or another cluster: check that the data directories were not \
         swapped. If you restored keys from a backup into a newly created replica directory, move \
         that directory's data/ away"
    )]
    Foreign {
        /// The affected file.
        file: String,
    },
    /// The directory holds another cluster's data.
    #[error(
        "{folder} holds the data of cluster {found}, but the committee file is for cluster {expected}: \
         install the committee file that matches the data, or create a new replica directory with its \
         own keys for the other cluster"
    )]
    OtherOwner {
        /// The data directory.
        folder: String,
        /// The cluster that the data belongs to.
        found: String,
        /// The cluster that tried to open it.
        expected: String,
    },
    /// A file is corrupted.
    #[error("{file} is damaged at byte {offset}: {what}; {cure}")]
    Damaged {
        /// The corrupted file.
        file: String,
        /// The byte offset of the damage, if known.
        offset: u64,
        /// A description of the damage.
        what: String,
        /// The suggested fix.
        cure: &'static str,
    },
    /// Data was lost, and there is no other replica to restore it from.
    #[error(
        "{file} {what}. This is the only replica, so there is no other copy, and the remaining files \
         were left unchanged. {cure}"
    )]
    OnlyCopy {
        /// The affected file or directory.
        file: String,
        /// The problem, phrased to follow the file name in a sentence.
        what: String,
        /// The suggested fix.
        cure: String,
    },
    /// A value exceeds its size limit.
    #[error("{what} has size {size}, but the limit is {max}: {cure}")]
    TooLarge {
        /// A description of the value.
        what: &'static str,
        /// The actual size, in the same unit as `max`.
        size: u64,
        /// The maximum allowed size.
        max: u64,
        /// The suggested fix.
        cure: &'static str,
    },
    /// New voting state cannot be written, because this disk has lost earlier voting state.
    #[error(
        "the persisted voting state for this key is lost ({reason}), so this replica can only \
        observe from now on"
    )]
    PromiseLost {
        /// How the loss was detected.
        reason: String,
    },
    /// The first voting state record cannot be written, because the log is not empty.
    #[error("this log has already been used: a new log can be started only with a new key")]
    PromiseExists,
}

/// The reason why an operating system call failed. Its message suggests a fix.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cause {
    /// The disk is full, or the quota is exceeded.
    Full,
    /// The file system is mounted read-only.
    ReadOnly,
    /// Permission was denied.
    Denied,
    /// The file does not exist.
    Missing,
    /// The file already exists.
    Exists,
    /// The process has too many open files.
    OpenFiles,
    /// The file system does not implement the operation, as with a full flush on a network volume.
    Unsupported,
    /// A device failure or any other error, with the operating system's message.
    Device(String),
}

impl fmt::Display for Cause {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Full => formatter.write_str("the disk is full; free some space and start again"),
            Self::ReadOnly => {
                formatter.write_str("the file system is read-only; mount it writable and start again")
            }
            Self::Denied => {
                formatter.write_str("permission denied; give this user read and write access and start again")
            }
            Self::Missing => formatter.write_str("it does not exist; check the path, or restore the file"),
            Self::Exists => {
                formatter.write_str("it already exists; stop the other program that writes to this directory")
            }
            Self::OpenFiles => {
                formatter.write_str("too many open files; raise the limit (ulimit -n) and start again")
            }
            Self::Unsupported => formatter.write_str(
                "this file system does not support that; move the replica directory to a local disk",
            ),
            Self::Device(text) => {
                write!(
                    formatter,
                    "{text}; check the disk (cable, health status, system log), then start again"
                )
            }
        }
    }
}

impl From<&io::Error> for Cause {
    fn from(error: &io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => Self::Full,
            io::ErrorKind::ReadOnlyFilesystem => Self::ReadOnly,
            io::ErrorKind::PermissionDenied => Self::Denied,
            io::ErrorKind::NotFound => Self::Missing,
            io::ErrorKind::AlreadyExists => Self::Exists,
            _ if ErrorClass::of(error) == ErrorClass::OpenFiles => Self::OpenFiles,
            _ if ErrorClass::of(error) == ErrorClass::Unsupported => Self::Unsupported,
            _ if ErrorClass::of(error) == ErrorClass::MayBeInUse => Self::Denied,
            _ => Self::Device(error.to_string()),
        }
    }
}

impl StorageError {
    /// Wraps an I/O error with the failed operation and the affected file.
    pub(crate) fn io(operation: &'static str, file: impl fmt::Display, error: &io::Error) -> Self {
        Self::Io { operation, file: file.to_string(), cause: Cause::from(error) }
    }

    /// Like `io`, but takes a `Cause` directly.
    pub(crate) fn cause(operation: &'static str, file: impl fmt::Display, cause: Cause) -> Self {
        Self::Io { operation, file: file.to_string(), cause }
    }
}

/// Remembers the first failed write or sync, so that nothing is ever retried. After a failure the
/// disk's contents are unknown, and a retried fsync may report success for data that the operating
/// system has already discarded.
#[derive(Debug, Clone, Default)]
pub(crate) struct Poison(Arc<OnceLock<StorageError>>);

impl Poison {
    /// Returns the first failure, if there was one.
    pub(crate) fn check(&self) -> Result<(), StorageError> {
        // D20: a failed write or flush is fatal, and the node stops on this error.
        self.0.get().map_or(Ok(()), |error| Err(error.clone()))
    }

    /// Records the result's error if it is the first. Any error is replaced with that first one.
    pub(crate) fn keep<T>(&self, result: Result<T, StorageError>) -> Result<T, StorageError> {
        result.map_err(|error| self.0.get_or_init(|| error).clone())
    }
}
