//! Writes files whole or not at all.

use std::ffi::OsString;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// What the name of a draft ends with, behind the name of its file. Nobody else's file is called
/// so.
pub const DRAFT_ENDING: &str = ".outvote-new";
/// Programs that write the same file at once at most.
const DRAFTS_MAX: u32 = 1024;

/// Replaces a file's content, durably, and gives it this mode: draft, sync, rename, sync.
///
/// # Errors
/// When the system refuses any of it; the file is then as it was.
pub fn replace(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    // A device or a pipe takes what is written to it, and stays: root could put a file in the place
    // of `/dev/null`.
    if fs::metadata(path).is_ok_and(|there| !there.is_file() && !there.is_dir()) {
        return OpenOptions::new().write(true).open(path)?.write_all(content);
    }
    // `/dev/stdout` may lead to a file.
    let led_to = fs::canonicalize(path).ok().filter(|_| path.starts_with("/dev"));
    let draft = Draft::begin(led_to.as_deref().unwrap_or(path), mode)?;
    draft.file().write_all(content)?;
    draft.keep()
}

/// A file's next content while it is being written, beside the file. If it is dropped before it was
/// kept, it goes: half of it is of no use to anybody, and takes room that may be what was missing.
#[derive(Debug)]
pub struct Draft {
    path: PathBuf,
    place: PathBuf,
    /// Locked, so that nobody takes it for one that a crash left.
    file: File,
    /// Whether it was kept or given up: what lies in its place then is somebody else's.
    is_over: Mutex<bool>,
}

/// A draft that is whole and durable. Nobody gives it up while this is there.
#[derive(Debug)]
pub struct Finished<'a> {
    draft: &'a Draft,
    is_over: MutexGuard<'a, bool>,
}

impl Finished<'_> {
    /// It takes the file's place, durably.
    ///
    /// # Errors
    /// When the system refuses that.
    pub fn keep(mut self) -> io::Result<()> {
        let Draft { path, place, .. } = self.draft;
        fs::rename(place, path)?;
        *self.is_over = true;
        let above = path.parent().filter(|above| !above.as_os_str().is_empty());
        outvote_fsync::sync_directory(above.unwrap_or(Path::new(".")))
    }
}

impl Draft {
    /// Begins one with this mode. Each program that writes the file has a draft of its own.
    ///
    /// # Errors
    /// When nothing can be written there.
    pub fn begin(path: &Path, mode: u32) -> io::Result<Self> {
        for number in 0..DRAFTS_MAX {
            let mut place: OsString = path.into();
            place.push(DRAFT_ENDING);
            if number > 0 {
                place.push(format!("-{number}"));
            }
            let place = PathBuf::from(place);
            if let Some(file) = take(&place, mode)? {
                return Ok(Self { path: path.into(), place, file, is_over: Mutex::new(false) });
            }
        }
        Err(io::Error::new(ErrorKind::ResourceBusy, "too many programs write it at once"))
    }

    /// Where to write.
    #[must_use]
    pub const fn file(&self) -> &File {
        &self.file
    }

    /// Where it lies until it is kept.
    #[must_use]
    pub fn place(&self) -> &Path {
        &self.place
    }

    /// All of it was written: it takes the file's place, durably.
    ///
    /// # Errors
    /// When the system refuses that, or it was given up.
    pub fn keep(&self) -> io::Result<()> {
        self.finish()?.keep()
    }

    /// The same in two steps, for who has to write something else in between.
    ///
    /// # Errors
    /// As [`Draft::keep`].
    pub fn finish(&self) -> io::Result<Finished<'_>> {
        outvote_fsync::sync_all(&self.file)?;
        let is_over = self.is_over();
        if *is_over {
            return Err(io::Error::new(ErrorKind::Interrupted, "it was given up"));
        }
        Ok(Finished { draft: self, is_over })
    }

    /// Takes it away if it was not kept, whoever still writes it.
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
    }
}

/// A new draft at this place, unless somebody else's is there. Only who has locked a draft takes it
/// away or renames it. What is no file is never written through: a link leads elsewhere.
fn take(place: &Path, mode: u32) -> io::Result<Option<File>> {
    let is_file = fs::symlink_metadata(place).is_ok_and(|there| there.is_file());
    if is_file
        // NFS locks a file exclusively only if it is open for writing.
        && let Ok(left) = OpenOptions::new().write(true).open(place).or_else(|_| File::open(place))
        && left.try_lock().is_ok()
        && is_at(&left, place)
    {
        // Nobody writes it: a crash left it.
        fs::remove_file(place)?;
    }
    let file = match OpenOptions::new().write(true).create_new(true).mode(mode).open(place) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => return Ok(None),
        made => made?,
    };
    // Before it was locked, another program may have taken it for one that was left.
    let is_ours = !matches!(file.try_lock(), Err(TryLockError::WouldBlock)) && is_at(&file, place);
    Ok(is_ours.then_some(file))
}

fn is_at(file: &File, place: &Path) -> bool {
    let identity = |found: fs::Metadata| (found.dev(), found.ino());
    let found = fs::symlink_metadata(place).map(identity).ok();
    found.is_some() && file.metadata().map(identity).ok() == found
}
