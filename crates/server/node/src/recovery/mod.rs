//! Opens a stopped replica's data, and brings it back after a loss: backups, new keys, rebuilt
//! states, snapshots and successors.

mod adoption;
pub mod backup;
mod disk;
mod initial_state;
mod inspection;
mod rebuild;
mod recorded_types;
pub mod renewal;
mod seeding;
mod single_replica;
mod stopped;
pub mod succession;

pub(crate) use disk::Disk;
pub use disk::{check_start, interrupt_start};
pub use inspection::{Diagnosis, check_program, diagnose};
pub use rebuild::{RebuildError, rebuild_state};
pub(crate) use recorded_types::{record_types_after_switch, record_types_unless_waiting};
pub use seeding::{SeedError, before_seeding, seed_directories};
pub use stopped::StoppedReplica;
