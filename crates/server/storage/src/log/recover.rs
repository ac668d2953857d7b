//! Crash recovery: scans a log to find its end and its voting state.
//!
//! Recovery changes no bytes, so opening a log repeatedly gives the same result. The first write
//! afterwards starts a new segment, so it never overwrites a torn tail or endangers a good copy of
//! the voting state. The new segment's first index records which earlier records were dropped.

use std::collections::BTreeMap;

use crate::disk::{Disk, SECTOR_BYTES};
use crate::error::StorageError;
use crate::log::sector::{Checksummer, HEADER_SECTORS, SectorHeader, SegmentHeader, le_u64};
use crate::log::segment::{Raw, SegmentReader, file_name, file_number, read_header};
use crate::log::voting_state::{GroupExtent, LossReason, VotingSearch, VotingStatus};
use crate::log::{KIND_PROMISE, KIND_TRUNCATED};

/// The index of the first record of a log.
pub(crate) const FIRST_INDEX: u64 = 1;

/// The buffer size for rewriting the last group in `make_durable`.
const REWRITE_BYTES: usize = 1 << 18;

/// An unfinished write at the end of the log. Nothing that depends on it was ever acknowledged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TornTail {
    /// The affected segment's file name.
    pub file: String,
    /// The offset of the first missing byte.
    pub offset: u64,
    /// The number of bytes ignored at the end of the file.
    pub dropped_bytes: u64,
}

/// The result of opening a log. Use [`crate::Log::records`] to read the records themselves.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recovery {
    /// The unfinished write that was dropped, if there was one.
    pub torn_tail: Option<TornTail>,
    /// The segments in which one or both header copies are damaged. Their records are still read.
    pub damaged_headers: Vec<String>,
    /// The index of the first record that has not been truncated.
    pub first_index: u64,
    /// The index that the next record will get.
    pub next_index: u64,
    /// Whether the log contains no records at all.
    pub is_empty: bool,
}

/// One segment of an open log.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Segment {
    /// The index at which the segment ends. Any of its records at or above this index were dropped.
    pub(crate) limit: u64,
}

/// The complete result of scanning a log.
#[derive(Debug)]
pub(crate) struct ScanResult {
    pub(crate) recovery: Recovery,
    pub(crate) segments: BTreeMap<u64, Segment>,
    pub(crate) kept_segment: u64,
    pub(crate) next_group: u64,
    pub(crate) promises: VotingStatus,
    pub(crate) shown_promise: u64,
    pub(crate) highest_promise: u64,
}

/// Scans the whole log once, using bounded memory.
pub(crate) fn recover(disk: &mut impl Disk, seal: &Checksummer) -> Result<ScanResult, StorageError> {
    let numbers: Vec<u64> = disk.list()?.iter().filter_map(|name| file_number(name)).collect();
    let mut scan = Scan { end_index: FIRST_INDEX, kept: (1, FIRST_INDEX), ..Scan::default() };
    let mut firsts = Vec::new();
    for number in &numbers {
        let (header, is_whole) = read_header(disk, seal, *number)?;
        let first = match header {
            Some(header) => {
                scan.on_header(&header);
                Some(header.first_index)
            }
            None => first_index_by_content(disk, seal, *number)?,
        };
        // A file without valid sectors is an unfinished new segment, not a damaged one.
        if !is_whole && first.is_some() {
            scan.damaged_headers.push(file_name(*number));
        }
        firsts.push(first);
    }
    let mut segments = BTreeMap::new();
    for (place, number) in numbers.iter().enumerate() {
        let later = firsts[place + 1..].iter().zip(&numbers[place + 1..]);
        let limit =
            later.filter_map(|(first, later)| Some((first.as_ref()?, later))).next().map(|(first, later)| {
                Limit { index: *first, is_adjacent: number.checked_add(1) == Some(*later) }
            });
        if limit.is_none() {
            scan.end_index = scan.end_index.max(firsts[place].unwrap_or(FIRST_INDEX));
        }
        scan.read_segment(SegmentReader::open(disk, seal, *number)?, *number, limit)?;
        segments.insert(*number, Segment { limit: limit.map_or(scan.end_index, |limit| limit.index) });
    }
    if let Some((number, sector)) = scan.tail.filter(|_| !disk.is_read_only()) {
        make_durable(disk, number, sector)?;
    }
    Ok(scan.finish(segments))
}

/// Rewrites the last group with the same bytes and syncs it, since it is the only group that may be
/// unsynced.
///
/// After a process crash, reads can return data that is not on disk yet. After a failed fsync, they
/// can even return data that never will be, and another fsync alone would report success.
fn make_durable(disk: &mut impl Disk, number: u64, sector: u32) -> Result<(), StorageError> {
    let name = file_name(number);
    let mut offset = u64::from(sector) * SECTOR_BYTES as u64;
    let mut buffer = vec![0; REWRITE_BYTES];
    loop {
        let count = disk.read_at(&name, offset, &mut buffer)?;
        if count == 0 {
            break;
        }
        disk.write_at(&name, offset, &buffer[..count])?;
        offset += count as u64;
    }
    disk.sync_data(&name)?;
    disk.sync_directory()
}

/// Derives the first index of a segment with a lost header from any sector of its first group.
fn first_index_by_content(
    disk: &impl Disk,
    seal: &Checksummer,
    number: u64,
) -> Result<Option<u64>, StorageError> {
    let mut reader = SegmentReader::open(disk, seal, number)?;
    while let Some(step) = reader.step()? {
        reader.ready.clear();
        if let Some(header) = step.header {
            let is_first = step.sector - header.place == HEADER_SECTORS;
            return Ok(is_first.then_some(header.first_index));
        }
    }
    Ok(None)
}

/// The group that is currently being scanned.
#[derive(Debug)]
struct Group {
    header: SectorHeader,
    start: u32,
    /// The index after the last record before the group's first gap.
    prefix_end: u64,
    /// The sector at which the first gap starts.
    first_bad: Option<u32>,
    truncated: Option<(u64, (u64, u64))>,
}

/// The end of a segment that is followed by others. Its records from `index` on were dropped.
#[derive(Debug, Clone, Copy)]
struct Limit {
    /// The first index of the next segment whose first index is known.
    index: u64,
    /// Whether that segment follows directly, which proves that all lower records were completely
    /// written.
    is_adjacent: bool,
}

#[derive(Debug, Default)]
struct Scan {
    search: VotingSearch,
    end_index: u64,
    kept: (u64, u64),
    highest_group: u64,
    damaged_headers: Vec<String>,
    torn_tail: Option<TornTail>,
    /// The last segment, and the sector at which its last group starts.
    tail: Option<(u64, u32)>,
}

impl Scan {
    fn on_header(&mut self, header: &SegmentHeader) {
        self.search.shown = self.search.shown.max(header.promise);
        self.kept = self.kept.max((header.kept_segment, header.kept_index));
    }

    /// Scans one segment. `limit` is where the next segment starts, if there is one.
    fn read_segment<D: Disk>(
        &mut self,
        mut reader: SegmentReader<'_, D>,
        number: u64,
        limit: Option<Limit>,
    ) -> Result<(), StorageError> {
        let mut group: Option<Group> = None;
        // The sector after the last intact one.
        let mut end = HEADER_SECTORS.min(reader.sectors());
        while let Some(step) = reader.step()? {
            let Some(header) = step.header else {
                if let Some(group) = &mut group {
                    group.first_bad.get_or_insert(step.sector);
                }
                continue;
            };
            end = step.sector + 1;
            if group.as_ref().is_none_or(|group| group.header.group != header.group) {
                // A group is started only after the previous one is durable, so that one was
                // finished.
                if let Some(done) = group.take() {
                    self.on_group(&done, true, limit);
                }
                let begun = Group::new(header, step.sector);
                self.search.begin_group(begun.place(number, limit));
                group = Some(begun);
            }
            for raw in reader.ready.drain(..) {
                self.on_record(&raw, &mut group, limit);
            }
        }
        let sectors = reader.sectors();
        let mut tail_start = 0;
        let torn_at = match &group {
            Some(last) => {
                let group_end = last.start + last.header.count;
                tail_start = if last.start == HEADER_SECTORS { 0 } else { last.start };
                // Data after the group means that another write was started, so this group was
                // durable.
                let is_followed = sectors > group_end;
                match self.on_group(last, is_followed, limit) {
                    false => Some(last.first_bad.unwrap_or(sectors)),
                    true => is_followed.then_some(end.max(group_end)),
                }
            }
            None => Some(HEADER_SECTORS.min(sectors)),
        };
        if group.is_some() {
            self.search.end_segment(sectors);
        }
        if let Some(torn) = torn_at
            && let Some((sector, error)) = reader.unreadable()
            && limit.is_none()
            && *sector >= torn
        {
            // A torn write gives wrong bytes, not a read error. This data was therefore durable and
            // may be voting state, so it must not be dropped as a torn tail (D13, D14).
            return Err(error.clone());
        }
        self.tail = Some((number, tail_start));
        if let Some(sector) = torn_at
            && limit.is_none()
        {
            let offset = u64::from(sector) * SECTOR_BYTES as u64;
            let dropped_bytes = (u64::from(sectors) * SECTOR_BYTES as u64).saturating_sub(offset);
            self.torn_tail.get_or_insert(TornTail { file: file_name(number), offset, dropped_bytes });
        }
        Ok(())
    }

    fn on_record(&mut self, raw: &Raw, group: &mut Option<Group>, limit: Option<Limit>) {
        let Some(group) = group else { return };
        if raw.position.index == group.prefix_end {
            group.prefix_end += 1;
        }
        match raw.kind {
            // D13: one intact copy is enough, even if it follows a gap.
            KIND_PROMISE => {
                self.search.found(raw.position.index, &raw.payload, limit.map(|limit| limit.index))
            }
            KIND_TRUNCATED if raw.payload.len() == 16 => {
                let kept = (le_u64(&raw.payload, 0), le_u64(&raw.payload, 8));
                group.truncated = Some((raw.position.index, kept));
            }
            _ => {}
        }
    }

    /// Evaluates a fully scanned group. Returns true if its write had finished.
    fn on_group(&mut self, group: &Group, is_followed: bool, limit: Option<Limit>) -> bool {
        let header = &group.header;
        self.highest_group = self.highest_group.max(header.group);
        self.search.highest = self.search.highest.max(header.promise);
        let is_whole = group.prefix_end == header.end_index;
        let is_finished = match limit {
            // The group finished if the next segment starts after its last record. Otherwise an
            // earlier recovery dropped it.
            Some(limit) => header.end_index <= limit.index && (limit.is_adjacent || is_whole),
            None => is_whole || is_followed,
        };
        let accepted_end = if is_finished { header.end_index } else { group.prefix_end };
        if is_finished {
            self.search.finish_group(header.promise, header.end_index);
        }
        if limit.is_none() {
            self.end_index = self.end_index.max(accepted_end);
        }
        if let Some((index, kept)) = group.truncated
            && index < accepted_end.min(limit.map_or(u64::MAX, |limit| limit.index))
        {
            self.kept = self.kept.max(kept);
        }
        is_finished
    }

    fn finish(mut self, segments: BTreeMap<u64, Segment>) -> ScanResult {
        let shown = self.search.shown;
        let highest = self.search.highest;
        self.end_index = self.end_index.max(self.kept.1);
        let promises = self.search.result(self.end_index);
        // D14: lost voting state stays lost, whatever is written later.
        let shown_promise = match &promises {
            VotingStatus::Lost(LossReason::Damaged { shown, .. }) => *shown,
            _ => shown,
        };
        let highest_promise = highest.max(shown_promise);
        let is_empty =
            self.end_index == FIRST_INDEX && promises == VotingStatus::Lost(LossReason::NeverWritten);
        ScanResult {
            recovery: Recovery {
                torn_tail: self.torn_tail,
                damaged_headers: self.damaged_headers,
                first_index: self.kept.1,
                next_index: self.end_index,
                is_empty,
            },
            segments,
            kept_segment: self.kept.0,
            next_group: self.highest_group + 1,
            promises,
            shown_promise,
            highest_promise,
        }
    }
}

impl Group {
    fn new(header: SectorHeader, sector: u32) -> Self {
        let start = sector - header.place;
        // If the first intact sector is not the group's first, the group starts with a gap.
        let first_bad = (header.place > 0).then_some(start);
        Self { header, start, prefix_end: header.first_index, first_bad, truncated: None }
    }

    fn place(&self, segment: u64, limit: Option<Limit>) -> GroupExtent {
        let header = &self.header;
        GroupExtent {
            number: header.group,
            segment,
            start: self.start,
            end: self.start.saturating_add(header.count),
            first_index: header.first_index,
            rest: 0,
            end_index: limit.filter(|limit| limit.is_adjacent).map(|limit| header.end_index.min(limit.index)),
        }
    }
}
