//! Backups of a replica: its state, blocks, blobs, settings and keys, but not its voting state.
//! `docs/reference/backup.md` specifies the format.
//!
//! Each run writes a new *generation* beside the previous one, verifies it, and then replaces the
//! index that names the current generation. All generations share one directory of blobs, and
//! a generation takes over the state and the blocks that the previous one already has.
//!
//! A backup contacts no peer. A running replica writes the backup itself, at low priority, and
//! works on it for only a tenth of the time while it executes blocks.

mod blobs;
mod client_keys;
mod disk;
mod error;
mod files;
mod history;
mod index;
mod outcomes;
mod reader;
mod record;
mod request;
mod reuse;
mod service;
mod staging;
mod stopped_copy;
mod table_request;
mod writer;

pub use crate::config::{BACKUP_KEYS, BackupConfig, Options};
pub use disk::{existing_part, shares_disk};
pub use error::{BackupError, Cause};
pub use index::{Summary, is_backup};
pub use reader::Backup;
pub use record::{LastBackup, Record};
pub use request::request;
pub(crate) use service::Service;
pub use staging::{Staging, copy_entry};
pub(crate) use stopped_copy::copy_stopped;
pub use table_request::request_entries;
pub use writer::of_stopped;

/// Called between small steps of work. It may pause, and it fails if the work is cancelled.
type Pace<'a> = &'a dyn Fn() -> std::io::Result<()>;

const UNPACED: Pace<'static> = &|| Ok(());
