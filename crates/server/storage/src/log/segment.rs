//! Reads one segment: its intact records in order, and the damaged sectors between them.

use std::collections::VecDeque;

use crate::disk::{Disk, SECTOR_BYTES};
use crate::error::{Cause, StorageError};
use crate::log::group::RECORD_HEADER_BYTES;
use crate::log::sector::{
    BODY_BYTES, Checksummer, HEADER_BYTES, HEADER_SECTORS, LOG_VERSION, NONE_BEGINS, ParsedHeader,
    SectorHeader, SegmentHeader, le_u32, le_u64,
};
use crate::log::{Position, RECORD_MAX_BYTES};

/// The number of sectors per read call.
const CHUNK_SECTORS: u32 = 256;
/// The maximum number of unreadable sectors per segment. More indicate a failing disk, which needs
/// an operator's attention.
const UNREADABLE_SECTORS_MAX: usize = 64;
/// The number of sectors that most disks lose at once (4096 bytes). That covers both copies of a
/// segment header.
const LOST_AT_ONCE_SECTORS: usize = 8;
const NAME_START: &str = "log-";
const NAME_END: &str = ".segment";

/// Returns a segment's file name. Names sort in the same order as segment numbers.
pub(crate) fn file_name(segment: u64) -> String {
    format!("{NAME_START}{segment:020}{NAME_END}")
}

/// Parses a segment number from a file name. Returns `None` for other files.
pub(crate) fn file_number(name: &str) -> Option<u64> {
    let digits = name.strip_prefix(NAME_START)?.strip_suffix(NAME_END)?;
    let is_ours = digits.len() == 20 && digits.bytes().all(|byte| byte.is_ascii_digit());
    if is_ours { digits.parse().ok() } else { None }
}

/// Reads a segment's header. Returns an intact copy, if any, and whether both copies are intact.
pub(crate) fn read_header(
    disk: &impl Disk,
    seal: &Checksummer,
    segment: u64,
) -> Result<(Option<SegmentHeader>, bool), StorageError> {
    let name = file_name(segment);
    let mut bytes = [0; HEADER_SECTORS as usize * SECTOR_BYTES];
    let (length, _) = read_sectors(disk, &name, 0, &mut bytes)?;
    let mut found = Vec::new();
    for (copy, sector) in (0..HEADER_SECTORS).zip(bytes[..length].chunks(SECTOR_BYTES)) {
        found.push(seal.open_segment_header(sector, segment, copy));
    }
    let good = found.iter().find_map(|copy| match copy {
        ParsedHeader::Good(header) => Some(*header),
        _ => None,
    });
    if good.is_none() {
        // A flipped bit could make one copy look newer or foreign, but not both.
        for copy in &found {
            match *copy {
                ParsedHeader::Foreign => return Err(StorageError::Foreign { file: name }),
                ParsedHeader::Newer(version) if found.iter().all(|other| other == copy) => {
                    return Err(StorageError::Newer { file: name, found: version, known: LOG_VERSION });
                }
                _ => {}
            }
        }
    }
    let is_whole = found.len() == HEADER_SECTORS as usize
        && found.iter().all(|copy| matches!(copy, ParsedHeader::Good(_)));
    Ok((good, is_whole))
}

/// Reads whole sectors from `first` on. Unreadable sectors are filled with zeros and returned with
/// their errors. Fails if too many are unreadable, or if all are and they exceed
/// `LOST_AT_ONCE_SECTORS`.
fn read_sectors(
    disk: &impl Disk,
    name: &str,
    first: u32,
    buffer: &mut [u8],
) -> Result<(usize, Vec<(u32, StorageError)>), StorageError> {
    let start = u64::from(first) * SECTOR_BYTES as u64;
    let error = match disk.read_at(name, start, buffer) {
        Ok(count) => return Ok((count, Vec::new())),
        Err(error) => error,
    };
    if !matches!(error, StorageError::Io { cause: Cause::Device(_), .. }) {
        return Err(error);
    }
    // Retry sector by sector, so that one bad sector does not hide its neighbours.
    let length = disk.length(name)?.saturating_sub(start).min(buffer.len() as u64) as usize;
    let mut unreadable = Vec::new();
    for (sector, bytes) in (first..).zip(buffer[..length].chunks_mut(SECTOR_BYTES)) {
        if let Err(error) = disk.read_at(name, u64::from(sector) * SECTOR_BYTES as u64, bytes) {
            bytes.fill(0);
            unreadable.push((sector, error));
        }
    }
    let is_none_read = unreadable.len() == length.div_ceil(SECTOR_BYTES);
    let is_ill = unreadable.len() > UNREADABLE_SECTORS_MAX
        || is_none_read && !(1..=LOST_AT_ONCE_SECTORS).contains(&unreadable.len());
    if is_ill {
        return Err(error);
    }
    Ok((length, unreadable))
}

/// An intact record, which may be one of the log's internal records.
#[derive(Debug)]
pub(crate) struct Raw {
    pub(crate) position: Position,
    pub(crate) kind: u8,
    pub(crate) payload: Vec<u8>,
}

/// The result of reading one sector.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Step {
    pub(crate) sector: u32,
    /// `None` if the sector is damaged.
    pub(crate) header: Option<SectorHeader>,
}

/// A record that continues in sectors that have not been read yet.
#[derive(Debug)]
struct Partial {
    sector: u32,
    offset: u16,
    bytes: Vec<u8>,
}

/// Reads a segment from its first group to its end, one sector at a time.
#[derive(Debug)]
pub(crate) struct SegmentReader<'d, D> {
    disk: &'d D,
    seal: &'d Checksummer,
    name: String,
    segment: u64,
    sectors: u32,
    next: u32,
    chunk: Vec<u8>,
    chunk_start: u32,
    partial: Option<Partial>,
    previous: Option<SectorHeader>,
    /// The latest sector that the device could not read, with its error.
    unreadable: Option<(u32, StorageError)>,
    unreadable_count: usize,
    /// The completed records, oldest first. It holds at most those that end in one sector.
    pub(crate) ready: VecDeque<Raw>,
}

impl<'d, D: Disk> SegmentReader<'d, D> {
    pub(crate) fn open(disk: &'d D, seal: &'d Checksummer, segment: u64) -> Result<Self, StorageError> {
        let name = file_name(segment);
        let sectors = disk.length(&name)?.div_ceil(SECTOR_BYTES as u64);
        let sectors = u32::try_from(sectors).map_err(|_| StorageError::Damaged {
            file: name.clone(),
            offset: 0,
            what: "it exceeds the maximum segment size".to_owned(),
            cure: "move it away and keep it; its contents will be fetched from the other replicas",
        })?;
        Ok(Self {
            disk,
            seal,
            name,
            segment,
            sectors,
            next: HEADER_SECTORS,
            chunk: Vec::new(),
            chunk_start: 0,
            partial: None,
            previous: None,
            unreadable: None,
            unreadable_count: 0,
            ready: VecDeque::new(),
        })
    }

    /// Returns the segment's length in sectors, including a partial last sector.
    pub(crate) fn sectors(&self) -> u32 {
        self.sectors
    }

    /// Returns the latest sector that the device could not read, with its error.
    pub(crate) fn unreadable(&self) -> Option<&(u32, StorageError)> {
        self.unreadable.as_ref()
    }

    /// Reads the next sector, and adds the records that end in it to `ready`. Returns `None` at the
    /// end of the segment.
    pub(crate) fn step(&mut self) -> Result<Option<Step>, StorageError> {
        if self.next >= self.sectors {
            return Ok(None);
        }
        let sector = self.next;
        self.load(sector)?;
        self.next += 1;
        let start = (sector - self.chunk_start) as usize * SECTOR_BYTES;
        let chunk = std::mem::take(&mut self.chunk);
        let bytes = chunk.get(start..start + SECTOR_BYTES).unwrap_or_default();
        let header = self.seal.open(bytes, self.segment, sector);
        match header {
            Some(header) => self.feed(sector, header, &bytes[HEADER_BYTES..]),
            None => self.partial = None,
        }
        self.previous = header;
        self.chunk = chunk;
        Ok(Some(Step { sector, header }))
    }

    /// Reads the chunk that contains this sector, unless it is already loaded.
    fn load(&mut self, sector: u32) -> Result<(), StorageError> {
        let held = (self.chunk.len() / SECTOR_BYTES) as u32;
        if sector >= self.chunk_start && sector < self.chunk_start + held {
            return Ok(());
        }
        let count = CHUNK_SECTORS.min(self.sectors - sector);
        self.chunk.resize(count as usize * SECTOR_BYTES, 0);
        let (read, unreadable) = read_sectors(self.disk, &self.name, sector, &mut self.chunk)?;
        self.unreadable_count += unreadable.len();
        self.unreadable = unreadable.into_iter().next_back().or(self.unreadable.take());
        if let Some((_, error)) =
            self.unreadable.as_ref().filter(|_| self.unreadable_count > UNREADABLE_SECTORS_MAX)
        {
            return Err(error.clone());
        }
        // Zero the rest of the buffer, so that stale bytes are not mistaken for data. A partial
        // sector counts as damaged, even if only zeros are missing.
        self.chunk[read / SECTOR_BYTES * SECTOR_BYTES..].fill(0);
        self.chunk_start = sector;
        Ok(())
    }

    /// Extracts the records from an intact sector.
    fn feed(&mut self, sector: u32, header: SectorHeader, body: &[u8]) {
        let continues = self.previous.is_some_and(|before| {
            before.group == header.group && before.count == header.count && before.place + 1 == header.place
        });
        if !continues {
            self.partial = None;
        }
        let body = &body[..usize::from(header.used)];
        let mut cursor = match (&self.partial, header.first) {
            (Some(_), _) => 0,
            (None, NONE_BEGINS) => return,
            (None, first) => usize::from(first),
        };
        let group_rest = (header.count - header.place) as usize * BODY_BYTES;
        while cursor < body.len() {
            let mut partial = self.partial.take().unwrap_or_else(|| Partial {
                sector,
                offset: cursor as u16,
                bytes: Vec::with_capacity(RECORD_HEADER_BYTES),
            });
            let missing = RECORD_HEADER_BYTES.saturating_sub(partial.bytes.len()).min(body.len() - cursor);
            partial.bytes.extend_from_slice(&body[cursor..cursor + missing]);
            cursor += missing;
            if partial.bytes.len() < RECORD_HEADER_BYTES {
                self.partial = Some(partial);
                return;
            }
            let length = le_u32(&partial.bytes, 1) as usize;
            let rest = (RECORD_HEADER_BYTES + length).saturating_sub(partial.bytes.len());
            // Reject a length that exceeds the rest of the group, to avoid a huge allocation.
            if length > RECORD_MAX_BYTES || rest > group_rest {
                return;
            }
            let take = rest.min(body.len() - cursor);
            partial.bytes.extend_from_slice(&body[cursor..cursor + take]);
            cursor += take;
            if take < rest {
                self.partial = Some(partial);
                return;
            }
            self.ready.push_back(self.finish(partial));
        }
    }

    fn finish(&self, partial: Partial) -> Raw {
        let Partial { sector, offset, mut bytes } = partial;
        let kind = bytes[0];
        let index = le_u64(&bytes, 5);
        bytes.drain(..RECORD_HEADER_BYTES);
        Raw { position: Position { index, segment: self.segment, sector, offset }, kind, payload: bytes }
    }
}

/// Reads the kind and payload of the record at `position`. Returns `None` if it is damaged.
pub(crate) fn read_record(
    disk: &impl Disk,
    seal: &Checksummer,
    position: Position,
) -> Result<Option<(u8, Vec<u8>)>, StorageError> {
    let name = file_name(position.segment);
    let read = |sector: u32, count: usize| -> Result<Vec<u8>, StorageError> {
        let mut bytes = vec![0; count * SECTOR_BYTES];
        let length = disk.read_at(&name, u64::from(sector) * SECTOR_BYTES as u64, &mut bytes)?;
        bytes.truncate(length / SECTOR_BYTES * SECTOR_BYTES);
        Ok(bytes)
    };
    let mut record: Vec<u8> = Vec::new();
    let mut group: Option<SectorHeader> = None;
    let mut need = RECORD_HEADER_BYTES;
    let mut sector = position.sector;
    while record.len() < need {
        let count = (need - record.len()).div_ceil(BODY_BYTES);
        let bytes = read(sector, count)?;
        if bytes.len() != count * SECTOR_BYTES {
            return Ok(None);
        }
        for bytes in bytes.as_chunks::<SECTOR_BYTES>().0 {
            let Some(header) = seal.open(bytes, position.segment, sector) else { return Ok(None) };
            let from = match group {
                None => usize::from(position.offset),
                Some(before) if before.group == header.group && before.place + 1 == header.place => 0,
                Some(_) => return Ok(None),
            };
            let Some(part) = bytes[HEADER_BYTES..HEADER_BYTES + usize::from(header.used)].get(from..) else {
                return Ok(None);
            };
            record.extend_from_slice(part);
            group = Some(header);
            sector += 1;
        }
        if record.len() >= RECORD_HEADER_BYTES && need == RECORD_HEADER_BYTES {
            let length = le_u32(&record, 1) as usize;
            let is_other = le_u64(&record, 5) != position.index;
            if length > RECORD_MAX_BYTES || is_other {
                return Ok(None);
            }
            need += length;
        }
    }
    record.truncate(need);
    let kind = record[0];
    record.drain(..RECORD_HEADER_BYTES);
    Ok(Some((kind, record)))
}
