//! Tests of the types used on the wire and in proofs: encoding, validation and quorum arithmetic.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod batch_digest;
mod blob_id;
mod committee;
mod digest;
mod encoding;
mod judgements;
mod messages;
mod nested;
mod quorum;
mod request_buffer;
mod trees;
