//! Tests of the history checkers and of a round's verdict.
#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

mod chat_checker;
mod linearizability;
mod rounds;
