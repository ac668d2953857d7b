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
//!
//! # The list of files
//!
//! `files.rs` lists every file, with what a backup, a restore, a successor, damage and erasing
//! history mean for it. A new file needs a row there, because CI rejects any other code that spells
//! a path inside the directory.
//!
//! # Where each command inspects, decides and acts
//!
//! | Commands | Inspection | Decision | Action |
//! | --- | --- | --- | --- |
//! | `start`, `rebuild`, and those that read a stopped replica | `node/src/recovery/inspection.rs` | `start.rs` | `node/src/recovery/disk.rs` |
//! | `check-upgrade`, `doctor` | The same | `start.rs` | None |
//! | `restore`, `setup::Restore` | `outvote/src/setup/restoration.rs` | `restore.rs` | The same file, and `operator/src/commands/restore.rs` for the steps that need peers |
//! | `gather` | `operator/src/commands/gather/replica_dir.rs` | `gather.rs` | `operator/src/commands/gather.rs` |
//! | `gather` with a successor's token | `operator/src/commands/gather/successor/departure.rs` | `successor.rs` | `joiner.rs` in that folder |
//!
//! The checks that need a peer's data or a full replay come later, in `gather/successor/` and
//! `recovery/rebuild.rs`.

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
