//! The judges of a round, and its verdict.
#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

mod chat_oracle;
mod linearizability;
mod rounds;
