//! The HTTP routes with which a replica acts as an untrusted gateway for browsers: it forwards
//! their signed requests and queries, and returns what the replicas signed.
//!
//! This crate is internal to Outvote. Use `Program::web_api` in the crate `outvote-operator`.
#![allow(missing_debug_implementations, reason = "the state of a route is never printed")]
#![allow(clippy::missing_errors_doc, reason = "every error is an HTTP response that explains itself")]
#![allow(clippy::must_use_candidate, reason = "the crate is internal")]

pub mod error;
pub mod extract;
pub mod file_headers;
pub mod gateway;
pub mod listener_slots;

pub mod answers;
pub mod cluster;
pub mod statements;
pub mod submission;

mod batch;
mod callers;
mod confirm;
mod files;
mod statement_round;
mod watch;
mod web_api;

pub use files::static_files;
pub use web_api::routes;
