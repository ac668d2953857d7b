//! `outvote chat`: the command-line client of the group chat. This crate is internal to Outvote.
//!
//! `commands` lists the subcommands, and most other modules implement one of them. `speaker` is the
//! user's session, `reader` sends queries as that user, and `told` is a command's output. `typed`
//! runs the same commands when they are typed in `tui`. `sealing` implements end-to-end encryption:
//! it decrypts everything that is read and encrypts what is sent.

mod access;
mod answers;
mod commands;
mod devices;
mod door;
mod export;
mod fetch;
mod file;
mod first_use;
mod history;
mod import;
mod invitations;
mod members;
mod mentions;
mod naming;
mod notify;
mod pages;
mod picture;
mod reader;
mod register;
mod rename;
mod report;
mod roles;
mod room_notes;
mod rooms;
mod say;
mod seal;
mod sealing;
mod send;
mod show;
mod shown;
mod speaker;
mod tail;
mod text;
mod told;
mod transcript;
mod tui;
mod typed;
mod unread;
mod waited;

pub use commands::Chat;
pub use first_use::set_up_folder;
pub use invitations::{check_link_matches, read_link};
