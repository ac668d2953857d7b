//! Formats rooms and messages as text and JSON.

mod messages;
mod names;
mod polls;
mod rooms;
mod transcript;

pub(crate) use messages::{
    DisplayedMessage, UNCONFIRMED, changed_items, is_confirmed, items_of, latest_items, shown_messages,
};
pub(crate) use names::{list_names, name_for_stdout, quote_with_name};
pub(crate) use polls::{ShownItem, format_poll, note_voters, poll_json, result_lines};
pub(crate) use rooms::room_title;
pub(crate) use transcript::{
    Transcript, clock, day, day_line, describe_change, is_in_future, written_remark,
};
