//! `outvote chat`, run as people run it. These tests need the `outvote` binary, so they are a part
//! of the test program of `crates/cli`: `cargo test --test commands chat::`.

mod access;
mod all_lie;
mod bot;
pub(crate) mod bot_failures;
pub(crate) mod devices;
mod devices_all_lie;
mod erasure;
mod files;
mod group;
mod import;
mod import_encodings;
mod import_files;
mod import_logs;
mod import_messengers;
mod invitations;
mod keys;
mod last_place;
mod late_keys;
mod long_rooms;
mod lying;
mod mentions;
mod new_devices;
mod night;
#[path = "../parsers/mod.rs"]
mod parsers;
mod picture_formats;
mod pictures;
mod recovery_codes;
mod rooms;
mod sealed;
mod sending;
mod strangers;
mod tail;
mod talking;
mod texts;
mod trips;
mod tui;
mod unchecked_media;
mod upgrading;
