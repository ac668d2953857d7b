//! `outvote chat`: the group chat from a terminal.
//!
//! `commands` lists them, and most other files are one of them. `speaker` is who talks and over
//! which links, `reader` asks under that name, and `told` is what a command answers. `typed` takes
//! the same commands from the line that is written in `tui`. `sealing` opens what is read and
//! seals what is sent.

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
