//! Errors for key files and committees. Each message says what failed, where, and how to fix it.

use crate::shell::shell_word;
use outvote_types::{QuorumError, ReplicaId};
use std::path::PathBuf;

/// An error while reading or writing a key file.
#[derive(Debug, thiserror::Error)]
pub enum KeyFileError {
    /// The key file does not exist.
    #[error(
        "no key file at {path}: point --home at the folder that holds it, or put it back from a copy. `outvote init` makes keys only \
         together with a new home"
    )]
    Missing {
        /// The path of the missing file.
        path: PathBuf,
    },
    /// The file already exists. Key files are never overwritten.
    #[error(
        "{path} exists already and a key is never overwritten: move it away first if you mean to replace it"
    )]
    Exists {
        /// The path of the existing file.
        path: PathBuf,
    },
    /// The file's permissions allow access by other users.
    #[error(
        "{path} holds a secret key and its mode is {mode:04o}, so others may read it: run `chmod 600 {}`. \
         Whoever has read it meanwhile can sign in its name",
        shell_word(path)
    )]
    TooOpen {
        /// The path of the key file.
        path: PathBuf,
        /// The file's permission bits.
        mode: u32,
    },
    /// The file belongs to another user.
    #[error(
        "{path} belongs to user {owner}, but this process runs as user {us}: run this as its owner, with `sudo -u '#{owner}'` before the \
         command. Only if all of that folder is to belong to user {us} from now on, change its owner (`chown -R`)"
    )]
    Foreign {
        /// The path of the key file.
        path: PathBuf,
        /// The user ID of the file's owner.
        owner: u32,
        /// This process's user id.
        us: u32,
    },
    /// The file does not contain a valid key.
    #[error(
        "{path} is no key file: {reason}; put it back from a copy. Another key cannot take its place: members and people are known by \
         theirs"
    )]
    Malformed {
        /// The path of the key file.
        path: PathBuf,
        /// A description of the problem.
        reason: &'static str,
    },
    /// The file contains a key for a different role.
    #[error(
        "{path} holds a {found} key where a {expected} key belongs: the files were swapped; put them back"
    )]
    WrongRole {
        /// The path of the key file.
        path: PathBuf,
        /// The role named in the file.
        found: String,
        /// The role that the caller expected.
        expected: &'static str,
    },
    /// The operating system reported an I/O error.
    #[error(
        "cannot {doing} the key file {path}: {source}; check the folder's owner, permissions and free space"
    )]
    Io {
        /// The path of the key file.
        path: PathBuf,
        /// The operation that failed.
        doing: &'static str,
        /// The underlying I/O error.
        source: std::io::Error,
    },
}

/// The reason why a committee is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommitteeError {
    /// Too few or too many members.
    #[error(transparent)]
    Size(#[from] QuorumError),
    /// A member's key is malformed or weak, so no honest key generator could have produced it.
    #[error(
        "the {which} key of member {member} is unusable (small order, not canonical, or no point of the curve): \
         ask that member for the key that its own `outvote init` printed"
    )]
    UnusableKey {
        /// The member with the invalid key.
        member: ReplicaId,
        /// Which of the member's keys is invalid: `consensus` or `link`.
        which: &'static str,
    },
    /// The same key appears twice.
    #[error(
        "member {member} repeats a key that another entry already uses: every member needs its own two keys"
    )]
    DuplicateKey {
        /// The member with the second occurrence of the key.
        member: ReplicaId,
    },
    /// A checkpoint setting is zero.
    #[error("{key} is 0: use a positive {example}")]
    NoCheckpoints {
        /// The name of the setting.
        key: &'static str,
        /// A description of a valid value, with an example.
        example: &'static str,
    },
}
