//! Finds, lists, joins, reads and writes rooms.
//!
//! Most of this is done by methods of [`ChatSession`](crate::session::ChatSession) and
//! [`Reader`](crate::session::Reader). This module adds the functions that set up a directory from
//! an invitation link, and [`Pages`] for reading long rooms.

mod attachments;
mod compose;
mod delete;
mod download;
mod follow;
mod intent;
mod join;
mod list;
mod measured_file;
mod mentions;
pub(crate) mod new_poll;
mod pages;
pub(crate) mod poll_result;
mod polls;
pub(crate) mod profiles;
mod read;
pub(crate) mod readers;
mod receipts;
mod resolve;
mod successor;
mod unconfirmed;
mod unread;
mod updates;
mod upload;

pub use crate::store::RoomNames;
pub use follow::NewEntries;
pub use intent::Intent;
pub use join::{
    check_same_chat, install_committee, is_link_newer, locator_in, parse_link, refresh_committee,
};
pub(crate) use list::hide_notebook;
pub use list::merge_rooms;
pub use pages::{Page, Pages};
pub use receipts::StoredReceipt;
pub use successor::{accept_successor, check_has_quorum, consent_needed, describe_signer, find_successor};
pub use upload::Progress;
