//! Writes, copies and hashes files in small steps.

use super::Pace;
use super::client_keys::is_queue;
use super::error::{BackupError, cannot};
use outvote_types::Digest;
use outvote_util::fs::atomic_file::Draft;
use outvote_util::os::{self, LOCK_FILE_ENDING, UnixMode as _};
use std::fs::{self, DirBuilder, File};
use std::io::{self, BufWriter, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};

/// The size of the pieces that a file's checksum covers one after another.
const PIECE_BYTES: u64 = 1 << 20;
/// A file is synced after this many bytes, so that the log's syncs never wait behind much data.
const UNSYNCED_BYTES_MAX: usize = 4 << 20;
/// Deeper directories are taken for a loop of symbolic links.
const DEPTH_MAX: usize = 16;

struct PacedFile<'a> {
    file: &'a File,
    pace: Pace<'a>,
    unsynced_bytes: usize,
}

impl Write for PacedFile<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        (self.pace)()?;
        if self.unsynced_bytes >= UNSYNCED_BYTES_MAX {
            outvote_util::fs::sync_all(self.file)?;
            self.unsynced_bytes = 0;
        }
        let written = self.file.write(bytes)?;
        self.unsynced_bytes += written;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Atomically and durably writes a file that only its owner can read.
pub(super) fn write(
    path: &Path,
    pace: Pace<'_>,
    fill: impl FnOnce(&mut dyn Write) -> Result<(), BackupError>,
) -> Result<(), BackupError> {
    let failed = cannot("write", path);
    let draft = Draft::begin(path, 0o600).map_err(failed)?;
    let mut to =
        BufWriter::with_capacity(64 << 10, PacedFile { file: draft.file(), pace, unsynced_bytes: 0 });
    fill(&mut to)?;
    to.flush().and_then(|()| draft.keep()).map_err(failed)
}

pub(super) fn write_bytes(path: &Path, bytes: &[u8]) -> Result<(), BackupError> {
    write(path, super::UNPACED, |to| to.write_all(bytes).map_err(cannot("write", path)))
}

/// Durably creates a directory that only its owner can open, unless it exists. Its parent must
/// exist, so that a backup for a disk that is not mounted does not land on another one.
pub(super) fn create_dir(path: &Path) -> Result<(), BackupError> {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    match DirBuilder::new().unix_mode(0o700).create(path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(()),
        made => made.and_then(|()| outvote_util::fs::sync_directory(parent)).map_err(cannot("create", path)),
    }
}

/// Copies the file or directory `name` from one directory to another, and adds the names of the
/// files to `copied`. A file that does not exist is skipped, because a client may just have
/// deleted it. Locks and the users' queues are skipped too, in a backup as well as in a restore.
pub(super) fn copy(
    from: &Path,
    to: &Path,
    name: &Path,
    pace: Pace<'_>,
    copied: &mut Vec<PathBuf>,
) -> Result<(), BackupError> {
    let source = from.join(name);
    let target = to.join(name);
    let unreadable = cannot("read", &source);
    if name.to_string_lossy().ends_with(LOCK_FILE_ENDING) || is_queue(name) {
        return Ok(());
    }
    if source.is_dir() {
        if name.components().count() > DEPTH_MAX {
            return Err(unreadable(io::Error::other("the directories are nested too deeply")));
        }
        create_dir(&target)?;
        for entry in fs::read_dir(&source).map_err(unreadable)? {
            copy(from, to, &name.join(entry.map_err(unreadable)?.file_name()), pace, copied)?;
        }
        return Ok(());
    }
    // Opening a pipe would block.
    let opened =
        fs::metadata(&source).and_then(|found| found.is_file().then(|| File::open(&source)).transpose());
    match opened {
        Ok(Some(file)) => {
            // An empty file may be a lock, and Windows refuses every read of a locked file.
            let is_empty = file.metadata().map_err(unreadable)?.len() == 0;
            let mut file = file.take(if is_empty { 0 } else { u64::MAX });
            write(&target, pace, |to| io::copy(&mut file, to).map(drop).map_err(cannot("write", &target)))?;
            copied.push(name.into());
            Ok(())
        }
        Err(error) if error.kind() != ErrorKind::NotFound => Err(unreadable(error)),
        _ => Ok(()),
    }
}

/// Returns the length and the checksum of a file's content.
pub(super) fn measure(mut content: impl Read, pace: Pace<'_>) -> io::Result<(u64, Digest)> {
    let mut piece = Vec::new();
    let mut bytes = 0;
    let mut checksum = Digest::ZERO;
    while content.by_ref().take(PIECE_BYTES).read_to_end(&mut piece)? > 0 {
        pace()?;
        bytes += piece.len() as u64;
        checksum = Digest::of_parts(&[&checksum.0, &piece]);
        piece.clear();
    }
    Ok((bytes, checksum))
}

/// Deletes the entries of a directory that `is_stale` selects by their names.
pub(super) fn remove_stale(dir: &Path, is_stale: impl Fn(&str) -> bool) -> Result<(), BackupError> {
    for entry in fs::read_dir(dir).map_err(cannot("read", dir))? {
        let entry = entry.map_err(cannot("read", dir))?;
        if is_stale(&entry.file_name().to_string_lossy()) {
            let path = entry.path();
            let removed = if path.is_dir() { os::remove_dir_all(&path) } else { os::remove_file(&path) };
            removed.map_err(cannot("delete", &path))?;
        }
    }
    Ok(())
}
