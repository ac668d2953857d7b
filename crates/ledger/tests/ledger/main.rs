//! Executing what was agreed: operations, sessions, checkpoints, transfers.

mod answers;
mod borders;
mod checkpoint_flushes;
mod checkpoints;
mod common;
mod damage;
mod digest;
mod failing_database;
mod flushes;
mod hindered_transfers;
mod memory;
mod network;
mod ranges;
mod replaced_states;
mod sessions;
mod snapshots;
mod steps;
mod transfers;
mod waiting_questions;
