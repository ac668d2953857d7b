//! The on-disk format of the log's sectors.
//!
//! A segment file starts with two copies of its header, one sector each, followed by groups. A
//! *group* is the data of one sync: a whole number of sectors, written together and never modified.
//!
//! Each sector's header names its group and its position in that group. Its checksum also covers
//! the log's identity, the segment and the sector number. A torn, corrupted, stale, misdirected or
//! foreign sector is therefore detected on its own. Record contents can never be mistaken for a
//! sector, and reading resumes reliably after damage.

use crc32fast::Hasher;

use crate::disk::SECTOR_BYTES;

/// The format version that this program writes, and the latest that it can read.
pub const LOG_VERSION: u32 = 1;
/// The length of a log's identity, which binds the log to its owner.
pub const IDENTITY_BYTES: usize = 32;
/// The size of a sector's header.
pub(crate) const HEADER_BYTES: usize = 48;
/// The number of bytes in a sector that are available for records.
pub(crate) const BODY_BYTES: usize = SECTOR_BYTES - HEADER_BYTES;
/// The number of header copies at the start of a segment, one per sector.
pub(crate) const HEADER_SECTORS: u32 = 2;
/// The value of `first` if no record starts in the sector.
pub(crate) const NONE_BEGINS: u16 = u16::MAX;

const MAGIC: [u8; 8] = *b"OVLOGSEG";
const SEGMENT_HEADER_BYTES: usize = 88;

/// The header at the start of each sector.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SectorHeader {
    /// The number of body bytes that hold record data.
    pub(crate) used: u16,
    /// The offset in the body at which the first record starts, or [`NONE_BEGINS`].
    pub(crate) first: u16,
    /// The group's number, which is one more than the highest number in any earlier sector.
    pub(crate) group: u64,
    /// The sector's position in the group, from 0.
    pub(crate) place: u32,
    /// The number of sectors in the group.
    pub(crate) count: u32,
    /// The index of the group's first record.
    pub(crate) first_index: u64,
    /// The index after the group's last record.
    pub(crate) end_index: u64,
    /// The counter of the latest voting state, including any in this group.
    pub(crate) promise: u64,
}

/// A segment's header, which describes the log at the time when the segment was created.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SegmentHeader {
    pub(crate) segment: u64,
    /// The index of the segment's first record. Records in earlier segments with this index or a
    /// higher one were dropped.
    pub(crate) first_index: u64,
    /// The counter of the latest completely written voting state.
    pub(crate) promise: u64,
    /// The first segment that has not been truncated.
    pub(crate) kept_segment: u64,
    /// The index of the first record that has not been truncated.
    pub(crate) kept_index: u64,
}

/// The result of parsing one copy of a segment header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ParsedHeader {
    Good(SegmentHeader),
    Foreign,
    Newer(u32),
    Bad,
}

/// Computes and verifies one log's checksums. The hasher is preloaded with the log's identity, and
/// is cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Checksummer {
    identity: [u8; IDENTITY_BYTES],
    base: Hasher,
}

impl Checksummer {
    pub(crate) fn new(identity: [u8; IDENTITY_BYTES]) -> Self {
        let mut base = Hasher::new();
        base.update(&identity);
        Self { identity, base }
    }

    fn checksum(&self, segment: u64, sector: u32, bytes: &[u8]) -> u32 {
        let mut hasher = self.base.clone();
        hasher.update(&segment.to_le_bytes());
        hasher.update(&sector.to_le_bytes());
        hasher.update(bytes);
        hasher.finalize()
    }

    /// Writes the header and checksum of a sector whose body is complete.
    pub(crate) fn close(&self, bytes: &mut [u8], segment: u64, sector: u32, header: &SectorHeader) {
        assert!(bytes.len() == SECTOR_BYTES, "a sector has {SECTOR_BYTES} bytes");
        bytes[4..6].copy_from_slice(&header.used.to_le_bytes());
        bytes[6..8].copy_from_slice(&header.first.to_le_bytes());
        bytes[8..16].copy_from_slice(&header.group.to_le_bytes());
        bytes[16..20].copy_from_slice(&header.place.to_le_bytes());
        bytes[20..24].copy_from_slice(&header.count.to_le_bytes());
        bytes[24..32].copy_from_slice(&header.first_index.to_le_bytes());
        bytes[32..40].copy_from_slice(&header.end_index.to_le_bytes());
        bytes[40..48].copy_from_slice(&header.promise.to_le_bytes());
        let checksum = self.checksum(segment, sector, &bytes[4..]);
        bytes[..4].copy_from_slice(&checksum.to_le_bytes());
    }

    /// Verifies a sector and returns its header, or `None` if the sector is invalid.
    pub(crate) fn open(&self, bytes: &[u8], segment: u64, sector: u32) -> Option<SectorHeader> {
        if bytes.len() != SECTOR_BYTES || le_u32(bytes, 0) != self.checksum(segment, sector, &bytes[4..]) {
            return None;
        }
        let header = SectorHeader {
            used: le_u16(bytes, 4),
            first: le_u16(bytes, 6),
            group: le_u64(bytes, 8),
            place: le_u32(bytes, 16),
            count: le_u32(bytes, 20),
            first_index: le_u64(bytes, 24),
            end_index: le_u64(bytes, 32),
            promise: le_u64(bytes, 40),
        };
        // One checksum in four billion matches by chance, so also check that the fields are
        // consistent.
        let is_valid = usize::from(header.used) <= BODY_BYTES
            && (header.first == NONE_BEGINS || header.first < header.used)
            && header.place < header.count
            && header.first_index <= header.end_index
            && header.place.checked_add(HEADER_SECTORS).is_some_and(|least| least <= sector);
        is_valid.then_some(header)
    }

    /// Encodes both copies of a segment header.
    pub(crate) fn close_segment_header(&self, header: &SegmentHeader) -> Vec<u8> {
        let mut copies = Vec::with_capacity(HEADER_SECTORS as usize * SECTOR_BYTES);
        for copy in 0..HEADER_SECTORS {
            let mut bytes = [0; SECTOR_BYTES];
            bytes[4..12].copy_from_slice(&MAGIC);
            bytes[12..16].copy_from_slice(&LOG_VERSION.to_le_bytes());
            bytes[16..48].copy_from_slice(&self.identity);
            let numbers =
                [header.segment, header.first_index, header.promise, header.kept_segment, header.kept_index];
            for (slot, number) in
                bytes[48..SEGMENT_HEADER_BYTES].as_chunks_mut::<8>().0.iter_mut().zip(numbers)
            {
                slot.copy_from_slice(&number.to_le_bytes());
            }
            let checksum = header_checksum(copy, &bytes);
            bytes[..4].copy_from_slice(&checksum.to_le_bytes());
            copies.extend_from_slice(&bytes);
        }
        copies
    }

    /// Parses one copy of a segment header. The magic number and version have the same offsets in
    /// every format. This checksum is not seeded with the expected identity, so that a foreign log
    /// can be distinguished from a damaged one.
    pub(crate) fn open_segment_header(&self, bytes: &[u8], segment: u64, copy: u32) -> ParsedHeader {
        if bytes.len() != SECTOR_BYTES || bytes[4..12] != MAGIC {
            return ParsedHeader::Bad;
        }
        let version = le_u32(bytes, 12);
        if version > LOG_VERSION {
            return ParsedHeader::Newer(version);
        }
        if version != LOG_VERSION || le_u32(bytes, 0) != header_checksum(copy, bytes) {
            return ParsedHeader::Bad;
        }
        if bytes[16..48] != self.identity {
            return ParsedHeader::Foreign;
        }
        let header = SegmentHeader {
            segment: le_u64(bytes, 48),
            first_index: le_u64(bytes, 56),
            promise: le_u64(bytes, 64),
            kept_segment: le_u64(bytes, 72),
            kept_index: le_u64(bytes, 80),
        };
        if header.segment == segment { ParsedHeader::Good(header) } else { ParsedHeader::Bad }
    }
}

fn header_checksum(copy: u32, bytes: &[u8]) -> u32 {
    let mut hasher = Hasher::new();
    hasher.update(&copy.to_le_bytes());
    hasher.update(&bytes[4..]);
    hasher.finalize()
}

pub(crate) fn le_u16(bytes: &[u8], at: usize) -> u16 {
    u16::from_le_bytes([bytes[at], bytes[at + 1]])
}

pub(crate) fn le_u32(bytes: &[u8], at: usize) -> u32 {
    let mut buffer = [0; 4];
    buffer.copy_from_slice(&bytes[at..at + 4]);
    u32::from_le_bytes(buffer)
}

pub(crate) fn le_u64(bytes: &[u8], at: usize) -> u64 {
    let mut buffer = [0; 8];
    buffer.copy_from_slice(&bytes[at..at + 8]);
    u64::from_le_bytes(buffer)
}
