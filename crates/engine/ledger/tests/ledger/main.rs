//! Tests of the ledger, which executes committed blocks: operations, sessions, checkpoints and
//! state transfer.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

mod allocations;
mod answers;
mod changed_programs;
mod charges;
mod checkpoint_flushes;
mod checkpoint_requests;
mod checkpoints;
mod common;
mod damage;
mod digest;
mod early_requests;
mod epoch_changes;
mod failing_database;
mod flushes;
mod hindered_transfers;
mod late_checkpoints;
mod memory;
mod network;
mod query_queue;
mod ranges;
mod read_views;
mod receipt_cache;
mod replaced_states;
mod savepoints;
mod saving;
mod sessions;
mod snapshots;
mod steps;
mod successes;
mod timers;
mod transfers;
