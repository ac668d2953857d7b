//! Writes files atomically, using a temporary file (a "draft") and a rename.

use crate::os;
use std::ffi::OsString;
use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The suffix that is appended to a file's name to name its temporary file. It is chosen not to
/// collide with users' files.
pub const DRAFT_ENDING: &str = ".outvote-new";
/// The maximum number of processes that can write the same file concurrently.
const DRAFTS_MAX: u32 = 1024;

/// Atomically and durably replaces a file, with the permissions `mode`. Writes and fsyncs a
/// temporary file, renames it, and fsyncs the directory.
///
/// # Errors
/// Fails on any I/O error. The file is never left partly written.
pub fn replace(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    let replacement = Replacement::begin(path, mode)?;
    replacement.file().write_all(content)?;
    replacement.keep()
}

/// Like [`replace`], for contents that are written in pieces. Dropping it without calling `keep`
/// leaves a regular file unchanged.
#[derive(Debug)]
pub struct Replacement(Target);

#[derive(Debug)]
enum Target {
    Draft(Draft),
    Device(File),
}

impl Replacement {
    /// Starts to replace `path` with a file that has the permissions `mode`.
    ///
    /// # Errors
    /// Fails if the file cannot be created.
    pub fn begin(path: &Path, mode: u32) -> io::Result<Self> {
        if cfg!(windows)
            && let Some(stdout) = os::stdout_at(path)
        {
            return Ok(Self(Target::Device(stdout)));
        }
        // Write directly to a device or pipe. Otherwise, a process running as root could replace
        // `/dev/null` with a regular file.
        if fs::metadata(path).is_ok_and(|existing| !existing.is_file() && !existing.is_dir()) {
            return Ok(Self(Target::Device(OpenOptions::new().write(true).open(path)?)));
        }
        // `/dev/stdout` may be a link to a regular file.
        let led_to = fs::canonicalize(path).ok().filter(|_| path.starts_with("/dev"));
        Ok(Self(Target::Draft(Draft::begin(led_to.as_deref().unwrap_or(path), mode)?)))
    }

    /// Returns the file to write to.
    #[must_use]
    pub const fn file(&self) -> &File {
        match &self.0 {
            Target::Draft(draft) => draft.file(),
            Target::Device(file) => file,
        }
    }

    /// Completes the replacement durably.
    ///
    /// # Errors
    /// Fails on any I/O error.
    pub fn keep(self) -> io::Result<()> {
        match &self.0 {
            Target::Draft(draft) => draft.keep(),
            Target::Device(_) => Ok(()),
        }
    }
}

/// A temporary file, next to its target, that holds the target's new contents while they are being
/// written. Dropping it without calling `keep` deletes it, because a partial file is useless and
/// the disk may be full.
#[derive(Debug)]
pub struct Draft {
    path: PathBuf,
    place: PathBuf,
    /// While the file is open, other processes do not mistake it for a leftover from a crash.
    file: File,
    /// True once the draft was kept or discarded. After that, any file at `place` belongs to
    /// another writer.
    is_over: Mutex<bool>,
}

/// A draft that is complete and fsynced. It cannot be discarded while this value exists.
#[derive(Debug)]
pub struct Finished<'a> {
    draft: &'a Draft,
    is_over: MutexGuard<'a, bool>,
}

impl Finished<'_> {
    /// Renames the draft over the target file and fsyncs the directory.
    ///
    /// # Errors
    /// Fails on any I/O error.
    pub fn keep(mut self) -> io::Result<()> {
        let Draft { path, place, .. } = self.draft;
        os::rename(place, path)?;
        *self.is_over = true;
        let above = path.parent().filter(|above| !above.as_os_str().is_empty());
        super::sync_directory(above.unwrap_or(Path::new(".")))
    }
}

impl Draft {
    /// Creates a temporary file for `path` with the permissions `mode`. Concurrent writers of the
    /// same path each get their own temporary file.
    ///
    /// # Errors
    /// Fails if the temporary file cannot be created.
    pub fn begin(path: &Path, mode: u32) -> io::Result<Self> {
        for number in 0..DRAFTS_MAX {
            let mut place: OsString = path.into();
            place.push(DRAFT_ENDING);
            if number > 0 {
                place.push(format!("-{number}"));
            }
            let place = PathBuf::from(place);
            if let Some(file) = os::claim_temporary(&place, mode)? {
                return Ok(Self { path: path.into(), place, file, is_over: Mutex::new(false) });
            }
        }
        Err(io::Error::new(ErrorKind::ResourceBusy, "too many processes are writing this file at once"))
    }

    /// Returns the temporary file to write to.
    #[must_use]
    pub const fn file(&self) -> &File {
        &self.file
    }

    /// Returns the path of the temporary file.
    #[must_use]
    pub fn place(&self) -> &Path {
        &self.place
    }

    /// Atomically and durably replaces the target file with the completed draft.
    ///
    /// # Errors
    /// Fails on any I/O error, or if the draft was discarded.
    pub fn keep(&self) -> io::Result<()> {
        self.finish()?.keep()
    }

    /// Performs the first half of `keep`, the fsync, for callers that must write something else
    /// before the rename.
    ///
    /// # Errors
    /// See [`Draft::keep`].
    pub fn finish(&self) -> io::Result<Finished<'_>> {
        super::sync_all(&self.file)?;
        let is_over = self.is_over();
        if *is_over {
            return Err(io::Error::new(ErrorKind::Interrupted, "the write was cancelled"));
        }
        Ok(Finished { draft: self, is_over })
    }

    /// Deletes the temporary file unless it was kept, even if another thread is still writing it.
    pub fn discard(&self) {
        let mut is_over = self.is_over();
        if !std::mem::replace(&mut *is_over, true) {
            let _ = fs::remove_file(&self.place);
        }
    }

    fn is_over(&self) -> MutexGuard<'_, bool> {
        self.is_over.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        self.discard();
        os::release_temporary(&self.file);
    }
}
