//! Tests of one complete replica with real keys. Clusters of such replicas are tested in the
//! simulator.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on stops")]

mod alone;
mod family;

mod checks;
mod delegation;
mod disk;
mod fetched_state;
mod frames;
mod intake;
mod liars;
