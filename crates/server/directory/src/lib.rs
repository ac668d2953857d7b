//! The owner of a replica directory: the list of its files, and the decisions about its life cycle.
//! This crate performs no I/O, and is internal to Outvote.
//!
//! A command first *inspects* the directory, and changes nothing. A function of this crate then
//! *decides*: it turns the facts into a plan, or into a [`Refusal`] with its [`Remedy`]. The
//! command finally *acts*, by performing the plan's steps in order.
//!
//! # Invariants
//!
//! - Only [`ReplicaFile`] spells a path inside a replica directory.
//! - A refusal changes no key, no log and no state.
//! - A command that is interrupted after any step can be repeated.
//! - A key that has lost its voting state never votes again, and one that has it is never replaced.
//! - A state is set aside only if the log or other replicas can replace it.
//! - Following the remedies always ends with a replica that votes.
//!
//! The tests check the last four for every combination of the facts.

mod files;
mod refusal;

pub mod gather;
pub mod restore;
pub mod start;
pub mod successor;

pub use files::{
    Backup, Damage, Entry, Forgetting, RECOVERABLE, ReplicaFile, Restore, SNAPSHOT_MARKER_TEXT, Successor,
};
pub use refusal::{Reason, Refusal, Remedy};
