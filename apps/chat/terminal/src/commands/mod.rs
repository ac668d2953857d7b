//! The subcommands of `outvote chat`, and the code that only they use. `dispatch` lists them.

mod access;
mod dispatch;
mod export;
mod fetch;
mod file;
mod first_use;
mod history;
mod invitations;
mod local_invitation;
mod members;
mod notify;
mod picture;
mod register;
mod rename;
mod report;
mod roles;
mod rooms;
mod say;
mod seal;
mod send;
mod show;
mod tail;
mod text;

pub(crate) use dispatch::Command;
pub(crate) use first_use::{prepare_join, set_up_from_link};
pub(crate) use rooms::JoinRoom;
