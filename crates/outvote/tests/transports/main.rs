//! Real replicas and clients that run over an application's own transport, or that move.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "tests")]

#[allow(dead_code, reason = "these tests use only a part of it")]
#[path = "../cluster/blob_app.rs"]
mod blob_app;
mod peers;

mod absence;
mod embedding;
mod faults;
mod friends;
mod in_memory;
mod moving;
mod released;
mod shared_key;
