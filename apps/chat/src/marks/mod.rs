//! The read marks that a replica keeps outside the log. `apps/chat/docs/spec/read-marks.md`
//! specifies them.

mod forwarding;
mod rate_limit;
mod service;
mod store;

pub(crate) use forwarding::FORWARDED_PREFIX;
pub(crate) use service::{Marks, NewMark, Refusal};
