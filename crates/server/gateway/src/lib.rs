//! The HTTP routes with which a replica acts as an untrusted gateway for browsers: it forwards
//! their signed requests and queries, and returns what the replicas signed.
//!
//! This crate is internal to Outvote. Use `Program::web_api` or `unstable::web` in the crate
//! `outvote-operator`.
#![allow(missing_debug_implementations, reason = "the state of a route is never printed")]
#![allow(clippy::missing_errors_doc, reason = "every error is an HTTP response that explains itself")]
#![allow(clippy::must_use_candidate, reason = "the crate is internal")]

pub mod error;
pub mod extract;
pub mod file_headers;
pub mod listener_slots;
pub mod submission;

mod answers;
mod batch;
mod callers;
mod cluster;
mod confirm;
mod files;
mod gateway;
mod response_format;
mod statement_round;
mod statements;
mod watch;
mod web_api;

pub use answers::with_slot;
pub use files::static_files;
pub use gateway::Gateway;
pub use statements::Statements;
pub use web_api::{read_routes, routes};
