//! Errors for key files and committees. Each message says what failed, where, and how to fix it.

use outvote_types::{QuorumError, ReplicaId};
use outvote_util::shell::shell_word;
use std::path::PathBuf;

/// An error while reading or writing a key file.
#[derive(Debug, thiserror::Error)]
pub enum KeyFileError {
    /// The key file does not exist.
    #[error(
        "no key file at {path}: check the path of the replica directory, or restore the file from \
         a backup. Keys are generated only for a new directory"
    )]
    Missing {
        /// The path of the missing file.
        path: PathBuf,
    },
    /// The file already exists. Key files are never overwritten.
    #[error("{path} already exists, and key files are never overwritten: to replace it, move it away first")]
    Exists {
        /// The path of the existing file.
        path: PathBuf,
    },
    /// The file's permissions allow access by other users.
    #[error(
        "{path} holds a secret key, but its mode is {mode:04o}, so other users can read it: run `chmod \
         600 {}`. Anyone who has already read it can sign with this key",
        shell_word(path)
    )]
    TooOpen {
        /// The path of the key file.
        path: PathBuf,
        /// The file's permission bits.
        mode: u32,
    },
    /// On Windows, the file is outside the user's profile, whose access list protects keys.
    #[error(
        "{path} is outside your profile, so other users may be able to read this secret key: use a \
         directory within %USERPROFILE%, and move an existing one there"
    )]
    OutsideProfile {
        /// The path of the key file.
        path: PathBuf,
    },
    /// The file belongs to another user.
    #[error(
        "{path} belongs to user {owner}, but this process runs as user {us}: run the command as the \
         owner, with `sudo -u '#{owner}'`. Change the owner (`chown -R`) only if user {us} should own \
         the whole directory from now on"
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
        "{path} is not a valid key file: {reason}. Restore it from a backup; a new key cannot replace \
         it, because keys identify replicas and users"
    )]
    Malformed {
        /// The path of the key file.
        path: PathBuf,
        /// A description of the problem.
        reason: &'static str,
    },
    /// The file contains a key for a different role.
    #[error(
        "{path} holds a {found} key instead of a {expected} key: the key files were swapped, so swap \
         them back"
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
        "cannot {doing} the key file {path}: {source}; check the directory's owner, permissions and free \
         space"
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
        "the {which} key of member {member} is unusable (small order, not canonical, or not on the \
         curve): ask that member for the key in their public identity"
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
