//! Ring 1: the rules of one replica. Pure: no bytes, no keys, no clock, no I/O.
//!
//! Everything that can happen to a replica is an [`Input`]; everything that it can ask for is an
//! [`Output`]. The rules carry the numbers of `docs/reference/protocol-rules.md`.
//!
//! Read `replica` first, then the rooms in this order: `agreement` and `durable` are all that can
//! break safety; `leadership`, `requests` and `catch_up` cost time at most.
#![no_std]

extern crate alloc;

// The one door: what comes in, what goes out, and the replica behind it.
mod config;
mod entry;
mod input;
mod output;
mod record;
mod replica;
mod start;
mod suspicion;

mod agreement;
mod durable;

mod leadership;
mod requests;

mod catch_up;

// What all rooms share, and what others may see of a replica.
mod invariants;
mod limits;
mod peer;
mod sizes;
mod status;
mod worth_verifying;

pub use config::{Config, Tunables};
pub use entry::{Entry, Found, closing, entry, may_vote};
pub use input::Input;
pub use output::{Draft, Note, Output, Recipients, Ticket};
pub use record::{Justification, Promise, Record, Recovered, Voting};
pub use replica::Replica;
pub use sizes::Sizes;
pub use status::Status;
pub use suspicion::Suspicion;
