//! Committees that change, searched state by state: up to three epochs, each of either mode.
//!
//! Each epoch is the protocol of the model beside this one, against the same adversary. On top come
//! empty blocks above a change (H8), the border and its proof (H9, H10), members that enter one by
//! one (H13) or leave (H21), lost disks (H14), old copies (H16) and forged changes (H5). Liars keep
//! their keys for the epochs that they have left. Two changes compete in each epoch.
//!
//! Each state is judged twice:
//!
//! - **Safe:** the decided blocks of an epoch are one chain, all proofs name one border, and no
//!   request is decided above it.
//! - **Can go on:** the liars fall silent, and all messages under way are lost. The disks of the
//!   correct members must then hold what was decided, and suffice to pass all borders. This is not
//!   asked once more than `n - q` members of an epoch lie or have lost their disks.
//!
//! Left out are time, data beyond who holds it, and approvals beyond whether they are forged.
//!
//! Unless a setup is `free`, all steps of a view come before those of the next, and all of an epoch
//! before the next one's. The model beside this one says why that loses no fork. States are told
//! apart by 64 bits, so one search of 30 million misses a state with a chance of 1 in 40,000.
//!
//! `cargo run --release -p outvote-sim --example epochs` searches every setup. The small ones and
//! all mutants run in the tests.

mod blocks;
mod judge;
mod mutant;
mod search;
mod setup;
mod state;
mod steps;
mod votes;

pub use judge::Failure;
pub use mutant::Mutant;
pub use search::{Finding, search};
pub use setup::{Epoch, SETUPS, Setup};
