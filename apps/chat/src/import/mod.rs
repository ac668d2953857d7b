//! Bringing in what was said elsewhere: the logs of IRC clients and bots, and what `outvote chat
//! history` prints.
//!
//! [`LogLines`] reads a log, [`Posted`] leaves out what stands in the room already, and
//! [`ImportPlan`] groups the rest into envelopes of one ordering session in which every operation
//! is signed by its author's own key. Where those keys are kept is the caller's business; no key is
//! ever derived from a nick, since everybody who knows the nick would know the key.

mod days;
mod decode;
mod forms;
mod lines;
mod log_time;
mod plan;
mod posted;
mod stamp;
mod transcript;
mod twelve_hours;

pub use decode::{Decoded, decoded};
pub use lines::{ImportError, LogLines, LoggedFile, MAX_LINE_BYTES, Message, Why, parse_line};
pub use log_time::{LogDay, LogTime};
pub use plan::{Envelope, ImportPlan, Origin, PlannedOperation};
pub(crate) use posted::VIA;
pub use posted::{Posted, log_name, without_importer};
pub use stamp::read_stamp;
pub use transcript::{REMARKS_MARK, agreed_heading, log_heading};
pub use twelve_hours::{ClockTurn, TwelveHours};
