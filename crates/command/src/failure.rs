//! Why a command ended without success: a sentence that says what, where and how to fix it, and the
//! exit code.

use crate::output::note;
use std::fmt::Display;

/// Exit code of wrong usage or configuration.
pub const USAGE: u8 = 2;

/// Exit code of what the cluster rejected.
const REJECTED: u8 = 3;

/// Exit code of what was not agreed on in time.
const PENDING: u8 = 4;

/// Exit code of a measurement that was stopped: what shells say of a program that Ctrl-C ended.
pub const STOPPED: u8 = 130;

/// A command's failure.
#[derive(Debug)]
pub struct Failure {
    code: u8,
    message: String,
}

impl Failure {
    /// Exit code 1: it failed.
    pub fn failed(message: impl Display) -> Self {
        Self { code: 1, message: message.to_string() }
    }

    /// Exit code 2: wrong usage or configuration.
    pub fn usage(message: impl Display) -> Self {
        Self { code: USAGE, message: message.to_string() }
    }

    /// Exit code 3: the cluster said no.
    pub fn rejected(message: impl Display) -> Self {
        Self { code: REJECTED, message: message.to_string() }
    }

    /// Exit code 4: still pending when the deadline passed.
    pub fn pending(message: impl Display) -> Self {
        Self { code: PENDING, message: message.to_string() }
    }

    /// Exit code 130: somebody did not want to wait for its end.
    pub fn stopped() -> Self {
        Self { code: STOPPED, message: "stopped".into() }
    }

    /// The same failure with other words for some of it.
    pub fn with(self, words: &str, others: &str) -> Self {
        Self { message: self.message.replace(words, others), ..self }
    }

    /// The exit code.
    pub fn code(&self) -> u8 {
        self.code
    }

    /// Whether the cluster said no: asking again would not help.
    pub fn is_rejection(&self) -> bool {
        self.code == REJECTED
    }

    /// The code and the reason with which it said no: see [`crate::connection::refused`].
    pub fn refusal(&self) -> Option<(&str, &str)> {
        self.message.strip_prefix("rejected (")?.split_once("): ").filter(|_| self.is_rejection())
    }

    /// Whether it said no with this code.
    pub fn is_refusal(&self, code: &str) -> bool {
        self.refusal().is_some_and(|(given, _)| given == code)
    }

    /// Whether it may come to be yet.
    pub fn is_pending(&self) -> bool {
        self.code == PENDING
    }

    /// Says it on stderr.
    pub fn print(&self) {
        // It may repeat what a stranger wrote into a file, or what a replica said.
        note(&format!("outvote: {}", self.message));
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
            Committee, Config, Environment, Federated, HomeExists, Key, Left, NoCommittee, NotAMember,
            NotText, Read, RunsTwice, Size, TooLong, WrongLinkKey,
        };
        match error {
            Committee { .. }
            | Config { .. }
            | Environment { .. }
            | Federated
            | HomeExists { .. }
            | Key(_)
            | Left { .. }
            | NoCommittee { .. }
            | NotAMember { .. }
            | NotText { .. }
            | Read { .. }
            // A supervisor must not start it again by itself: once the other one is
            // stopped, so that its home can be taken along, this one would run on with the older
            // copy.
            | RunsTwice { .. }
            | Size(_)
            | TooLong { .. }
            | WrongLinkKey { .. } => Self::usage(error),
            other => Self::failed(other),
        }
    }
}

impl From<outvote::SnapshotError> for Failure {
    fn from(error: outvote::SnapshotError) -> Self {
        use outvote::SnapshotError::{Home, Key, Refused};
        match error {
            Home(error) => error.into(),
            Key(_) | Refused(_) => Self::usage(error),
            other => Self::failed(other),
        }
    }
}
