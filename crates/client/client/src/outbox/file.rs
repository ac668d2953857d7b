//! Reads and writes the outbox file. Every update is atomic and made under a file lock.
//!
//! An update of a long queue appends one record, and reads only the records that other processes
//! have appended. Its cost therefore does not depend on the number of requests.

use super::contents::{Change, Contents};
use super::format::{self, End};
use super::{CONTENTS_BYTES_MAX, Outbox, OutboxError, OutboxEvent};
use outvote_util::os::{self, Lock, UnixMode as _};
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};
use std::sync::PoisonError;
use std::time::{Duration, Instant};

/// The maximum file size, which leaves room for a full outbox, its outcomes and outdated records.
const MAX_BYTES: u64 = 4 * CONTENTS_BYTES_MAX as u64;
/// Contents up to this size are written as a new snapshot, which erases the finished requests.
const SMALL_BYTES: usize = 32 << 10;
/// How long to wait for the file lock before reporting `OutboxEvent::Locked`. Other processes
/// normally release it sooner.
const LOCK_WARNING_DELAY: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Only the owner may read the file, because it can contain authors' secret keys.
const OWNER_ONLY: u32 = 0o600;

/// The file's contents, as this process has last read or written them.
#[derive(Debug, Default)]
pub(super) enum Known {
    #[default]
    Nothing,
    Written(Contents, End),
    /// An update could not be written.
    Unwritten {
        on_disk: Contents,
        wanted: Box<Contents>,
    },
}

impl Outbox {
    /// Locks and reads the file, applies `change`, and writes the result back.
    pub(super) fn update<T>(&self, change: impl FnOnce(&mut Contents) -> T) -> Result<T, OutboxError> {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let lock = self.lock()?;
        // After an error or a panic, the next update reads the whole file.
        let (mut contents, end) = match std::mem::take(&mut *known) {
            Known::Nothing => self.read(None)?,
            Known::Written(contents, end) => self.read(Some((contents, end)))?,
            Known::Unwritten { on_disk: earlier, wanted } => {
                // Merge the unwritten updates, preserving what other processes have written since.
                let on_disk = self.read(None).map_or_else(|_| earlier.clone(), |(contents, _)| contents);
                let mut wanted = Box::new(on_disk.with_changes(&earlier, &wanted));
                let result = change(&mut wanted);
                if *wanted != on_disk && self.replace(&wanted, lock.is_some()).is_err() {
                    *known = Known::Unwritten { on_disk, wanted };
                }
                return Ok(result);
            }
        };
        let header = contents.header.clone();
        let result = change(&mut contents);
        let difference = contents.take_change(&header);
        let written = match std::mem::take(&mut contents.needs_snapshot) {
            false if difference.is_empty() => Ok(end),
            false if self.should_append(&contents, &end) => self.append(&difference, end),
            _ => self.replace(&contents, lock.is_some()),
        };
        match written.map_err(|source| file_error("write", &self.path, source)) {
            Ok(end) => *known = Known::Written(contents, end),
            Err(error) if self.is_best_effort => {
                *known = Known::Unwritten { on_disk: self.read(None)?.0, wanted: Box::new(contents) };
                (self.listener)(OutboxEvent::NotWritten(&error));
            }
            Err(error) => return Err(error),
        }
        Ok(result)
    }

    /// A snapshot of a long queue is due once half of the file is outdated, so all snapshots
    /// together cost no more than the records.
    fn should_append(&self, contents: &Contents, end: &End) -> bool {
        // A tracking outbox writes several times for each request, and a record needs one flush
        // fewer than a snapshot. It erases the finished requests once its queue is empty.
        let is_busy = self.is_tracking && !contents.waiting.is_empty();
        let needed = contents.file_bytes();
        let is_compact = end.offset <= (2 * needed + SMALL_BYTES) as u64;
        end.is_appendable && is_compact && (is_busy || needed > SMALL_BYTES)
    }

    /// Returns the file's contents. If the file still starts with the `known` ones, it reads only
    /// the rest.
    fn read(&self, known: Option<(Contents, End)>) -> Result<(Contents, End), OutboxError> {
        let parsed = match File::open(&self.path).and_then(|file| read_from(&file, known)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Default::default()),
            read => read.map_err(|error| file_error("read", &self.path, error))?,
        };
        let (mut contents, end) =
            parsed.map_err(|why| OutboxError::Damaged { path: self.path.clone(), why })?;
        let own = self.signer.public_key().to_hex();
        if !contents.header.session.is_empty() && contents.header.session != own {
            return Err(OutboxError::OtherKey { path: self.path.clone() });
        }
        contents.header.session = own;
        Ok((contents, end))
    }

    /// Writes and fsyncs a record, in place of any that a crash has left incomplete.
    fn append(&self, change: &Change, mut end: End) -> io::Result<End> {
        let start = end.offset;
        let record = end.record(change)?;
        let mut file = OpenOptions::new().write(true).open(&self.path)?;
        if file.metadata()?.len() != start {
            file.set_len(start)?;
        }
        file.seek(SeekFrom::Start(start))?;
        if let Err(error) = file.write_all(&record).and_then(|()| outvote_util::fs::sync_all(&file)) {
            // The error reports that nothing was stored, so no later read may find the record.
            let _ = file.set_len(start);
            return Err(error);
        }
        Ok(end)
    }

    /// Replaces the file atomically: writes and fsyncs a temporary file, renames it, and fsyncs the
    /// directory.
    fn replace(&self, contents: &Contents, is_locked: bool) -> io::Result<End> {
        let (mut bytes, mut end) = format::snapshot(contents)?;
        if contents.file_bytes() > SMALL_BYTES {
            // An empty record lets the next update recognise the file without reading it.
            bytes.extend(end.record(&Change::default())?);
        }
        // While the lock is held, an existing temporary file can only be left over from a crash.
        // Without the lock, each process needs its own temporary file.
        let writer = if is_locked { String::new() } else { format!("-{}", std::process::id()) };
        let temporary = with_suffix(&self.path, &format!(".new{writer}"));
        let _ = fs::remove_file(&temporary);
        let mut file =
            OpenOptions::new().write(true).create_new(true).unix_mode(OWNER_ONLY).open(&temporary)?;
        let written = file.write_all(&bytes).and_then(|()| outvote_util::fs::sync_all(&file));
        if let Err(error) = written.and_then(|()| os::rename(&temporary, &self.path)) {
            let _ = fs::remove_file(&temporary);
            return Err(error);
        }
        let dir = self.path.parent().filter(|dir| !dir.as_os_str().is_empty());
        outvote_util::fs::sync_directory(dir.unwrap_or(Path::new(".")))?;
        Ok(end)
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

/// Reads the file. The inner error says why it is damaged.
fn read_from(file: &File, known: Option<(Contents, End)>) -> io::Result<Result<(Contents, End), String>> {
    if let Some((mut contents, mut end)) = known
        && let Some(last_record) = end.last_record
    {
        let bytes = read_after(file, last_record)?;
        let later = bytes.get((end.offset - last_record) as usize..);
        if let Some(later) = later.filter(|_| bytes.starts_with(end.checksum.as_bytes())) {
            return Ok(end.replay(&mut contents, later).map(|()| (contents, end)));
        }
    }
    Ok(format::parse(&read_after(file, 0)?))
}

fn read_after(mut file: &File, offset: u64) -> io::Result<Vec<u8>> {
    file.seek(SeekFrom::Start(offset))?;
    let mut bytes = Vec::new();
    if file.take(MAX_BYTES).read_to_end(&mut bytes)? as u64 == MAX_BYTES {
        return Err(ErrorKind::FileTooLarge.into());
    }
    Ok(bytes)
}

fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut path = path.as_os_str().to_owned();
    path.push(suffix);
    path.into()
}

fn file_error(doing: &'static str, path: &Path, source: io::Error) -> OutboxError {
    OutboxError::File { doing, path: path.into(), source }
}
