//! Populates a new directory atomically. A failure leaves no files behind, and in particular no
//! keys, so the same command works once the cause is fixed. If the process is killed, the next
//! attempt removes the leftovers.

use crate::process::NodeError;
use outvote_directory::ReplicaFile;
use outvote_util::os::{self, Lock};
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

/// A marker file that exists while the directory is being populated, and shows that the other files
/// are incomplete.
const MARK: &str = ReplicaFile::Unfinished.name();
/// The common prefix of all Outvote marker files.
const MARK_PREFIX: &str = ".outvote-";
/// The file that makes Git ignore the directory.
const IGNORE_FILE: &str = ReplicaFile::GitIgnore.name();
const IGNORE_ALL: &[u8] = b"# Secret keys and a replica's data: not for git.\n*\n";
/// Entries that operating systems create automatically. A directory that contains only these and
/// hidden files counts as empty.
const SYSTEM_ENTRIES: [&str; 4] = ["lost+found", "System Volume Information", "$RECYCLE.BIN", "@eaDir"];

/// Marks a directory's contents as incomplete, so that the next attempt to populate it deletes them
/// first.
///
/// # Errors
/// Fails if the marker file cannot be written.
pub fn abandon(root: &Path) -> Result<(), NodeError> {
    let path = root.join(MARK);
    File::create(&path).map(drop).map_err(|source| NodeError::Write { path, source })
}

/// Returns true if the creation of this directory was interrupted, or is still in progress.
#[must_use]
pub fn is_unfinished(root: &Path) -> bool {
    root.join(MARK).exists()
}

/// Removes the "unfinished" marker from a directory that is complete and in use. The process that
/// created the directory may have been killed just before removing it.
pub fn confirm(root: &Path) {
    // If the marker cannot be removed, the other files cannot be deleted either.
    let _ = os::remove_file(root.join(MARK)).and_then(|()| outvote_util::fs::sync_directory(root));
}

/// Returns an entry of `root` that is neither expected by `is_part` nor a hidden or system file.
/// Such an entry prevents a new directory from being created at `root`.
///
/// # Errors
/// Fails if the directory cannot be read.
pub fn unexpected_entry(root: &Path, is_part: fn(&str) -> bool) -> Result<Option<PathBuf>, NodeError> {
    let names = names_in(root).map_err(|source| NodeError::Read { path: root.into(), source })?;
    Ok(names.into_iter().find(|name| !is_ignorable(name) && !is_part(name)).map(|name| root.join(name)))
}

/// A directory that this process is populating exclusively. Dropping it without calling `keep`
/// deletes everything that was added.
#[derive(Debug)]
pub struct NewDirectory {
    root: PathBuf,
    is_part: fn(&str) -> bool,
    /// The directories that had to be created, innermost first.
    created: Vec<PathBuf>,
    is_kept: bool,
    /// True if the expected entries were empty at the start. All their contents were then added by
    /// this process, so cleanup may follow symbolic links.
    was_empty: bool,
    lock: Option<Lock>,
}

impl NewDirectory {
    /// Starts populating `root`, and creates it if necessary. `is_part` recognises the names of the
    /// entries that the caller will create.
    ///
    /// # Errors
    /// Fails if the directory already contains other files, another process is populating it, or it
    /// is not writable.
    pub fn begin(root: &Path, is_part: fn(&str) -> bool) -> Result<Self, NodeError> {
        let failed = |source| NodeError::Write { path: root.into(), source };
        let created = missing(root).map_err(failed)?;
        fs::create_dir_all(root).map_err(failed)?;
        let lock = Lock::for_path(root).map_err(failed)?;
        // If the file system does not support locks, concurrent callers are not detected.
        if matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
            let busy = "another outvote process is using this directory: try again when it has exited";
            return Err(failed(io::Error::new(ErrorKind::ResourceBusy, busy)));
        }
        let names = names_in(root).map_err(failed)?;
        let is_left_over = names.iter().any(|name| name == MARK);
        // An expected entry may already exist if it is empty, such as the mount point of a
        // dedicated disk.
        let is_free = |name: &String| {
            is_ignorable(name) || is_part(name) && (is_left_over || is_empty(&root.join(name)))
        };
        if !names.iter().all(is_free) {
            return Err(NodeError::HomeExists { path: root.into() });
        }
        let is_kept = false;
        let was_empty = !is_left_over;
        let mut directory =
            Self { root: root.into(), is_part, created, is_kept, was_empty, lock: Some(lock) };
        if is_left_over {
            directory.clear().map_err(failed)?;
            directory.was_empty = true;
        }
        File::create(root.join(MARK)).map_err(failed)?;
        Ok(directory)
    }

    /// Marks the directory as complete, so that it survives even if this process is killed.
    ///
    /// # Errors
    /// Fails if the marker cannot be removed durably.
    pub fn finish(&mut self) -> Result<(), NodeError> {
        // The removal must be durable before the keys are announced. If the marker reappeared after
        // a crash, the next attempt would delete the keys.
        let unmarked = match os::remove_file(self.root.join(MARK)) {
            // Another process that already uses the keys has called `confirm`.
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            done => done,
        };
        let done = unmarked.and_then(|()| outvote_util::fs::sync_directory(&self.root));
        done.map_err(|source| NodeError::Write { path: self.root.clone(), source })
    }

    /// Keeps the directory regardless of later failures. Returns the lock, which excludes other
    /// processes until it is dropped.
    pub fn keep(mut self) -> Option<Lock> {
        self.is_kept = true;
        // Inside a Git checkout, `git add -A` would publish the keys and `git clean -fd` would
        // delete them. An existing `.gitignore` is left alone, and failing to write one is not an
        // error.
        let _ = File::create_new(self.root.join(IGNORE_FILE)).and_then(|mut file| file.write_all(IGNORE_ALL));
        self.lock.take()
    }

    fn clear(&self) -> io::Result<()> {
        let parts = names_in(&self.root)?.into_iter().filter(|name| (self.is_part)(name));
        parts.map(|name| self.root.join(name)).try_for_each(|part| remove(&part, self.was_empty))
    }
}

impl Drop for NewDirectory {
    fn drop(&mut self) {
        if self.is_kept {
            return;
        }
        // If cleanup fails, leave the marker in place so that the next attempt tries again.
        if self.clear().is_ok() {
            let _ = os::remove_file(self.root.join(MARK));
        }
        if !self.created.is_empty() {
            self.lock.iter().for_each(Lock::remove_stand_in);
            // Windows may keep the deleted file in the directory until it is closed.
            self.lock.take_if(|_| cfg!(windows));
        }
        for directory in &self.created {
            let _ = fs::remove_dir(directory);
        }
    }
}

/// Returns `root` and those of its ancestors that do not exist, innermost first.
fn missing(root: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for place in root.ancestors().filter(|place| !place.as_os_str().is_empty()) {
        if place.exists() {
            break;
        }
        if let Ok(target) = fs::read_link(place) {
            let lost = format!("{} links to {}, which does not exist", place.display(), target.display());
            return Err(io::Error::new(ErrorKind::NotFound, lost));
        }
        found.push(place.into());
    }
    Ok(found)
}

/// Deletes a file or directory, but leaves a mount point and any pre-existing hidden or system
/// files in place. If `follows_links` is set, a symbolic link to a directory is kept and its target
/// is emptied. Otherwise the link itself is deleted.
fn remove(part: &Path, follows_links: bool) -> io::Result<()> {
    let found = if follows_links { fs::metadata(part) } else { fs::symlink_metadata(part) };
    if !found.is_ok_and(|found| found.is_dir()) {
        return os::remove_file(part);
    }
    let is_ours = |name: &str| match name {
        IGNORE_FILE => crate::text_file::read_bytes(&part.join(name), IGNORE_ALL.len() as u64)
            .is_ok_and(|content| content == IGNORE_ALL),
        _ => name.starts_with(MARK_PREFIX) || !is_ignorable(name),
    };
    for name in names_in(part)?.iter().filter(|name| is_ours(name)) {
        let path = part.join(name);
        let is_folder = fs::symlink_metadata(&path)?.is_dir();
        if is_folder { os::remove_dir_all(path) } else { os::remove_file(path) }?;
    }
    fs::remove_dir(part).or_else(|error| if is_empty(part) { Ok(()) } else { Err(error) })
}

fn names_in(directory: &Path) -> io::Result<Vec<String>> {
    fs::read_dir(directory)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
}

fn is_empty(directory: &Path) -> bool {
    names_in(directory).is_ok_and(|names| names.iter().all(|name| is_ignorable(name)))
}

fn is_ignorable(name: &str) -> bool {
    name.starts_with('.') || SYSTEM_ENTRIES.contains(&name)
}
