//! Tests of the transport between mutually distrusting machines: authentication, limits and
//! disconnects. `storms` and `chaos` count their process's resources, so they are separate test
//! programs.
#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

mod common;

mod any_carrier;
mod clients;
mod frames;
mod hellos;
mod key_addresses;
mod members;
mod pem;
mod refusals;
mod replays;
mod run_twice;
mod slow;
mod tls;
mod wire_versions;
