//! The load generator: clients that submit requests, each with its own key, session and counter.
//!
//! `keys` chooses the keys, `loops` drives closed and open loops, and `recorder` stores the
//! results. None depends on Outvote, because `bench/peer-drivers` compiles the same three files.
//! `payloads` builds operations, `clients` submits them, `callers` leaves their batching to the
//! client library, `readers` sends queries, and `watchers` watches them.

pub mod keys;
pub mod loops;
pub mod recorder;

mod callers;
mod clients;
mod payloads;
mod readers;
mod watchers;

pub(crate) use callers::Callers;
pub(crate) use clients::{LoadGenerator, Worker, reach_all, workers};
pub use clients::{connect, open_sessions, outcome};
pub use payloads::Payloads;
pub use readers::ReadCall;
pub(crate) use readers::WrittenKeys;
pub use watchers::idle_watches;
