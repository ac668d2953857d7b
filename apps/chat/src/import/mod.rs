//! Importing messages from IRC logs, WhatsApp exports and the output of `outvote chat history`.
//!
//! [`Format`] detects a file's format. [`WhatsAppChat`] reads a WhatsApp export, and [`LogLines`]
//! reads a log. [`Posted`] filters out the messages that are already in the room. [`ImportPlan`]
//! packs the rest into multi-operation requests ("envelopes") for a single client session, with
//! each operation signed by its own author's key.
//!
//! The caller generates and stores those keys. A key is never derived from a nickname, because
//! anybody who knows the nickname could then compute the key.

mod days;
mod decode;
mod format;
mod forms;
mod lines;
mod log_time;
mod messenger;
mod plan;
mod posted;
mod stamp;
mod transcript;
mod twelve_hours;
mod whatsapp;

pub use decode::{Decoded, decoded};
pub use format::{DETECTION_BYTES, Format};
pub use lines::{ImportError, ImportErrorKind, LogLines, LoggedFile, MAX_LINE_BYTES, Message, parse_line};
pub use log_time::{LogDay, LogTime};
pub use messenger::messenger_messages;
pub use plan::{Envelope, ImportPlan, Origin, PlannedOperation};
pub(crate) use posted::VIA;
pub use posted::{Posted, log_name, without_importer};
pub use stamp::read_stamp;
pub use transcript::{ANNOTATION_PREFIX, agreed_heading, log_heading};
pub use twelve_hours::{ClockTurn, TwelveHours};
pub use whatsapp::{DateOrder, WhatsAppChat, WhatsAppError};
