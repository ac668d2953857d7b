//! The load: clients that submit, each with a key, a session and a counter of its own.
//!
//! `loops` drives closed and open loops and `recorder` keeps what came of them. Both know nothing
//! of Outvote: the program that loads other systems (`bench-peers`) is built from the same two
//! files. `payloads` makes operations, `clients` submits them, and `readers` ask.

pub mod loops;
pub mod recorder;

mod clients;
mod payloads;
mod readers;

pub(crate) use clients::{Crowd, Worker, reach_all, workers};
pub use clients::{connect, open_sessions, outcome};
pub use payloads::Payloads;
pub use readers::ReadCall;
pub(crate) use readers::WrittenKeys;
