//! A replica's write-ahead log. This crate is internal to Outvote; applications should depend on
//! `outvote` instead.
//!
//! It stores the protocol's records and voting state (`Promise`) in an `outvote-storage` log,
//! indexes the blocks, and deletes old records. At startup it reads the log back and decides
//! whether the replica may still vote.
//!
//! The node uses it on a real disk, and the simulator on a simulated disk that can lose power.

mod blocks;
mod erasing;
mod recovery;
mod replica_log;

pub use blocks::LoggedBlocks;
pub use recovery::{Executed, WalError, blocks_after, is_blank};
pub use replica_log::ReplicaLog;
