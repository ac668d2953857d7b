//! The BFT consensus protocol of one replica, as a deterministic state machine. This crate is
//! internal to Outvote; applications should depend on `outvote` instead.
//!
//! A `Replica` consumes [`Input`] events and produces [`Output`] actions. It does no signing or
//! I/O, and reads no clock: `outvote-replica` and the layers above it do that. Codes such as N11 in
//! comments refer to `docs/reference/protocol-rules.md`. As there, `n` is the number of replicas,
//! `f` the number that may lie, `q` a quorum, and `w` is `f + 1`.
//!
//! If you are new to BFT, read `docs/bft.md` first. Then read `replica`, which dispatches the
//! inputs, and these modules in order. Only the first two can break safety.
//!
//! 1. `agreement`: proposing, the two rounds of voting, and the view change.
//! 2. `durable`: the state that must be on disk before a vote is sent, and crash recovery.
//! 3. `leadership`: timeouts and other reasons to replace the leader.
//! 4. `requests`: the pool of pending client requests.
//! 5. `catch_up`: checkpoints, and fetching missing blocks or state.
#![no_std]

extern crate alloc;

// The public interface: the replica, its inputs and its outputs.
mod config;
mod entry;
mod input;
mod output;
mod record;
mod replica;
mod start;
mod suspicion;

mod agreement;
mod durable;

mod delegation;
mod leadership;
mod logic;
mod requests;

mod catch_up;

// Shared helpers, and read-only views of a replica.
mod invariants;
mod limits;
mod peer;
mod sizes;
mod status;
mod worth_verifying;

#[cfg(test)]
mod tests;

pub use config::{Config, Tunables};
pub use entry::{StartupFacts, StartupStep, closing, entry, may_vote};
pub use input::Input;
pub use output::{Draft, Note, Output, Recipients, WriteId};
pub use record::{Justification, Record, Recovered, Voting, VotingState};
pub use replica::Replica;
pub use requests::{InProgress, Space};
pub use sizes::Sizes;
pub use status::Status;
pub use suspicion::Suspicion;
