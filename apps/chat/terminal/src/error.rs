//! The error type of the chat's commands. It gives the chat client's errors their exit codes, and
//! adds advice that names commands and flags.

use crate::home::client_home;
use outvote::client::ClientError;
use outvote_chat::terminal::escape_name;
use outvote_chat_client::rooms::RoomNames;
use outvote_chat_client::{Error, ErrorKind, Remedy};
use outvote_operator::unstable::commands::Failure;
use outvote_sdk::unstable::directory::Error as DirError;
use outvote_util::shell::shell_word;
use std::fmt;
use std::fmt::Display;
use std::path::Path;

pub(crate) const REPLACE_ROOM_HINT: &str =
    "To create a new room with the same members, run `outvote chat recreate ROOM`";

const ROOM_REPLACED_HINT: &str = "`outvote chat rooms` lists the new room. To keep writing in the old one, which \
    all its members still read, run `outvote chat accept ROOM`";

pub(crate) const SUCCESSOR_HINT: &str = "To do that, run `outvote join LINK` for this directory";

/// The failure of a chat command.
#[derive(Debug)]
pub(crate) struct CommandError {
    failure: Failure,
    /// The code and the reason, if the replicas rejected the request.
    rejection: Option<(String, String)>,
    /// True if the replicas did not respond.
    pub(crate) is_outage: bool,
}

impl CommandError {
    pub(crate) fn failed(message: impl Display) -> Self {
        Failure::failed(message).into()
    }

    pub(crate) fn usage(message: impl Display) -> Self {
        Failure::usage(message).into()
    }

    pub(crate) fn rejected(message: impl Display) -> Self {
        Failure::rejected(message).into()
    }

    pub(crate) fn pending(message: impl Display) -> Self {
        Failure::pending(message).into()
    }

    /// Creates a rejection with an error code, like those that replicas send.
    pub(crate) fn with_code(code: &str, reason: &str) -> Self {
        DirError::rejected(code, reason).into()
    }

    pub(crate) fn is_usage_error(&self) -> bool {
        self.failure.is_usage()
    }

    pub(crate) fn is_rejection(&self) -> bool {
        self.failure.is_rejection()
    }

    pub(crate) fn is_pending(&self) -> bool {
        self.failure.is_pending()
    }

    pub(crate) fn has_code(&self, code: &str) -> bool {
        self.rejection.as_ref().is_some_and(|(own, _)| own == code)
    }

    /// Returns the replicas' reason for a rejection.
    pub(crate) fn rejection_reason(&self) -> Option<&str> {
        self.rejection.as_ref().map(|(_, reason)| &**reason)
    }

    /// Returns an error with the same exit code and another message.
    pub(crate) fn with_message(self, message: String) -> Self {
        Self { failure: self.failure.with_message(message), ..self }
    }

    /// Shows encrypted rooms by their local names instead of their IDs.
    pub(crate) fn with_room_names(self, names: &RoomNames) -> Self {
        let message = names.replace_in_text(&self.to_string());
        if message == self.to_string() { self } else { self.with_message(message) }
    }
}

impl Display for CommandError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.failure.fmt(f)
    }
}

impl From<CommandError> for Failure {
    fn from(error: CommandError) -> Self {
        error.failure
    }
}

impl From<Failure> for CommandError {
    fn from(failure: Failure) -> Self {
        Self { is_outage: failure.is_pending(), failure, rejection: None }
    }
}

impl From<ClientError> for CommandError {
    fn from(error: ClientError) -> Self {
        Failure::from(error).into()
    }
}

impl From<DirError> for CommandError {
    fn from(error: DirError) -> Self {
        Error::from(error).into()
    }
}

impl From<Error> for CommandError {
    fn from(error: Error) -> Self {
        let kind = error.kind();
        let message = error.to_string();
        let is_replaced = error.rejection_code() == Some("room-replaced");
        let hint = if is_replaced { Some(ROOM_REPLACED_HINT.into()) } else { error.remedy().and_then(hint) };
        let rejection = error.rejection_code().zip(error.rejection_reason());
        let rejection = rejection.map(|(code, reason)| (code.to_owned(), reason.to_owned()));
        let error = match (error.into_source(), kind) {
            (Some(source), _) => Self {
                failure: with_advice(source),
                rejection,
                is_outage: matches!(kind, ErrorKind::Pending | ErrorKind::Unavailable),
            },
            (None, ErrorKind::InvalidInput | ErrorKind::Directory | ErrorKind::QueueFull) => {
                Self::usage(message)
            }
            (None, ErrorKind::Rejected | ErrorKind::Unsupported | ErrorKind::Tampering) => {
                Self::rejected(message)
            }
            (None, ErrorKind::Pending) => Self::pending(message),
            (None, _) => Self::failed(message),
        };
        let Some(hint) = hint else { return error };
        let message = format!("{error}. {hint}");
        error.with_message(message)
    }
}

/// Converts a directory's error, and names the chat command that helps.
fn with_advice(error: DirError) -> Failure {
    let message = match &error {
        DirError::Pending => format!("{error} (see `outvote chat history` or `outvote status`)"),
        DirError::Discovery { .. } => format!(
            "{error}, or pass an address from a member's `outvote committee show` to `outvote join` with \
             --from HOST:PORT"
        ),
        DirError::UnknownIdentity { name, .. } => {
            format!("{error}. To create it, run `outvote chat register {}`", shell_word(name))
        }
        DirError::NoIdentity => format!("{error}. To create one, run `outvote chat register NAME`"),
        DirError::AmbiguousIdentity { .. } => format!("{error}. Choose one with --as NAME"),
        _ => return error.into(),
    };
    Failure::from(error).with_message(message)
}

/// Returns the command or flag that carries out a remedy.
fn hint(remedy: &Remedy) -> Option<String> {
    let hint = match remedy {
        Remedy::ChooseUser => "Pass the name with --as NAME",
        Remedy::ChooseDirectory => "Choose a new one with --home DIR",
        Remedy::JoinWithLink => {
            "Run `outvote chat join LINK --as NAME`. A user creates a link with `outvote chat invite lobby`, and a \
             replica's owner can run `outvote chat register NAME` in the replica directory"
        }
        Remedy::GiveReplicaAddress => {
            "You can also pass an address from a member's `outvote committee show` to `outvote join` with --from HOST:PORT"
        }
        Remedy::ReplaceRoom => REPLACE_ROOM_HINT,
        Remedy::AcceptRoom => {
            "Compare `outvote chat safety-number ROOM` with another member, and then run `outvote chat accept ROOM`"
        }
        Remedy::AcceptSuccessor => {
            "Ask the people who ran the chat whether this link is theirs. Then run `outvote join` with it in a terminal, \
             or add --accept-successor"
        }
        Remedy::CheckCluster => "Run `outvote doctor` to check the cluster",
        Remedy::LinkDevice => {
            "To link a device, run `outvote chat devices join CODE` or `outvote chat recover`. On a new machine, \
             first run `outvote join --setup-only` with any invitation link"
        }
        Remedy::NewPairingCode => "Run `outvote chat devices add` on a linked device for a new code",
        Remedy::RemoveDevice => {
            "List them with `outvote chat devices`. Remove one with `outvote chat devices remove`, or all others \
             with `outvote chat recover --alone`"
        }
        Remedy::SendQueued { directory, user, is_default_user } => {
            return Some(queued_hint(directory, user, *is_default_user));
        }
        _ => return None,
    };
    Some(hint.into())
}

/// Says when a user's queued requests will be sent.
pub(crate) fn queued_hint(directory: &Path, user: &str, is_default_user: bool) -> String {
    let mut command = "outvote chat send".to_string();
    if directory != client_home().path() {
        command.push_str(&format!(" --home {}", shell_word(directory)));
    }
    if !is_default_user {
        command.push_str(&format!(" --as {}", shell_word(user)));
    }
    format!(
        "It is saved and will be sent with your next command as {}. To send it now, run `{command}`",
        escape_name(user)
    )
}
