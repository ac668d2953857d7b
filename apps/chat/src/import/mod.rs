//! Importing messages from IRC logs, WhatsApp exports and the output of `outvote chat history`.
//!
//! [`Format`] recognises a file, and [`WhatsAppChat`] reads WhatsApp's export.
//! [`LogLines`] reads a log, [`Posted`] leaves out what stands in the room already, and
//! [`ImportPlan`] groups the rest into envelopes of one ordering session in which every operation
//! is signed by its author's own key. Where those keys are kept is the caller's business; no key is
//! ever derived from a nick, since everybody who knows the nick would know the key.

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
pub use lines::{ImportError, LogLines, LoggedFile, MAX_LINE_BYTES, Message, Why, parse_line};
pub use log_time::{LogDay, LogTime};
pub use messenger::messenger_messages;
pub use plan::{Envelope, ImportPlan, Origin, PlannedOperation};
pub(crate) use posted::VIA;
pub use posted::{Posted, log_name, without_importer};
pub use stamp::read_stamp;
pub use transcript::{REMARKS_MARK, agreed_heading, log_heading};
pub use twelve_hours::{ClockTurn, TwelveHours};
pub use whatsapp::{DateOrder, WhatsAppChat, WhatsAppError};
