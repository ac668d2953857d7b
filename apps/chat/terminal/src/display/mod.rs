//! Formats rooms and messages as text and JSON.

mod messages;
mod rooms;
mod transcript;

pub(crate) use messages::{DisplayedMessage, changed_items, format_messages, latest_items, shown_messages};
pub(crate) use rooms::room_title;
pub(crate) use transcript::{Transcript, clock, day, day_line, describe_change};
