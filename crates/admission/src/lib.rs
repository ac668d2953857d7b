//! Decides when a replica works on a client's request. This crate is internal to Outvote.
//!
//! [`Admission`] is a state machine without I/O, and a request passes through it in four steps:
//!
//! 1. [`Admission::on_requests`] takes the request undecoded. A repeated request is charged to its
//!    connection, which may then have to [pause](Admission::pause_us) (P8).
//! 2. The request waits until [`Admission::poll`] returns it. Accounts take turns, and only a short
//!    window of requests is in progress, measured by number and by size (P14). A follower usually
//!    drops its copy at this step, because the leader has ordered the request meanwhile (P16).
//! 3. The caller decodes and verifies the request. [`Admission::on_verified`] then lets it into the
//!    request pool, or answers "busy" if its account has wasted too much disk space (P17).
//! 4. [`Admission::on_executed`] charges the account if the request was rejected.
//!
//! All of this is local policy. Requests that a peer forwards, and the replica's own ticks, do not
//! pass through it. A leader therefore never refuses a request for which a follower is timing it.

mod admission;
mod budgets;
mod connections;
mod facts;
mod policy;
mod queue;
mod raw_request;
mod sessions;
mod space;
mod window;

pub use admission::{Admission, Turn};
pub use connections::ConnectionId;
pub use facts::{Busy, Candidate, Executed, Fate, Standing};
pub use policy::Policy;
pub use raw_request::RawRequest;
pub use space::POOL_BYTES;
pub use window::{Load, Reserved};
