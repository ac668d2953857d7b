//! Tests of the client protocol, without any networking.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod committee_files;
mod distance;
mod handovers;
mod in_flight;
mod latest;
mod nesting;
mod outcomes;
mod pools;
mod queries;
mod reads;
mod receipt_checks;
mod receipt_vectors;
mod salts;
mod streams;
mod support;
mod timeouts;
mod unreliable_replicas;
