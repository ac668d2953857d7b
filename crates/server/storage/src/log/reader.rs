//! Reads single records, including from other threads.

use super::sector::Checksummer;
use super::segment::{file_name, read_record};
use super::{Position, Record};
use crate::disk::real::RealDisk;
use crate::disk::{Disk, SECTOR_BYTES};
use crate::error::StorageError;

/// Reads durable records of a log that another thread owns. An unsynced record is reported as
/// damaged.
#[derive(Debug)]
pub struct LogReader<D> {
    pub(super) disk: D,
    pub(super) seal: Checksummer,
}

impl<D: Disk> LogReader<D> {
    /// Reads the record at `position`.
    pub fn read(&self, position: Position) -> Result<Record, StorageError> {
        read_at(&self.disk, &self.seal, position)
    }
}

impl LogReader<RealDisk> {
    /// Returns a reader for the same log with no open files. A long-lived reader would keep deleted
    /// segments open and prevent their space from being freed.
    #[must_use]
    pub fn reopened(&self) -> Self {
        Self { disk: self.disk.reader(), seal: self.seal.clone() }
    }
}

pub(super) fn read_at(
    disk: &impl Disk,
    seal: &Checksummer,
    position: Position,
) -> Result<Record, StorageError> {
    match read_record(disk, seal, position)? {
        Some((kind, payload)) => Ok(Record { position, kind, payload }),
        None => Err(StorageError::Damaged {
            file: file_name(position.segment),
            offset: u64::from(position.sector) * SECTOR_BYTES as u64,
            what: format!("record {} cannot be read", position.index),
            cure: "it will be fetched from the other replicas",
        }),
    }
}
