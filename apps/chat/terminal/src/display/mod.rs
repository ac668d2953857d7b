//! Formats rooms and messages as text and JSON.

mod rooms;
mod shown;
mod transcript;

pub(crate) use rooms::room_title;
pub(crate) use shown::{Shown, changed_items, format_messages, latest_items, shown_messages};
pub(crate) use transcript::{Transcript, change_in_words, clock, day, day_line};
