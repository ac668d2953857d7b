//! Finds, lists, joins, reads and writes rooms.

mod attachments;
mod compose;
mod join;
mod list;
mod mentions;
mod pages;
mod read;
mod resolve;
mod unread;

pub use join::{check_same_chat, install_committee, parse_link};
pub use list::merge_rooms;
pub use pages::{Page, Pages};
