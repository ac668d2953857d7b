//! A model checker for membership changes. It covers up to three epochs, each in Byzantine or
//! crash-tolerant mode.
//!
//! Within an epoch, the protocol and the adversary are those of the parent module's model. This
//! model adds empty blocks after a change (H8), the epoch's final block and its proof (H9, H10),
//! members that enter one by one (H13) or leave (H21), lost disks (H14), old disk copies (H16) and
//! forged changes (H5). Liars keep their keys for the epochs that they have left. Two changes
//! compete in each epoch.
//!
//! Two properties are checked in every state:
//!
//! - **Safety:** the decided blocks of an epoch form one chain, all proofs name the same final
//!   block, and no request is decided after that block.
//! - **Progress:** suppose that the liars go silent and all messages in flight are lost. The honest
//!   members' disks must still hold every decided block, and suffice to complete all epoch changes.
//!   This is not required once more than `n - q` members of an epoch lie or have lost their disks.
//!
//! The model omits time. For data it records only which members hold it, and for approvals only
//! whether they are forged.
//!
//! Unless a setup is `free`, all steps of a view come before those of the next view, and likewise
//! for epochs. The parent module explains why this ordering misses no fork. States are identified
//! by a 64-bit hash, so a search of 30 million states has a 1 in 40,000 chance of missing one.
//!
//! `cargo run --release --example epochs` searches every setup. The small ones and
//! all mutants run in the tests.

mod blocks;
mod invariants;
mod mutant;
mod search;
mod setup;
mod state;
mod steps;
mod votes;

pub use invariants::Failure;
pub use mutant::Mutant;
pub use search::{SearchResult, search};
pub use setup::{Epoch, SETUPS, Setup};
