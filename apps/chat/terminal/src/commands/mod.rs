//! The subcommands of `outvote chat`, and the code that only they use. `dispatch` lists them.

mod access;
mod dispatch;
mod encryption;
mod export;
mod fetch;
mod file;
mod history;
mod invitations;
mod local_invitation;
mod members;
mod messages;
mod notify;
mod outgoing_file;
mod owner_link;
mod owners;
mod picture;
mod polls;
mod profile;
mod read_marks;
mod register;
mod rename;
mod report;
mod roles;
mod rooms;
mod saved_poll;
mod send;
mod setup;
mod show;
mod tail;
mod text;
mod video;

pub(crate) use dispatch::Command;
pub use outgoing_file::{FileWarning, OutgoingFile, Source};
pub(crate) use rooms::JoinRoom;
pub use saved_poll::SavedPoll;
pub(crate) use setup::{prepare_join, set_up_from_link};
