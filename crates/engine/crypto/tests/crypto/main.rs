//! Tests of message verification and its cost, and of key files.
#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

mod common;

mod epoch_changes;
mod handovers;
mod junk;
mod key_files;
mod memory;
mod messages;
mod requests;
mod sha256;
mod signatures;
mod zip215;
mod zip215_vectors;

use outvote_crypto::{CheckedMessage, Rejected};

fn why(outcome: Result<CheckedMessage, Rejected>) -> &'static str {
    outcome.unwrap_err().why
}
