//! The library's error type.
//!
//! The library prints nothing. An error can name a `Remedy`, which the command-line client turns
//! into a command or a flag.

use outvote_chat_core::devices::DeviceRefusal;
use outvote_chat_core::{Refusal, explain_rejection};
use outvote_sdk::client::{ClientError, OutboxError};
use outvote_sdk::unstable::directory::Error as DirError;
use std::fmt;
use std::fmt::Display;
use std::path::PathBuf;

/// An error of the chat client.
///
/// The message is written for people and may change. Programs should use [`Error::kind`],
/// [`Error::is_retryable`] and [`Error::rejection_code`].
#[derive(Debug)]
pub struct Error {
    kind: ErrorKind,
    cause: Cause,
    remedy: Option<Remedy>,
}

/// The category of an [`Error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// An argument cannot be used, such as an incomplete link or a text that is too long.
    InvalidInput,
    /// The client directory cannot be used. A file is missing, damaged or readable by other users,
    /// or the directory belongs to another chat.
    Directory,
    /// The send queue is full, so the message was not queued.
    QueueFull,
    /// The chat refused the request. See [`Error::rejection_code`].
    Rejected,
    /// This device was revoked, so it can no longer read or write as the user. Link it again from
    /// another device, or use a recovery code.
    Revoked,
    /// The chat is upgrading to the newest rules version, and the call needs that version.
    Unsupported,
    /// The replicas contradict the members' signatures on a room or a name. This takes more lying
    /// replicas than the cluster tolerates. The client stops writing to the affected room.
    Tampering,
    /// Like [`ErrorKind::Tampering`], but about the user's list of devices.
    DeviceTampering,
    /// The replicas have not decided yet, and may still commit the request.
    Pending,
    /// Too few replicas could be reached.
    Unavailable,
    /// A file could not be written, for example because the disk is full.
    Storage,
    /// The replicas sent a response that this version of the library does not understand.
    UnexpectedResponse,
}

/// An action that resolves an error. The error's message describes it in general terms, and a user
/// interface can add its own command or button for it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Remedy {
    /// Choose one of the directory's users, or a name for a new user.
    ChooseUser,
    /// Use a separate directory for this chat.
    ChooseDirectory,
    /// Join the chat with an invitation link.
    JoinWithLink,
    /// Give the address of a replica, because the link contains none.
    GiveReplicaAddress,
    /// Continue in a new room with the same members.
    ReplaceRoom,
    /// Check the health of the cluster.
    CheckCluster,
    /// Link this device to an existing user, with a pairing code or a recovery code.
    LinkDevice,
    /// Create a new pairing code on a device that is linked already.
    NewPairingCode,
    /// Remove a device or a recovery code.
    RemoveDevice,
    /// Send the queued requests of a user.
    SendQueued {
        /// The client directory.
        directory: PathBuf,
        /// The user's name.
        user: String,
        /// True if the user was not chosen by name, but as the directory's default.
        is_default_user: bool,
    },
    /// Check the members of a room that no other device of the user has confirmed, and then call
    /// [`ChatClient::accept_room`](crate::ChatClient::accept_room).
    AcceptRoom,
    /// Ask the people who ran the chat whether the link leads to its real successor, and then call
    /// [`ChatClient::accept_successor`](crate::ChatClient::accept_successor).
    AcceptSuccessor,
}

#[derive(Debug)]
enum Cause {
    Message(String),
    Directory(Box<DirError>),
}

impl Error {
    /// Returns the error's category.
    #[must_use]
    pub const fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// Returns true if the cause may go away by itself, so that the same call can succeed later.
    #[must_use]
    pub const fn is_retryable(&self) -> bool {
        use ErrorKind::{Pending, Storage, Unavailable, UnexpectedResponse};
        matches!(self.kind, Pending | Unavailable | Storage | UnexpectedResponse)
    }

    /// Returns the stable code with which the replicas rejected the request, such as
    /// `no-such-room`.
    #[must_use]
    pub fn rejection_code(&self) -> Option<&str> {
        self.rejection().map(|(code, _)| code)
    }

    /// Returns the reason why the replicas rejected the request, worded for people and without the
    /// error code.
    #[must_use]
    pub fn rejection_reason(&self) -> Option<&str> {
        self.rejection().map(|(_, reason)| reason)
    }

    /// Returns the action that resolves the error, if one is known.
    #[must_use]
    pub const fn remedy(&self) -> Option<&Remedy> {
        self.remedy.as_ref()
    }

    /// Returns the underlying error, if it came from the client directory or from the replicas.
    #[must_use]
    pub fn into_source(self) -> Option<DirError> {
        match self.cause {
            Cause::Directory(source) => Some(*source),
            Cause::Message(_) => None,
        }
    }

    /// Rewrites the reason of a rejection by the replicas. Other errors are returned unchanged.
    pub(crate) fn map_reason(mut self, rewrite: impl FnOnce(&str) -> String) -> Self {
        if let Cause::Directory(error) = &mut self.cause
            && let DirError::Rejected { reason, .. } = &mut **error
        {
            *reason = rewrite(reason);
        }
        self
    }

    pub(crate) fn new(kind: ErrorKind, message: impl Display) -> Self {
        Self { kind, cause: Cause::Message(message.to_string()), remedy: None }
    }

    pub(crate) fn invalid_input(message: impl Display) -> Self {
        Self::new(ErrorKind::InvalidInput, message)
    }

    pub(crate) fn pending(message: impl Display) -> Self {
        Self::new(ErrorKind::Pending, message)
    }

    /// Creates a rejection that has no error code, because the client itself decided it.
    pub(crate) fn refused(message: impl Display) -> Self {
        Self::new(ErrorKind::Rejected, message)
    }

    /// K8: creates the error for an unencrypted upload whose room has since become encrypted.
    pub(crate) fn file_not_encrypted() -> Self {
        Self::refused(
            "the file was not posted, because its room became encrypted during the upload. Send it again",
        )
    }

    pub(crate) fn rejected(code: &str, reason: &str) -> Self {
        DirError::rejected(code, reason).into()
    }

    /// Creates the rejection that replicas would send, for a rule that the client has to check.
    pub(crate) fn from_refusal(refusal: &Refusal) -> Self {
        Self::rejected(refusal.code(), &refusal.to_string())
    }

    pub(crate) fn with_remedy(self, remedy: Remedy) -> Self {
        Self { remedy: Some(remedy), ..self }
    }

    /// Returns the code and the reason of a rejection by the replicas.
    fn rejection(&self) -> Option<(&str, &str)> {
        match &self.cause {
            Cause::Directory(error) => error.rejection(),
            Cause::Message(_) => None,
        }
    }

    pub(crate) fn is_pending(&self) -> bool {
        self.kind == ErrorKind::Pending
    }

    /// Returns true if the request is saved in the outbox, and will be sent later.
    pub(crate) fn is_queued(&self) -> bool {
        matches!(&self.cause, Cause::Directory(error) if matches!(**error, DirError::Queued { .. }))
    }

    /// Explains why a pending request has not been committed, for example because of full disks.
    pub(crate) fn delay_reason(&self) -> &str {
        if let Cause::Directory(error) = &self.cause
            && let DirError::Queued { reason } = &**error
        {
            return reason;
        }
        "the replicas are not committing requests"
    }

    pub(crate) fn has_code(&self, code: &str) -> bool {
        self.rejection_code() == Some(code)
    }

    /// Returns true if the replicas responded, and their response rules the request out. These are
    /// the kinds `Rejected`, `Revoked`, `Unsupported` and `Tampering`.
    #[must_use]
    pub const fn is_rejection(&self) -> bool {
        use ErrorKind::{Rejected, Revoked, Tampering, Unsupported};
        matches!(self.kind, Rejected | Revoked | Unsupported | Tampering)
    }

    /// Returns true if the user has to correct an argument or the directory.
    pub(crate) const fn is_usage_error(&self) -> bool {
        matches!(self.kind, ErrorKind::InvalidInput | ErrorKind::Directory | ErrorKind::QueueFull)
    }
}

impl Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.cause {
            Cause::Message(message) => f.write_str(message),
            Cause::Directory(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match &self.cause {
            Cause::Message(_) => None,
            Cause::Directory(error) => error.source(),
        }
    }
}

impl From<DirError> for Error {
    fn from(mut error: DirError) -> Self {
        let kind = match &error {
            // An expired invitation has the same code. The message is replicated, so it is stable.
            DirError::Rejected { reason, .. } if *reason == DeviceRefusal::Revoked.to_string() => {
                ErrorKind::Revoked
            }
            DirError::Rejected { .. } | DirError::Client(ClientError::Refused { .. }) => ErrorKind::Rejected,
            error if error.is_pending() => ErrorKind::Pending,
            DirError::InvalidName
            | DirError::Client(ClientError::Submit(_) | ClientError::QuestionTooLong) => {
                ErrorKind::InvalidInput
            }
            DirError::Client(ClientError::Committee(_))
            | DirError::Outbox(OutboxError::Damaged { .. } | OutboxError::OtherKey { .. }) => {
                ErrorKind::Directory
            }
            DirError::Io { .. } | DirError::Random(_) | DirError::Outbox(OutboxError::File { .. }) => {
                ErrorKind::Storage
            }
            DirError::Client(_)
            | DirError::Outbox(_)
            | DirError::DemoStopped
            | DirError::Discovery { .. } => ErrorKind::Unavailable,
            _ => ErrorKind::Directory,
        };
        if let DirError::Rejected { code, reason } = &mut error {
            *reason = explain_rejection(code, reason);
        }
        // An invitation link leads to a chat, and its recipient has never heard of a cluster.
        if let DirError::Discovery { summary, problems } = &mut error {
            for text in problems.iter_mut().chain([summary]) {
                *text =
                    text.replace("this cluster", "this chat").replace("different cluster", "different chat");
            }
        }
        Self { kind, cause: Cause::Directory(Box::new(error)), remedy: None }
    }
}

impl From<ClientError> for Error {
    fn from(error: ClientError) -> Self {
        DirError::from(error).into()
    }
}
