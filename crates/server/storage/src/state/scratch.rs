//! Opens a database file so that all changes stay in memory.

use outvote_util::os::FileAt as _;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use redb::{BackendError, StorageBackend};

use super::blocks::ChecksummedBlocks;
use super::error_guard::Guard;
use super::{StateOptions, StateStore, create};
use crate::error::StorageError;

const PAGE_BYTES: usize = 4096;

impl StateStore {
    /// Opens a copy-on-write view of the database at `path`, or an empty database if the file is
    /// missing. Nothing may write to the file while the view is in use.
    pub fn open_scratch(path: &Path) -> Result<Self, StorageError> {
        let options = StateOptions { check_max_bytes: 0, ..StateOptions::default() };
        match File::open(path).and_then(ScratchFile::over) {
            Ok(file) => Self::on_backend(file, &path.display().to_string(), options),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Self::in_memory(options),
            Err(error) => Err(StorageError::io("open", path.display(), &error)),
        }
    }

    /// Like [`open_scratch`](Self::open_scratch), but finds the same damage as
    /// [`open`](Self::open). If `records_damage` is set, a later read that finds damage leaves the
    /// usual marker.
    pub fn inspect(path: &Path, options: StateOptions, records_damage: bool) -> Result<Self, StorageError> {
        let file = match File::open(path).and_then(ScratchFile::over) {
            Ok(file) => file,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Self::in_memory(options),
            Err(error) => return Err(StorageError::io("open", path.display(), &error)),
        };
        let recording = Guard::of_file(path);
        let silent = Guard::new(path.display().to_string());
        let suspicion = recording.recorded_damage();
        let is_checked = suspicion.is_some() || file.changes().length <= options.check_max_bytes;
        let database = silent.run("open", || create(ChecksummedBlocks::open(file)?, options, is_checked))?;
        silent.check_suspicion(suspicion)?;
        Ok(Self::new(database, if records_damage { recording } else { silent }))
    }
}

#[derive(Debug)]
struct ScratchFile {
    file: File,
    changes: Mutex<Changes>,
}

#[derive(Debug)]
struct Changes {
    length: u64,
    /// The number of the file's bytes that no truncation has cut off.
    inherited: u64,
    /// The written pages, by their offset.
    pages: BTreeMap<u64, Vec<u8>>,
}

/// Splits an access into pages. Yields each page's offset, and the ranges in it and in the buffer.
fn split(offset: u64, length: usize) -> impl Iterator<Item = (u64, Range<usize>, Range<usize>)> {
    let skipped = usize::try_from(offset % PAGE_BYTES as u64).unwrap_or_default();
    (0..skipped + length).step_by(PAGE_BYTES).map(move |page| {
        let from = page.max(skipped);
        let to = (page + PAGE_BYTES).min(skipped + length);
        (offset - skipped as u64 + page as u64, from - page..to - page, from - skipped..to - skipped)
    })
}

impl ScratchFile {
    fn over(file: File) -> io::Result<Self> {
        let length = file.metadata()?.len();
        Ok(Self { file, changes: Mutex::new(Changes { length, inherited: length, pages: BTreeMap::new() }) })
    }

    fn changes(&self) -> MutexGuard<'_, Changes> {
        self.changes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn read_file(&self, offset: u64, inherited: u64, out: &mut [u8]) -> io::Result<()> {
        let left = usize::try_from(inherited.saturating_sub(offset)).unwrap_or(usize::MAX);
        let (stored, beyond) = out.split_at_mut(left.min(out.len()));
        beyond.fill(0);
        self.file.read_exact_at(stored, offset)
    }
}

impl StorageBackend for ScratchFile {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.changes().length)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let changes = self.changes();
        if offset.saturating_add(out.len() as u64) > changes.length {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        self.read_file(offset, changes.inherited, out)?;
        for (start, in_page, in_buffer) in split(offset, out.len()) {
            if let Some(page) = changes.pages.get(&start) {
                out[in_buffer].copy_from_slice(&page[in_page]);
            }
        }
        Ok(())
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        let mut changes = self.changes();
        changes.length = length;
        changes.inherited = changes.inherited.min(length);
        changes.pages.retain(|start, _| *start < length);
        for (start, in_page, _) in split(length, PAGE_BYTES) {
            if let Some(page) = changes.pages.get_mut(&start) {
                page[in_page].fill(0);
            }
        }
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let changes = &mut *self.changes();
        for (start, in_page, in_buffer) in split(offset, data.len()) {
            let page = match changes.pages.entry(start) {
                Entry::Occupied(page) => page.into_mut(),
                Entry::Vacant(place) => {
                    let mut page = vec![0; PAGE_BYTES];
                    self.read_file(start, changes.inherited, &mut page)?;
                    place.insert(page)
                }
            };
            page[in_page].copy_from_slice(&data[in_buffer]);
        }
        changes.length = changes.length.max(offset + data.len() as u64);
        Ok(())
    }
}
