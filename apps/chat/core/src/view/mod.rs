//! Computes what a client displays from the entries that replicas return. The web app implements
//! the same logic under the same names, and both are tested against `vectors/`.

mod file_names;
mod mentions;
mod order;
mod outbox;
mod people;
mod plain_text;
mod room_list;
mod stamp;
mod tally;
mod timeline;

pub use crate::formats::{EDITABLE_US, subject_of, targets_another_entry};
#[doc(hidden)]
pub use crate::formats::{edited_text, with_text};
pub use file_names::file_name;
pub use mentions::{after_mention_marks, name_at};
#[doc(hidden)]
pub use order::{Link, NAME_REACH, conversation_order};
pub use outbox::{DeliveryStatus, Outbox, Outgoing};
pub use people::{People, skeleton, split_tag};
#[doc(hidden)]
pub use plain_text::{UNKNOWN_KIND, VIA};
pub use room_list::RoomList;
#[doc(hidden)]
pub use stamp::{MessageId, Stamp};
#[doc(hidden)]
pub use tally::tally;
pub use timeline::{ChangeItem, Item, MAX_SYMBOL_BYTES, MessageItem, ReactionItem, Timeline};
