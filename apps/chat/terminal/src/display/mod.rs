//! Formats rooms and messages as text and JSON.

mod messages;
mod rooms;
mod transcript;

pub(crate) use messages::{
    DisplayedMessage, UNCONFIRMED, changed_items, format_messages, is_confirmed, items_of, latest_items,
    shown_messages,
};
pub(crate) use rooms::room_title;
pub(crate) use transcript::{Transcript, clock, day, day_line, describe_change};
