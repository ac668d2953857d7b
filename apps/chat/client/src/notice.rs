//! Warnings that do not make a call fail.

use outvote_chat_core::terminal::escape_name;
use std::fmt;
use std::fmt::Display;
use std::path::PathBuf;

/// The reason why nothing is written to a chat that lacks the newest rules version.
pub(crate) const UPGRADING: &str = "this chat is upgrading, and can only be read until that is done. It takes a moment \
    once enough of its machines run the newest program, such as three of four";

/// A warning that does not make a call fail. Its `Display` text is written for people.
///
/// Notices are logged with `tracing` unless you pass a callback to
/// [`ChatClient::on_notice`](crate::ChatClient::on_notice).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Notice {
    /// The replicas contradict the members' signatures on an encrypted room. Its earlier messages
    /// stay readable, but the client does not write to it.
    #[non_exhaustive]
    RoomTampering {
        /// The room's name.
        room: String,
        /// A description of the contradiction.
        reason: String,
    },
    /// The replicas reported names that contradict the signed member list of an encrypted room.
    FalseNames,
    /// Some messages cannot be decrypted until another member shares their keys.
    #[non_exhaustive]
    MissingKeys {
        /// The number of messages.
        count: usize,
    },
    /// The user was added to a second room with the same title, which got a different name.
    #[non_exhaustive]
    DuplicateTitle {
        /// The title of both rooms.
        title: String,
        /// The name of the new room.
        name: String,
    },
    /// The replicas list an encryption key for this device that the directory does not contain.
    /// The directory was restored from a backup, or a copy of it is in use.
    UnknownDeviceKey,
    /// A new device key replaced an older key for the same name.
    #[non_exhaustive]
    KeyReplaced {
        /// The path to which the older key was moved.
        backup: PathBuf,
    },
    /// Room keys could not be saved, and are kept in memory instead.
    #[non_exhaustive]
    KeysNotSaved {
        /// The error from the file system.
        reason: String,
    },
    /// A request could not be saved. It is sent anyway, but would not survive a restart.
    #[non_exhaustive]
    RequestNotSaved {
        /// The error from the file system.
        reason: String,
    },
    /// Another process has locked the user's files, and this one is waiting for it.
    #[non_exhaustive]
    Locked {
        /// The user's name.
        user: String,
    },
    /// An attempt failed, and the client is retrying.
    #[non_exhaustive]
    Retrying {
        /// The error of the failed attempt.
        reason: String,
    },
    /// A message that an earlier run left in the send queue was rejected, and is dropped.
    #[non_exhaustive]
    QueuedMessageDropped {
        /// The reason for the rejection.
        reason: String,
    },
    /// This device's signing key has replaced its encryption key or a room key, and the directory
    /// has no record of that. It was restored from a backup, or a copy of it is in use.
    UnknownKeyChange,
    /// An upload was cancelled, because the future that sent the file was dropped.
    #[non_exhaustive]
    UploadCancelled {
        /// The file's name.
        name: String,
        /// True if the file's message had already been submitted, so that it may still be posted.
        was_submitted: bool,
    },
    /// This device's key has signed a change of the user's devices or recovery codes, and the
    /// directory has no record of that. It was restored from a backup, or a copy of it is in use.
    UnknownDeviceList,
    /// Too few replicas are running to confirm a message, but some have stored it. They show it to
    /// the room's members, and submit it by themselves once the quorum is back.
    #[non_exhaustive]
    HandedOver {
        /// The number of replicas that report having stored the message.
        replicas: usize,
    },
    /// Too few replicas respond to commit anything. If they never return, a person must get a
    /// link to the successor for [`accept_successor`](crate::ChatClient::accept_successor).
    #[non_exhaustive]
    NoQuorum {
        /// True if a server at a replica's address claims to run a successor, which proves nothing.
        has_successor: bool,
    },
    /// The chat does not have the newest rules version yet. Saved requests are sent once it has.
    Upgrading,
    /// The user has a new recovery code, which so far exists only in the user's directory.
    RecoveryCodeCreated {
        /// The file that holds the code. Move it to a safe place on another disk.
        file: PathBuf,
    },
}

impl Display for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::RoomTampering { room, reason } => write!(f, "{}: {reason}", escape_name(room)),
            Self::FalseNames => f.write_str(
                "warning: the replicas are lying about names: the user names that they report contradict \
                 the member list of an encrypted room. The verified names are shown instead. Tell the \
                 people who run the replicas",
            ),
            Self::MissingKeys { count } => write!(
                f,
                "{count} message{} cannot be decrypted on this device yet. The missing keys arrive when another \
                 member who has them opens the chat",
                if *count == 1 { "" } else { "s" }
            ),
            Self::DuplicateTitle { title, name } => write!(
                f,
                "you are now in another room called {}: use the name {} for the new one, because the two \
                 rooms have the same title",
                escape_name(title),
                escape_name(name)
            ),
            Self::UnknownDeviceKey => f.write_str(
                "the replicas list an encryption key for this device that this directory does not contain. That is \
                 normal after restoring a backup. Otherwise somebody has used a copy of the directory, and you \
                 should revoke this device",
            ),
            Self::UnknownKeyChange => f.write_str(
                "warning: an encryption key was changed in this device's name, but not from this directory. That is \
                 normal after restoring a backup. Otherwise somebody has used a copy of the directory, and you \
                 should revoke this device",
            ),
            Self::UnknownDeviceList => f.write_str(
                "warning: this device's key has changed your list of devices, but this directory has no record of \
                 that. That is normal after restoring a backup. Otherwise somebody has used a copy of the directory, \
                 and you should revoke this device, and every device or recovery code that you do not recognise",
            ),
            Self::KeyReplaced { backup } => write!(
                f,
                "This directory already has a key for that name. It will no longer be used, and is moved to {}",
                backup.display()
            ),
            Self::KeysNotSaved { reason } => {
                write!(f, "{reason}. Reading still works, but this program saves nothing, not even the \
                     room keys that it receives")
            }
            Self::RequestNotSaved { reason } => write!(
                f,
                "{reason}. The request is sent anyway, but is lost if this program stops before it is committed"
            ),
            Self::Locked { user } => {
                write!(f, "another process is using the identity `{}`: waiting for it", escape_name(user))
            }
            Self::NoQuorum { has_successor } => describe_outage(f, *has_successor),
            Self::HandedOver { replicas } => write!(
                f,
                "too few machines are running to confirm the message, but it is stored on {replicas} of them. The \
                 room's members can read it now, and it is confirmed when the others are back, even if this \
                 program is closed"
            ),
            Self::Upgrading => write!(f, "{UPGRADING}. Your changes are sent afterwards"),
            Self::RecoveryCodeCreated { file } => write!(
                f,
                "your recovery code is in {}. Move that file to a safe place on another disk. The code restores your \
                 name and rooms if you lose this directory, and anyone who finds it could become you",
                file.display()
            ),
            Self::Retrying { reason } => write!(f, "{reason}; trying again"),
            Self::QueuedMessageDropped { reason } => write!(f, "a queued message was not sent: {reason}"),
            Self::UploadCancelled { name, was_submitted: false } => {
                write!(f, "the upload of {} was cancelled, and the file will not be posted", escape_name(name))
            }
            Self::UploadCancelled { name, was_submitted: true } => write!(
                f,
                "it was too late to cancel {}, because its message was already submitted. If it appears in the \
                 room, delete it there",
                escape_name(name)
            ),
        }
    }
}

fn describe_outage(f: &mut fmt::Formatter<'_>, has_successor: bool) -> fmt::Result {
    let cause = if has_successor {
        "A server at one of their addresses says that it runs a successor, which continues the chat. Ask their \
         owners whether that is true"
    } else {
        "They may only be asleep. If this lasts for days, ask their owners whether the chat has moved to a \
         successor"
    };
    write!(
        f,
        "Too few of the chat's machines respond, so nothing is confirmed until more of them are running. {cause}. \
         If so, accept the successor with a new invitation link from them"
    )
}
