//! A crash-safe log and a state database, built on the [`Disk`] trait. This crate is internal to
//! Outvote; applications should depend on `outvote` instead. It handles only bytes and checksums,
//! and leaves the meaning of records to the caller.
//!
//! Read the types in this order:
//!
//! 1. [`StorageError`] describes a failure and its fix. A failed write or sync is never retried.
//! 2. [`Disk`] is a directory of files. [`RealDisk`] uses the file system, and [`SimDisk`] is an
//!    in-memory disk that can simulate crashes.
//! 3. [`DataDir`] manages a replica's `data/` directory: its lock, version and layout.
//! 4. [`Log`] buffers records, makes them durable with one [`Log::sync`], and replays them with
//!    [`Log::records`]. An unfinished last write (a *torn tail*) is dropped. Damage in the middle
//!    is reported, and the records after it are kept.
//! 5. [`VotingStatus`] holds the replica's voting state, called a *promise* here. No peer can
//!    restore that small record, so each write of it contains two copies.
//! 6. [`StateStore`] is the embedded database that holds the application's state.
//!
//! One writer thread owns the [`Log`] and uses it like this:
//!
//! ```
//! use outvote_storage::{Log, LogEntry, LogOptions, SimDisk, VotingStatus};
//!
//! # fn main() -> Result<(), outvote_storage::StorageError> {
//! let identity = [7; 32]; // identifies the cluster and key, so a foreign log is refused
//! let (mut log, _) = Log::open(SimDisk::new(), identity, LogOptions::default())?;
//! log.init_voting_state(b"view 0")?; // only once, when the key is generated
//! let block = log.append(1, b"a block")?;
//! log.promise(b"view 1")?;
//! log.sync()?; // messages that depend on these records may be sent only after this
//! assert_eq!(log.read(block)?.payload, b"a block");
//!
//! let (log, recovery) = Log::open(log.into_disk(), identity, LogOptions::default())?;
//! assert!(recovery.torn_tail.is_none());
//! assert!(matches!(log.promises(), VotingStatus::Held(record) if record.payload == b"view 1"));
//! for entry in log.records() {
//!     match entry? {
//!         LogEntry::Record(record) => assert_eq!(record.payload, b"a block"),
//!         LogEntry::Damage(damage) => panic!("fetch these from a peer: {damage}"),
//!     }
//! }
//! # Ok(())
//! # }
//! ```

mod error;

mod injected_bugs;

mod disk;

mod data_dir;
mod log_dirs;

mod log;

mod state;

pub use data_dir::{DATA_VERSION, DataDir, check_owner, check_version};
pub use disk::crash::{Crash, Piece, PieceKind};
pub use disk::real::RealDisk;
pub use disk::sim::{Fault, SimDisk};
pub use disk::{Disk, SECTOR_BYTES};
pub use error::{Cause, StorageError};
pub use log::records::{Damage, LogEntry, Records};
pub use log::recover::{Recovery, TornTail};
pub use log::sector::{IDENTITY_BYTES, LOG_VERSION};
pub use log::voting_state::{LossReason, VOTING_STATE_MAX_BYTES, VotingRecord, VotingStatus};
pub use log::{
    FIRST_RESERVED_KIND, Log, LogOptions, LogReader, Position, RECORD_MAX_BYTES, Record, SEGMENTS_MAX,
};
pub use log_dirs::{log_epochs, log_path};
pub use state::backend::DiskFile;
pub use state::growth::Growth;
pub use state::{
    Batch, Change, KEY_MAX_BYTES, PAGE_MAX_BYTES, PAGE_MAX_ENTRIES, Page, Snapshot, StateOptions,
    StateReader, StateStore,
};
