//! `outvote chat`: the command-line client of the group chat. This crate is internal to Outvote.
//!
//! It parses arguments and prints results. Keys, encryption and sending are in
//! `outvote-chat-client`. Each module uses only those that are declared above it.

// The foundation of every command.
mod home;
mod text_argument;

mod error;

pub mod mix_ups;
mod old_receipts;
mod output;
mod pending;

// It is public for its tests and the fuzzer.
pub mod parsers;

mod context;
mod display;

// The commands.
mod devices;
mod import;

mod commands;

mod tui;

mod cli;

// They are public for their tests.
pub use commands::{FileWarning, OutgoingFile, Source};

pub use cli::{Chat, check_link_matches, set_up_dir};
pub use commands::SavedPoll;
pub use home::{JOINED_HOME, client_home, default_client_home};
pub use text_argument::TextArgument;
