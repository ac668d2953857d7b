//! The error type of commands: an exit code, and a message that says what failed and how to fix it.

use crate::common::following::STALE_COMMITTEE;
use crate::common::home_dir::{no_committee_hint, whole_cluster_hint};
use crate::common::output::note;
use crate::common::program_name;
use outvote::client::{ClientError, OutboxError};
use outvote::setup::SetupError;
use outvote_client_dir::Error;
use outvote_node::load_committee;
use std::fmt::Display;

/// The exit code for wrong usage or configuration.
pub const USAGE: u8 = 2;

/// The exit code for a request that the cluster rejected.
const REJECTED: u8 = 3;

/// The exit code for a request that was not committed in time.
const PENDING: u8 = 4;

/// The exit code for an interrupted measurement. Shells use the same code for a program ended by
/// Ctrl-C.
pub const STOPPED: u8 = 130;

/// A command's failure.
#[derive(Debug)]
pub struct Failure {
    code: u8,
    message: String,
}

impl Failure {
    /// Creates a general failure, with exit code 1.
    pub fn failed(message: impl Display) -> Self {
        Self { code: 1, message: message.to_string() }
    }

    /// Creates a usage or configuration error, with exit code 2.
    pub fn usage(message: impl Display) -> Self {
        Self { code: USAGE, message: message.to_string() }
    }

    /// Creates a failure for a request that the cluster rejected, with exit code 3.
    pub fn rejected(message: impl Display) -> Self {
        Self { code: REJECTED, message: message.to_string() }
    }

    /// Creates a failure for a request that was still pending at the deadline, with exit code 4.
    pub fn pending(message: impl Display) -> Self {
        Self { code: PENDING, message: message.to_string() }
    }

    /// Creates a failure for a command that the user interrupted, with exit code 130.
    pub fn stopped() -> Self {
        Self { code: STOPPED, message: "stopped".into() }
    }

    /// Returns the exit code.
    pub fn code(&self) -> u8 {
        self.code
    }

    /// Returns a failure with the same exit code and another message.
    #[must_use]
    pub fn with_message(self, message: impl Display) -> Self {
        Self { message: message.to_string(), ..self }
    }

    /// Returns true if the arguments or the settings are wrong.
    pub fn is_usage(&self) -> bool {
        self.code == USAGE
    }

    /// Returns true if the cluster rejected the request, so that retrying would not help.
    pub fn is_rejection(&self) -> bool {
        self.code == REJECTED
    }

    /// Returns true if the request may still be committed.
    pub fn is_pending(&self) -> bool {
        self.code == PENDING
    }

    /// Prints the message to stderr.
    pub fn print(&self) {
        // `note` escapes the message, which may quote untrusted text from a file or a replica.
        note(&format!("{}: {}", program_name::get(), program_name::with_whole_commands(&self.message)));
    }
}

impl Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.message)
    }
}

impl From<outvote::NodeError> for Failure {
    fn from(error: outvote::NodeError) -> Self {
        use outvote::NodeError::{
            Committee, Config, Environment, HomeExists, Key, Left, NoCommittee, NotAMember, NotText, Read,
            RunsTwice, Size, TooLong, WrongLinkKey,
        };
        if let Read { path, .. } = &error
            && let Some(hint) = whole_cluster_hint(path)
        {
            return Self::usage(hint);
        }
        match error {
            Committee { .. }
            | Config { .. }
            | Environment { .. }
            | HomeExists { .. }
            | Key(_)
            | Left { .. }
            | NoCommittee { .. }
            | NotAMember { .. }
            | NotText { .. }
            | Read { .. }
            // Exit code 2 stops a supervisor from restarting a duplicate process. Otherwise, once
            // the original is stopped for a move, the duplicate would take over with its outdated
            // copy of the data.
            | RunsTwice { .. }
            | Size(_)
            | TooLong { .. }
            | WrongLinkKey { .. } => Self::usage(error),
            other => Self::failed(other),
        }
    }
}

impl From<outvote::snapshot::SnapshotError> for Failure {
    fn from(error: outvote::snapshot::SnapshotError) -> Self {
        use outvote::snapshot::SnapshotError::{Home, Key, Refused};
        match error {
            Home(error) => error.into(),
            Key(_) | Refused(_) => Self::usage(error),
            other => Self::failed(other),
        }
    }
}

impl From<SetupError> for Failure {
    fn from(error: SetupError) -> Self {
        match error {
            SetupError::Directory(error) => error.into(),
            SetupError::Refused(..) => Self::usage(error),
            other => Self::failed(other),
        }
    }
}

impl From<ClientError> for Failure {
    fn from(error: ClientError) -> Self {
        match error {
            ClientError::Deadline => Self::pending(error),
            ClientError::Submit(_) | ClientError::QuestionTooLong | ClientError::Committee(_) => {
                Self::usage(error)
            }
            ClientError::Refused { .. } => Self::rejected(error),
            other => Self::failed(other),
        }
    }
}

impl From<OutboxError> for Failure {
    fn from(error: OutboxError) -> Self {
        match error {
            OutboxError::Client(error) => error.into(),
            OutboxError::Damaged { .. } | OutboxError::OtherKey { .. } => Self::usage(error),
            other => Self::failed(other),
        }
    }
}

/// Chooses the exit code, and adds advice that names commands and flags.
impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        match error {
            Error::Client(error) => error.into(),
            Error::Outbox(error) => error.into(),
            Error::Rejected { .. } => Self::rejected(error),
            Error::Queued { .. } => Self::pending(error),
            Error::Pending => Self::pending(format!("{error} (see `outvote status`)")),
            Error::DemoStopped => Self::failed(format!("{error}, using the same --home if you passed one")),
            Error::AccessDenied { .. } => {
                Self::usage(format!("{error}. To use another directory, pass it with --home"))
            }
            Error::NoCommittee { ref dir } => Self::usage(format!("{error}. {}", no_committee_hint(dir))),
            // `load_committee` gives better error messages for common mistakes.
            Error::InvalidCommittee { ref path, .. } => {
                load_committee(path).map_or_else(Self::from, |_| Self::usage(&error))
            }
            Error::StaleCommittee => Self::usage(STALE_COMMITTEE),
            Error::Read { .. }
            | Error::InvalidFile { .. }
            | Error::SecretExposed { .. }
            | Error::InvalidName
            | Error::UnknownIdentity { .. }
            | Error::NoIdentity
            | Error::AmbiguousIdentity { .. }
            | Error::KeyFile(_) => Self::usage(error),
            other => Self::failed(other),
        }
    }
}
