//! Parses IRC logs, WhatsApp exports and the output of `outvote chat history`.
//!
//! [`Format`] detects a file's format. [`WhatsAppChat`] reads a WhatsApp export, and [`LogLines`]
//! reads a log. [`Posted`] filters out the messages that are already in the room.

mod days;
mod decode;
mod format;
mod forms;
mod lines;
mod messenger;
mod namesakes;
mod posted;
mod repeated_export;
mod transcript;
mod twelve_hours;
mod whatsapp;

pub use decode::{Decoded, decoded};
pub use format::{DETECTION_BYTES, Format};
pub use lines::{ImportError, ImportErrorKind, LogLines, MAX_LINE_BYTES, parse_line};
pub use messenger::messenger_messages;
pub(crate) use namesakes::tag_namesakes;
pub use posted::{MessageTime, Posted, log_name, without_importer};
pub use repeated_export::Differences;
pub use transcript::{ANNOTATION_PREFIX, agreed_heading, log_heading};
pub use twelve_hours::{ClockTurn, TwelveHours};
pub use whatsapp::{DateOrder, WhatsAppChat, WhatsAppError};
