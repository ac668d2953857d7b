//! Iterates over a log from its first record to its last.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use crate::disk::{Disk, SECTOR_BYTES};
use crate::error::StorageError;
use crate::log::recover::Segment;
use crate::log::sector::Checksummer;
use crate::log::segment::{SegmentReader, file_name};
use crate::log::{FIRST_RESERVED_KIND, Record};

/// A range of once-durable records that can no longer be read. Later records are unaffected, and
/// the missing data should be fetched from a peer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Damage {
    /// The damaged segment's number.
    pub segment: u64,
    /// The damaged segment's file name.
    pub file: String,
    /// The byte offset of the first damaged sector.
    pub offset: u64,
    /// The indexes of the missing records. Some of them may have been the log's internal records.
    pub missing: Range<u64>,
}

impl fmt::Display for Damage {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Range { start, end } = &self.missing;
        write!(
            formatter,
            "{} is damaged at byte {}: records {start} to {} ",
            self.file,
            self.offset,
            end - 1
        )?;
        formatter.write_str("cannot be read; they will be fetched from the other replicas")
    }
}

/// An item found while iterating over a log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LogEntry {
    /// An intact record.
    Record(Record),
    /// A range of unreadable records.
    Damage(Damage),
}

/// An iterator over all durable records that uses bounded memory. It ends after an error.
#[derive(Debug)]
pub struct Records<'log, D> {
    disk: &'log D,
    seal: &'log Checksummer,
    segments: &'log BTreeMap<u64, Segment>,
    reader: Option<(u64, SegmentReader<'log, D>)>,
    next_segment: u64,
    expected: u64,
    end: u64,
    /// The segment and offset of the first bad sector since the last intact record.
    bad: Option<(u64, u64)>,
    /// A record to return after the damage that precedes it has been reported.
    waiting: Option<Record>,
    has_failed: bool,
}

impl<'log, D: Disk> Records<'log, D> {
    pub(crate) fn new(
        disk: &'log D,
        seal: &'log Checksummer,
        segments: &'log BTreeMap<u64, Segment>,
        from: (u64, u64),
        end: u64,
    ) -> Self {
        let (next_segment, expected) = from;
        Self {
            disk,
            seal,
            segments,
            reader: None,
            next_segment,
            expected,
            end,
            bad: None,
            waiting: None,
            has_failed: false,
        }
    }

    /// Opens the next segment. Returns false if there is none.
    fn open_next(&mut self) -> Result<bool, StorageError> {
        let Some((number, _)) = self.segments.range(self.next_segment..).next() else {
            return Ok(false);
        };
        if *number > self.next_segment {
            self.bad.get_or_insert((self.next_segment, 0));
        }
        self.reader = Some((*number, SegmentReader::open(self.disk, self.seal, *number)?));
        self.next_segment = number + 1;
        Ok(true)
    }

    /// Returns a damage report for the records from the expected index up to `index`.
    fn damage(&mut self, index: u64) -> Damage {
        let (segment, offset) = self.bad.take().unwrap_or((self.next_segment.saturating_sub(1), 0));
        let missing = self.expected..index;
        self.expected = index;
        Damage { segment, file: file_name(segment), offset, missing }
    }

    fn advance(&mut self) -> Result<Option<LogEntry>, StorageError> {
        loop {
            if let Some(record) = self.waiting.take() {
                self.expected = record.position.index + 1;
                self.bad = None;
                if record.kind < FIRST_RESERVED_KIND {
                    return Ok(Some(LogEntry::Record(record)));
                }
            }
            let Some((number, reader)) = &mut self.reader else {
                if self.open_next()? {
                    continue;
                }
                let has_hole = self.expected < self.end;
                return Ok(has_hole.then(|| LogEntry::Damage(self.damage(self.end))));
            };
            let number = *number;
            if let Some(raw) = reader.ready.pop_front() {
                let index = raw.position.index;
                let limit = self.segments.get(&number).map_or(0, |segment| segment.limit);
                // Skip records that were truncated, or that an earlier recovery dropped as a torn
                // tail.
                if index < self.expected || index >= limit {
                    continue;
                }
                self.waiting = Some(Record { position: raw.position, kind: raw.kind, payload: raw.payload });
                if index > self.expected {
                    return Ok(Some(LogEntry::Damage(self.damage(index))));
                }
                continue;
            }
            match reader.step()? {
                None => self.reader = None,
                Some(step) if step.header.is_none() => {
                    self.bad.get_or_insert((number, u64::from(step.sector) * SECTOR_BYTES as u64));
                }
                Some(_) => {}
            }
        }
    }
}

impl<D: Disk> Iterator for Records<'_, D> {
    type Item = Result<LogEntry, StorageError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_failed {
            return None;
        }
        let result = self.advance();
        self.has_failed = result.is_err();
        result.transpose()
    }
}
