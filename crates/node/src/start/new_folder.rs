//! A folder that is filled whole or not at all. What fails leaves nothing behind, no key above all,
//! and the same command works once the cause is gone. What a killed one left, the next one takes
//! away.

use crate::process::NodeError;
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

/// Stands in a folder while it is being filled: what lies beside it is half of something.
const MARK: &str = ".outvote-unfinished";
/// What the names of all our marks begin with.
const MARK_PREFIX: &str = ".outvote-";
/// Tells git to leave a folder alone.
const IGNORE_FILE: &str = ".gitignore";
const IGNORE_ALL: &[u8] = b"# Secret keys and a replica's data: not for git.\n*\n";
/// What systems put into folders by themselves, besides hidden files: a disk that holds nothing
/// else is empty.
const OF_SYSTEMS: [&str; 4] = ["lost+found", "System Volume Information", "$RECYCLE.BIN", "@eaDir"];

/// Marks all that was put into a folder as half of something: the next one who fills it takes it
/// away first.
///
/// # Errors
/// When nothing can be written there.
pub fn abandon(root: &Path) -> Result<(), NodeError> {
    let path = root.join(MARK);
    File::create(&path).map(drop).map_err(|source| NodeError::Write { path, source })
}

/// Takes that mark away from what is whole and in use: a process may have been killed between its
/// last file and this.
pub fn confirm(root: &Path) {
    // Where it cannot be taken away, nothing else can.
    let _ = fs::remove_file(root.join(MARK)).and_then(|()| outvote_fsync::sync_directory(root));
}

/// Something in a folder that is neither a part nor nobody's: with it there, no other folder can be
/// begun in this one's place.
///
/// # Errors
/// When the folder cannot be read.
pub fn stranger_in(root: &Path, is_part: fn(&str) -> bool) -> Result<Option<PathBuf>, NodeError> {
    let names = names_in(root).map_err(|source| NodeError::Read { path: root.into(), source })?;
    Ok(names.into_iter().find(|name| !is_nobodys(name) && !is_part(name)).map(|name| root.join(name)))
}

/// A folder that is being filled, by this process alone. If it is dropped and not kept, all that
/// was put there goes with it.
#[derive(Debug)]
pub struct NewFolder {
    root: PathBuf,
    is_part: fn(&str) -> bool,
    /// The folders that were not there before, the innermost first.
    made: Vec<PathBuf>,
    is_kept: bool,
    /// Whether the parts were empty when this began: then what lies in them now was put there
    /// since, also behind links.
    was_empty: bool,
    lock: Option<File>,
}

impl NewFolder {
    /// Begins to fill a folder, which is made if it is not there. `is_part` knows the names that
    /// are to lie in it.
    ///
    /// # Errors
    /// When somebody's files are there, another process is filling it, or nothing can be written
    /// there.
    pub fn begin(root: &Path, is_part: fn(&str) -> bool) -> Result<Self, NodeError> {
        let failed = |source| NodeError::Write { path: root.into(), source };
        let made = missing(root).map_err(failed)?;
        fs::create_dir_all(root).map_err(failed)?;
        let lock = File::open(root).map_err(failed)?;
        // Where the file system knows no locks, two at once are not told apart.
        if matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
            let busy = "another outvote is at work there: try again when it has ended";
            return Err(failed(io::Error::new(ErrorKind::ResourceBusy, busy)));
        }
        let names = names_in(root).map_err(failed)?;
        let is_left_over = names.iter().any(|name| name == MARK);
        // A part may be there already, empty: the place where a disk of its own is mounted.
        let is_free =
            |name: &String| is_nobodys(name) || is_part(name) && (is_left_over || is_empty(&root.join(name)));
        if !names.iter().all(is_free) {
            return Err(NodeError::HomeExists { path: root.into() });
        }
        let (is_kept, was_empty) = (false, !is_left_over);
        let mut folder = Self { root: root.into(), is_part, made, is_kept, was_empty, lock: Some(lock) };
        if is_left_over {
            folder.clear().map_err(failed)?;
            folder.was_empty = true;
        }
        File::create(root.join(MARK)).map_err(failed)?;
        Ok(folder)
    }

    /// Everything is there. If this process ends now in any way, it stays.
    ///
    /// # Errors
    /// When that cannot be made sure.
    pub fn finish(&mut self) -> Result<(), NodeError> {
        // Durably, before anybody hears of it: if the mark came back, the next one would take the
        // keys away.
        let unmarked = match fs::remove_file(self.root.join(MARK)) {
            // Somebody who was told of the keys already has confirmed them.
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            done => done,
        };
        let done = unmarked.and_then(|()| outvote_fsync::sync_directory(&self.root));
        done.map_err(|source| NodeError::Write { path: self.root.clone(), source })
    }

    /// It stays, whatever fails from now on. Others are kept out until the lock is dropped.
    pub fn keep(mut self) -> Option<File> {
        self.is_kept = true;
        // In a git checkout `git add -A` would publish the keys, and `git clean -fd` delete them. A
        // file that is there is its owner's, and the folder works without one.
        let _ = File::create_new(self.root.join(IGNORE_FILE)).and_then(|mut file| file.write_all(IGNORE_ALL));
        self.lock.take()
    }

    fn clear(&self) -> io::Result<()> {
        let parts = names_in(&self.root)?.into_iter().filter(|name| (self.is_part)(name));
        parts.map(|name| self.root.join(name)).try_for_each(|part| remove(&part, self.was_empty))
    }
}

impl Drop for NewFolder {
    fn drop(&mut self) {
        if self.is_kept {
            return;
        }
        // What cannot be taken away now is marked, and the next one tries again.
        if self.clear().is_ok() {
            let _ = fs::remove_file(self.root.join(MARK));
        }
        for folder in &self.made {
            let _ = fs::remove_dir(folder);
        }
    }
}

/// The folders on the way to this one that are not there, the innermost first.
fn missing(root: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for place in root.ancestors().filter(|place| !place.as_os_str().is_empty()) {
        if place.exists() {
            break;
        }
        if let Ok(target) = fs::read_link(place) {
            let lost = format!("{} leads to {}, which is not there", place.display(), target.display());
            return Err(io::Error::new(ErrorKind::NotFound, lost));
        }
        found.push(place.into());
    }
    Ok(found)
}

/// Takes a file or a folder away, but not a disk that is mounted there, nor what was there when the
/// folder counted as empty. A link that leads to a folder is followed and stays, or is taken away
/// itself.
fn remove(part: &Path, follows_links: bool) -> io::Result<()> {
    let found = if follows_links { fs::metadata(part) } else { fs::symlink_metadata(part) };
    if !found.is_ok_and(|found| found.is_dir()) {
        return fs::remove_file(part);
    }
    let is_ours = |name: &str| match name {
        IGNORE_FILE => super::text_file::read_bytes(&part.join(name), IGNORE_ALL.len() as u64)
            .is_ok_and(|content| content == IGNORE_ALL),
        _ => name.starts_with(MARK_PREFIX) || !is_nobodys(name),
    };
    for name in names_in(part)?.iter().filter(|name| is_ours(name)) {
        let path = part.join(name);
        let is_folder = fs::symlink_metadata(&path)?.is_dir();
        if is_folder { fs::remove_dir_all(path) } else { fs::remove_file(path) }?;
    }
    fs::remove_dir(part).or_else(|error| if is_empty(part) { Ok(()) } else { Err(error) })
}

fn names_in(folder: &Path) -> io::Result<Vec<String>> {
    fs::read_dir(folder)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
}

fn is_empty(folder: &Path) -> bool {
    names_in(folder).is_ok_and(|names| names.iter().all(|name| is_nobodys(name)))
}

fn is_nobodys(name: &str) -> bool {
    name.starts_with('.') || OF_SYSTEMS.contains(&name)
}
