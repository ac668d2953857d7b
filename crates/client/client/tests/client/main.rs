//! Tests of the client's networking layer. The protocol logic is tested in `outvote-session`.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test stops at the first surprise")]

#[path = "../../../session/tests/session/support/mod.rs"]
mod support;

mod replicas;

mod addresses;
mod over_tls;
mod watches;
