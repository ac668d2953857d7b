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
//! 4. The ledger charges the request to its [`Debts`] if it was not successful, and
//!    [`Admission::on_executed`] takes over the result.
//!
//! Requests that a peer forwards, and the replica's own ticks, skip the first three steps. If they
//! exceed their payers' budgets, the last step charges the replicas that have let them in (P20).

mod admission;
mod allowance;
mod budgets;
mod connections;
mod debts;
mod facts;
mod payer;
mod policy;
mod queue;
mod raw_request;
mod reservations;
mod scarce_space;
mod sessions;
mod space;
mod window;

pub use admission::{Admission, Turn};
pub use connections::ConnectionId;
pub use debts::{Assignment, Charge, Debts, Entry, Outcome, StoredDebts};
pub use facts::{Busy, Candidate, Executed, Fate, Standing};
pub use payer::{Debt, Payer};
pub use policy::Policy;
pub use raw_request::RawRequest;
pub use space::POOL_BYTES;
pub use window::{Load, Reserved};
