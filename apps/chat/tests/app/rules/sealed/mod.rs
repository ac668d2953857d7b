//! Sealed rooms: the replicas' rules, and what clients check (`docs/reference/encryption.md`).
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod client;
mod forgeries;

mod attacks;
mod limits;
mod model;
mod replicas;
mod vectors;
