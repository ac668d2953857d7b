//! What people see of a chat, computed from what replicas ordered. Every client does it by these
//! rules; the page has the same ones under the same names, and `vectors/` holds both to them.

mod file_names;
mod mentions;
mod outbox;
mod people;
mod room_list;
mod timeline;
mod words;

pub use file_names::file_name;
pub use mentions::{after_mention_marks, name_at};
pub use outbox::{Outbox, Outgoing, Sending};
pub use people::{People, look_of, split_tag};
pub use room_list::RoomList;
pub use timeline::{
    ChangeItem, Item, MAX_SYMBOL_BYTES, MessageItem, ReactionItem, Timeline, is_about_another, subject_of,
};
pub(crate) use words::UNKNOWN_KIND;
