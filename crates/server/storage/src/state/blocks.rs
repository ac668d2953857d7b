//! A storage layer for redb that verifies a checksum (a *seal*) on every block that is read.
//!
//! redb trusts the bytes that it reads. A full check at startup would take longer as the file
//! grows, and would miss later corruption. Checking each read detects corruption at any time, and
//! keeps startup fast.
//!
//! The file starts with a header page. Each following group has a page of checksums and then its
//! [`GROUP`] blocks, which keeps blocks page-aligned. A checksum is updated in place within one
//! disk sector. redb's first page has no checksum here, because redb updates parts of it in place
//! and checksums its root pointers itself. The page and region sizes on that page have no checksum
//! at all, so they are compared with their known values.

use outvote_util::os::ErrorClass;
use redb::{BackendError, StorageBackend};
use std::io;
use std::ops::{Bound, Range};

/// The block size. redb reads and writes multiples of it.
const BLOCK: usize = 4096;
/// The size of a checksum entry: a tag, so that it is never all zeros, and a CRC-32.
const CHECKSUM_ENTRY_BYTES: usize = 8;
/// The number of blocks whose checksums fill one page.
const GROUP: u64 = (BLOCK / CHECKSUM_ENTRY_BYTES) as u64;
/// The tag at the start of each checksum entry.
const TAG: [u8; 4] = *b"blk1";
/// The magic bytes at the start of the file.
const START: &[u8] = b"outvote state, blocks with checksums, 1\n";
/// redb's own magic bytes. A file that starts with them predates block checksums.
const REDB_MAGIC: &[u8] = b"redb";
/// The offsets of the file format version in the two commit slots of redb's header.
const REDB_VERSION_OFFSETS: [usize; 2] = [64, 192];
/// The redb file format that [`REDB_SIZES`] applies to.
const REDB_VERSION: u8 = 3;
/// The byte range of three fields in redb's header: the page size, and the numbers of header pages
/// and data pages per region. redb divides its file into regions of 4 GiB.
const REDB_SIZES_RANGE: Range<usize> = 12..24;
/// The values that redb writes to [`REDB_SIZES_RANGE`] when it creates a file, and never changes.
/// If a new version of redb has other defaults, both sets of values must be accepted.
const REDB_SIZES: [[u8; 4]; 3] = [4096u32.to_le_bytes(), 0u32.to_le_bytes(), (1u32 << 20).to_le_bytes()];
/// The error message of [`ChecksummedBlocks::open`] for a file without block checksums. `Guard`
/// recognises it.
pub(crate) const NO_CHECKSUMS: &str = "a state file without block checksums";
/// The prefix of the error message for a damaged block.
pub(crate) const BLOCK_PREFIX: &str = "block ";
/// An upper bound on the size that redb allocates for a new file.
const UNINITIALISED_MAX_BYTES: u64 = 1 << 20;

/// Wraps a storage backend and adds block checksums.
#[derive(Debug)]
pub(crate) struct ChecksummedBlocks<B> {
    inner: B,
}

impl<B: StorageBackend> ChecksummedBlocks<B> {
    /// Checks the header of an existing file, or initialises an empty one. The header is synced
    /// before anything else is written.
    pub(crate) fn open(inner: B) -> io::Result<Self> {
        let length = inner.len()?;
        let mut start = vec![0; START.len().min(usize::try_from(length).unwrap_or(usize::MAX))];
        inner.read(0, &mut start)?;
        if start == START {
            let blocks = Self { inner };
            if blocks.is_uninitialised()? {
                blocks.inner.set_len(BLOCK as u64)?;
            }
            return Ok(blocks);
        }
        if start.starts_with(REDB_MAGIC) {
            return Err(io::Error::new(io::ErrorKind::Unsupported, NO_CHECKSUMS));
        }
        // A crash during initialisation can leave at most one incomplete header page.
        let is_blank = START.starts_with(&start) || start.iter().all(|byte| *byte == 0);
        if length > BLOCK as u64 || !is_blank {
            return Err(damaged("it does not have the header of a state file".to_owned()));
        }
        let mut page = vec![0; BLOCK];
        page[..START.len()].copy_from_slice(START);
        inner.set_len(BLOCK as u64)?;
        inner.write(0, &page)?;
        inner.sync_data()?;
        Ok(Self { inner })
    }

    /// Returns true if a crash interrupted redb's initialisation. redb writes its magic bytes last,
    /// and rejects a file without them. A small file without any checksum has never held data, so
    /// it can safely be reset.
    fn is_uninitialised(&self) -> io::Result<bool> {
        let length = self.inner.len()?;
        if length <= BLOCK as u64 || length > UNINITIALISED_MAX_BYTES {
            return Ok(false);
        }
        // Read the first checksum page and redb's first page, as far as they exist.
        let mut pages = vec![0; 2 * BLOCK];
        let available = usize::try_from(length).map_or(0, |length| length - BLOCK).min(pages.len());
        self.inner.read(BLOCK as u64, &mut pages[..available])?;
        let (seals, library) = pages.split_at(BLOCK);
        let is_uninitialised_file = !library.starts_with(REDB_MAGIC) && seals.iter().all(|byte| *byte == 0);
        if !is_uninitialised_file && available < pages.len() {
            return Err(damaged("it is truncated".to_owned()));
        }
        Ok(is_uninitialised_file)
    }

    /// Reads whole blocks from `first` on, and verifies their checksums.
    fn read_blocks(&self, first: u64, out: &mut [u8]) -> io::Result<()> {
        for (block, bytes) in runs(first, out.len()) {
            let content = &mut out[bytes];
            let mut seals = vec![0; content.len() / BLOCK * CHECKSUM_ENTRY_BYTES];
            self.read_whole(block, block_offset(block)?, content)?;
            self.read_whole(block, checksum_offset(block)?, &mut seals)?;
            for ((number, content), found) in
                (block..).zip(content.as_chunks::<BLOCK>().0).zip(seals.as_chunks::<CHECKSUM_ENTRY_BYTES>().0)
            {
                let is_sealed = *found == checksum_entry(number, content);
                if number > 0 && !is_sealed {
                    return Err(damaged(format!("{BLOCK_PREFIX}{number} has the wrong checksum")));
                }
                if number == 0 && has_wrong_version(content) {
                    return Err(damaged(format!("{BLOCK_PREFIX}0 has a wrong format version")));
                }
                if number == 0 && has_wrong_sizes(content) {
                    return Err(damaged(format!("{BLOCK_PREFIX}0 has a wrong page or region size")));
                }
            }
        }
        Ok(())
    }

    /// Reads bytes of the file. A device error or a truncated file is reported as corruption, so
    /// that the state is fetched from peers.
    fn read_whole(&self, block: u64, place: u64, out: &mut [u8]) -> io::Result<()> {
        self.inner.read(place, out).map_err(io::Error::from).map_err(|error| {
            let is_gone =
                ErrorClass::of(&error) == ErrorClass::Device || error.kind() == io::ErrorKind::UnexpectedEof;
            if is_gone { damaged(format!("{BLOCK_PREFIX}{block} cannot be read: {error}")) } else { error }
        })
    }
}

/// Returns true if the format version in redb's first page is corrupt. redb reads it before it
/// verifies any checksum, and would report another format. A file that really has another format
/// says so in both commit slots.
fn has_wrong_version(first_page: &[u8]) -> bool {
    let [first, second] = REDB_VERSION_OFFSETS.map(|offset| first_page[offset]);
    first_page.starts_with(REDB_MAGIC) && first != second
}

/// Returns true if the sizes in redb's first page are corrupt, which could make redb panic. redb
/// itself rejects a page without its magic bytes or in another format, before it uses the sizes.
fn has_wrong_sizes(first_page: &[u8]) -> bool {
    first_page.starts_with(REDB_MAGIC)
        && first_page[REDB_VERSION_OFFSETS[0]] == REDB_VERSION
        && first_page[REDB_SIZES_RANGE] != *REDB_SIZES.as_flattened()
}

/// Splits `length` bytes of blocks from `first` on at group boundaries. Yields each part's first
/// block number and byte range.
fn runs(first: u64, length: usize) -> impl Iterator<Item = (u64, Range<usize>)> {
    let mut at = 0;
    std::iter::from_fn(move || {
        let block = first + (at / BLOCK) as u64;
        let room = (GROUP - block % GROUP) as usize * BLOCK;
        let bytes = at..length.min(at + room);
        at = bytes.end;
        (!bytes.is_empty()).then_some((block, bytes))
    })
}

/// Returns the page that holds a block's checksum. Each group has one extra page, and the file's
/// header page precedes them all.
const fn checksum_page(block: u64) -> u64 {
    1 + block / GROUP * (GROUP + 1)
}

fn block_offset(block: u64) -> io::Result<u64> {
    page_offset(checksum_page(block) + 1 + block % GROUP)
}

fn checksum_offset(block: u64) -> io::Result<u64> {
    Ok(page_offset(checksum_page(block))? + block % GROUP * CHECKSUM_ENTRY_BYTES as u64)
}

fn page_offset(page: u64) -> io::Result<u64> {
    let place = page.checked_mul(BLOCK as u64);
    place.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidInput, "the offset is out of range"))
}

/// Computes a block's checksum entry. It covers the block number, which detects misdirected writes.
fn checksum_entry(number: u64, content: &[u8]) -> [u8; CHECKSUM_ENTRY_BYTES] {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&number.to_le_bytes());
    hasher.update(content);
    let mut seal = [0; CHECKSUM_ENTRY_BYTES];
    seal[..4].copy_from_slice(&TAG);
    seal[4..].copy_from_slice(&hasher.finalize().to_le_bytes());
    seal
}

fn damaged(what: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

impl<B: StorageBackend> StorageBackend for ChecksummedBlocks<B> {
    fn len(&self) -> Result<u64, BackendError> {
        let pages = (self.inner.len()? / BLOCK as u64).saturating_sub(1);
        let groups = pages / (GROUP + 1);
        let rest = pages % (GROUP + 1);
        Ok((groups * GROUP + rest.saturating_sub(1)) * BLOCK as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let first = offset / BLOCK as u64;
        let skipped = (offset % BLOCK as u64) as usize;
        let length = (skipped + out.len()).next_multiple_of(BLOCK);
        if length == out.len() {
            return Ok(self.read_blocks(first, out)?);
        }
        let mut blocks = vec![0; length];
        self.read_blocks(first, &mut blocks)?;
        out.copy_from_slice(&blocks[skipped..skipped + out.len()]);
        Ok(())
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        let blocks = len.div_ceil(BLOCK as u64);
        // The file ends right after the last block.
        self.inner.set_len(match blocks.checked_sub(1) {
            Some(last) => block_offset(last)? + BLOCK as u64,
            None => BLOCK as u64,
        })
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.inner.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let first = offset / BLOCK as u64;
        let skipped = (offset % BLOCK as u64) as usize;
        if first == 0 && skipped + data.len() <= BLOCK {
            return self.inner.write(block_offset(0)? + offset, data);
        }
        if skipped > 0 || !data.len().is_multiple_of(BLOCK) {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "redb writes whole pages").into());
        }
        for (block, bytes) in runs(first, data.len()) {
            let content = &data[bytes];
            let seals: Vec<u8> = (block..)
                .zip(content.as_chunks::<BLOCK>().0)
                .flat_map(|(number, content)| checksum_entry(number, content))
                .collect();
            self.inner.write(block_offset(block)?, content)?;
            self.inner.write(checksum_offset(block)?, &seals)?;
        }
        Ok(())
    }

    fn close(&self) -> Result<(), BackendError> {
        self.inner.close()
    }

    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.inner.try_lock_range(start, end)
    }

    fn try_lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.inner.try_lock_shared_range(start, end)
    }

    fn lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.inner.lock_range(start, end)
    }

    fn lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.inner.lock_shared_range(start, end)
    }

    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.inner.unlock_range(start, end)
    }

    fn query_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.inner.query_lock_range(start, end)
    }
}
