//! Reads and writes the outbox file. Every update is atomic and made under a file lock.

use super::contents::Contents;
use super::{Outbox, OutboxError, OutboxEvent};
use outvote_util::os::{self, Lock, UnixMode as _};
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::PoisonError;
use std::time::{Duration, Instant};

/// The maximum file size, which is enough for a full outbox of maximum-size operations.
const MAX_BYTES: u64 = 256 << 20;
/// How long to wait for the file lock before reporting `OutboxEvent::Locked`. Other processes
/// normally release it sooner.
const LOCK_WARNING_DELAY: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Only the owner may read the file, because it can contain authors' secret keys.
const OWNER_ONLY: u32 = 0o600;

/// An update that could not be written: the file's contents (`on_disk`) and the intended contents
/// (`wanted`).
#[derive(Debug)]
pub(super) struct Unwritten {
    on_disk: Contents,
    wanted: Contents,
}

impl Outbox {
    /// Locks and reads the file, applies `change`, and writes the result back.
    pub(super) fn update<T>(&self, change: impl FnOnce(&mut Contents) -> T) -> Result<T, OutboxError> {
        let mut unwritten = self.unwritten.lock().unwrap_or_else(PoisonError::into_inner);
        let lock = self.lock()?;
        let on_disk = match (self.read(), &*unwritten) {
            (Err(_), Some(earlier)) => earlier.on_disk.clone(),
            (on_disk, _) => on_disk?,
        };
        // Merge any unwritten update into the file's contents, preserving what other processes have
        // written since.
        let mut contents = match &*unwritten {
            Some(earlier) => on_disk.with_changes(&earlier.on_disk, &earlier.wanted),
            None => on_disk.clone(),
        };
        let result = change(&mut contents);
        let written = if contents == on_disk { Ok(()) } else { self.write(&contents, lock.is_some()) };
        match written.map_err(|source| file_error("write", &self.path, source)) {
            Ok(()) => *unwritten = None,
            Err(error) if self.is_best_effort => {
                if unwritten.replace(Unwritten { on_disk, wanted: contents }).is_none() {
                    (self.listener)(OutboxEvent::NotWritten(&error));
                }
            }
            Err(error) => return Err(error),
        }
        Ok(result)
    }

    fn read(&self) -> Result<Contents, OutboxError> {
        let mut bytes = Vec::new();
        let mut contents =
            match File::open(&self.path).and_then(|file| file.take(MAX_BYTES).read_to_end(&mut bytes)) {
                Ok(_) => serde_json::from_slice(&bytes).map_err(|reason| OutboxError::Damaged {
                    path: self.path.clone(),
                    why: reason.to_string(),
                })?,
                Err(error) if error.kind() == ErrorKind::NotFound => Contents::default(),
                Err(error) => return Err(file_error("read", &self.path, error)),
            };
        let own = self.signer.public_key().to_hex();
        if !contents.session.is_empty() && contents.session != own {
            return Err(OutboxError::OtherKey { path: self.path.clone() });
        }
        contents.session = own;
        Ok(contents)
    }

    /// Replaces the file atomically: writes and fsyncs a temporary file, renames it, and fsyncs the
    /// directory.
    fn write(&self, contents: &Contents, is_locked: bool) -> io::Result<()> {
        // While the lock is held, an existing temporary file can only be left over from a crash.
        // Without the lock, each process needs its own temporary file.
        let writer = if is_locked { String::new() } else { format!("-{}", std::process::id()) };
        let temporary = with_suffix(&self.path, &format!(".new{writer}"));
        let _ = fs::remove_file(&temporary);
        let mut file =
            OpenOptions::new().write(true).create_new(true).unix_mode(OWNER_ONLY).open(&temporary)?;
        let written =
            file.write_all(&serde_json::to_vec(contents)?).and_then(|()| outvote_util::fs::sync_all(&file));
        if let Err(error) = written.and_then(|()| os::rename(&temporary, &self.path)) {
            let _ = fs::remove_file(&temporary);
            return Err(error);
        }
        let dir = self.path.parent().filter(|dir| !dir.as_os_str().is_empty());
        outvote_util::fs::sync_directory(dir.unwrap_or(Path::new(".")))
    }

    /// Blocks until this process holds the file lock. Returns `None` if the file system does not
    /// support locks.
    fn lock(&self) -> Result<Option<Lock>, OutboxError> {
        let own = with_suffix(&self.path, ".lock");
        let path = self.lock_file.as_ref().unwrap_or(&own);
        let file = if self.lock_file.is_some() { Lock::for_path(path) } else { Lock::dedicated(path) };
        let file = file.map_err(|error| file_error("open", path, error))?;
        let since = Instant::now();
        loop {
            match file.try_lock() {
                Ok(()) => return Ok(Some(file)),
                Err(TryLockError::Error(_)) => return Ok(None),
                Err(TryLockError::WouldBlock) if since.elapsed() < LOCK_WARNING_DELAY => {
                    std::thread::sleep(POLL_INTERVAL)
                }
                Err(TryLockError::WouldBlock) => break,
            }
        }
        (self.listener)(OutboxEvent::Locked);
        file.lock().map_err(|error| file_error("lock", path, error))?;
        Ok(Some(file))
    }
}

fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut path = path.as_os_str().to_owned();
    path.push(suffix);
    path.into()
}

fn file_error(doing: &'static str, path: &Path, source: io::Error) -> OutboxError {
    OutboxError::File { doing, path: path.into(), source }
}
