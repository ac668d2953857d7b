//! Locks between processes.
//!
//! Windows cannot lock a directory, and its lock on a file blocks reads through every other handle.
//! There, an empty lock file stands in for the protected file or directory. On Unix, the lock is on
//! the file or directory itself, because that is where earlier releases look for it.

use super::UnixMode as _;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

/// The name of the stand-in within a directory, and the suffix of the one beside a file.
pub const LOCK_FILE_ENDING: &str = ".outvote-lock";

const USES_STAND_INS: bool = cfg!(windows);

/// A handle to an advisory lock. It starts unlocked, and may be locked once. The lock ends when the
/// handle is dropped or the process exits. Every method returns the operating system's errors.
#[derive(Debug)]
pub struct Lock {
    file: File,
    stand_in: Option<PathBuf>,
}

impl Lock {
    /// Opens or creates a file that serves only as a lock.
    pub fn dedicated(path: &Path) -> io::Result<Self> {
        Ok(Self { file: open(path, true)?, stand_in: None })
    }

    /// Returns true if a process has locked this dedicated file exclusively. Creates nothing.
    pub fn is_held(path: &Path) -> io::Result<bool> {
        // NFS allows only a shared lock on a file that is not open for writing.
        let probe = Self { file: File::open(path)?, stand_in: None };
        Ok(matches!(probe.try_lock_shared(), Err(TryLockError::WouldBlock)))
    }

    /// Opens the lock that protects an existing file or directory.
    pub fn for_path(path: &Path) -> io::Result<Self> {
        Self::for_path_with(path, USES_STAND_INS)
    }

    fn for_path_with(path: &Path, uses_stand_in: bool) -> io::Result<Self> {
        if !uses_stand_in {
            return Ok(Self { file: open(path, false)?, stand_in: None });
        }
        Self::with_stand_in(if fs::metadata(path)?.is_dir() {
            path.join(LOCK_FILE_ENDING)
        } else {
            beside(path)
        })
    }

    /// Opens the lock that protects an open file. Other processes find the file at `path`, either
    /// now or after a rename.
    pub fn for_file(file: &File, path: &Path) -> io::Result<Self> {
        if USES_STAND_INS {
            return Self::with_stand_in(beside(path));
        }
        Ok(Self { file: file.try_clone()?, stand_in: None })
    }

    fn with_stand_in(path: PathBuf) -> io::Result<Self> {
        Ok(Self { file: open(&path, true)?, stand_in: Some(path) })
    }

    /// Waits for the exclusive lock.
    pub fn lock(&self) -> io::Result<()> {
        Ok(apply(&self.file, Operation::Lock)?)
    }

    /// Waits for a shared lock.
    pub fn lock_shared(&self) -> io::Result<()> {
        Ok(apply(&self.file, Operation::LockShared)?)
    }

    /// Takes the exclusive lock without waiting.
    pub fn try_lock(&self) -> Result<(), TryLockError> {
        apply(&self.file, Operation::TryLock)
    }

    /// Takes a shared lock without waiting.
    pub fn try_lock_shared(&self) -> Result<(), TryLockError> {
        apply(&self.file, Operation::TryLockShared)
    }

    /// Erases the text that an earlier release has written into a dedicated file.
    pub fn erase_text(&self) -> io::Result<()> {
        if self.file.metadata()?.len() == 0 { Ok(()) } else { self.file.set_len(0) }
    }

    /// Deletes the stand-in, if there is one. Call this only when deleting the protected file or
    /// directory, because the lock no longer excludes a process that arrives later.
    pub fn remove_stand_in(&self) {
        // A leftover is empty and harmless.
        let _ = self.stand_in.as_ref().map(fs::remove_file);
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        // Closing would not release the lock while a child process is between fork and exec, and
        // Windows may release it late.
        let _ = apply(&self.file, Operation::Unlock);
    }
}

fn beside(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(LOCK_FILE_ENDING);
    name.into()
}

/// Prefers write access, without which NFS refuses an exclusive lock.
pub(super) fn open(path: &Path, creates: bool) -> io::Result<File> {
    let opened =
        File::options().read(true).write(true).create(creates).truncate(false).unix_mode(0o600).open(path);
    opened.or_else(|refused| File::open(path).map_err(|error| if creates { refused } else { error }))
}

#[derive(Clone, Copy)]
pub(super) enum Operation {
    Lock,
    LockShared,
    TryLock,
    TryLockShared,
    Unlock,
}

#[cfg(not(target_os = "android"))]
pub(super) fn apply(file: &File, operation: Operation) -> Result<(), TryLockError> {
    match operation {
        Operation::Lock => file.lock().map_err(TryLockError::Error),
        Operation::LockShared => file.lock_shared().map_err(TryLockError::Error),
        Operation::TryLock => file.try_lock(),
        Operation::TryLockShared => file.try_lock_shared(),
        Operation::Unlock => file.unlock().map_err(TryLockError::Error),
    }
}

/// Before Rust 1.98, the standard library has no locks on Android.
#[cfg(target_os = "android")]
pub(super) fn apply(file: &File, operation: Operation) -> Result<(), TryLockError> {
    use rustix::fs::FlockOperation;
    let operation = match operation {
        Operation::Lock => FlockOperation::LockExclusive,
        Operation::LockShared => FlockOperation::LockShared,
        Operation::TryLock => FlockOperation::NonBlockingLockExclusive,
        Operation::TryLockShared => FlockOperation::NonBlockingLockShared,
        Operation::Unlock => FlockOperation::Unlock,
    };
    rustix::io::retry_on_intr(|| rustix::fs::flock(file, operation)).map_err(|error| match error.kind() {
        io::ErrorKind::WouldBlock => TryLockError::WouldBlock,
        _ => TryLockError::Error(error.into()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_refused(result: Result<(), TryLockError>) -> bool {
        matches!(result, Err(TryLockError::WouldBlock))
    }

    fn directory_with_file() -> (tempfile::TempDir, [PathBuf; 2]) {
        let dir = tempfile::tempdir().unwrap();
        let paths = [dir.path().into(), dir.path().join("key")];
        fs::write(&paths[1], "secret").unwrap();
        (dir, paths)
    }

    #[test]
    fn both_schemes_exclude_other_holders_until_the_lock_is_dropped() {
        let (_dir, paths) = directory_with_file();
        for (path, uses_stand_in) in paths.iter().flat_map(|path| [(path, true), (path, USES_STAND_INS)]) {
            let [first, second, third, fourth] =
                [(); 4].map(|()| Lock::for_path_with(path, uses_stand_in).unwrap());
            first.lock().unwrap();
            assert!(is_refused(second.try_lock()) && is_refused(second.try_lock_shared()));
            drop(first);
            second.lock_shared().unwrap();
            third.try_lock_shared().unwrap();
            assert!(is_refused(fourth.try_lock()));
            let missing = Lock::for_path_with(&paths[0].join("missing"), uses_stand_in);
            assert_eq!(missing.unwrap_err().kind(), io::ErrorKind::NotFound);
        }
    }

    #[test]
    fn the_scheme_for_windows_locks_only_empty_files() {
        let (_dir, paths) = directory_with_file();
        for path in &paths {
            let locked = Lock::for_path_with(path, true).unwrap().file.metadata().unwrap();
            assert!(locked.is_file() && locked.len() == 0);
        }
    }

    #[test]
    #[cfg_attr(windows, ignore = "needs a host with Unix")]
    fn a_lock_and_the_lock_of_an_earlier_release_exclude_each_other() {
        let (_dir, paths) = directory_with_file();
        for path in &paths {
            let released = File::open(path).unwrap();
            let lock = Lock::for_path(path).unwrap();
            released.lock().unwrap();
            assert!(is_refused(lock.try_lock()));
            released.unlock().unwrap();
            lock.try_lock().unwrap();
            assert!(is_refused(released.try_lock()));
        }
    }
}
