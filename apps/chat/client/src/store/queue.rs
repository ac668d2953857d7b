//! K8: the queue of operations for rooms that may be encrypted. Each is stored unencrypted in its
//! own file, because only a fresh roster determines who may read it.
//!
//! A sender holds its file's lock until the operation is sent or the process exits. Senders
//! therefore take turns in order, and take over operations that earlier processes left behind.
//!
//! The file records a message's digest before the message enters the outbox, so that a crash
//! neither loses nor repeats it. The encrypted request expires after five seconds without any
//! network access, so it is not resent when a broken connection returns.

use super::reply_id::ReplyId;
use crate::error::{Error, ErrorKind, Remedy};
use outvote_chat_core::ChatOperation;
use outvote_sdk::Digest;
use outvote_sdk::unstable::directory::files;
use outvote_util::clock::now_us;
use outvote_util::os::{self, Lock, UnixMode as _};
use std::fs::{File, TryLockError};
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use std::{fs, io};

/// The maximum number of queued operations.
const QUEUED_MAX: usize = 1000;
/// The maximum number of bytes read from one queue file.
const BYTES_MAX: u64 = 4 << 20;
/// How often to check whether another sender has released its file.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The line that marks a queued operation whose room name is still unresolved.
const UNRESOLVED: &str = "unplaced";
/// The start of the line that holds a reply's ID. Older versions ignore the line.
const REPLY: &str = "reply=";
/// The file with the digests of rejected contents. It is deleted when the queue becomes empty.
const REJECTIONS_FILE: &str = "refused.txt";

/// The queue directory of one identity.
pub(crate) struct QueueDir(pub(crate) PathBuf);

/// A queued operation. While this value exists, its lock stops other senders from sending the
/// operation.
pub(crate) struct QueuedOperation {
    pub(crate) operation: ChatOperation,
    /// True if the room name is unresolved, and so may be an encrypted room's title.
    pub(crate) is_unresolved: bool,
    /// The earlier attempts to send this operation.
    attempts: Mutex<Vec<Attempt>>,
    /// Identifies the operation as a reply that must be sent at most once.
    pub(crate) reply: Option<ReplyId>,
    /// The position in the queue. `file` is `None` if the operation could not be saved.
    number: u64,
    file: Option<(File, PathBuf, Lock)>,
}

/// A record that the operation was passed to the outbox.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Attempt {
    /// If the attempt was committed, its block number is greater than this.
    pub(crate) after: u64,
    /// The digest of the content as it was sent.
    pub(crate) content: Digest,
}

impl QueueDir {
    /// Returns the numbers of the queued operations in ascending order.
    pub(crate) fn numbers(&self) -> Vec<u64> {
        let files = fs::read_dir(&self.0).into_iter().flatten().flatten();
        let mut numbers: Vec<u64> =
            files.filter_map(|file| file.file_name().to_str()?.parse().ok()).collect();
        numbers.sort_unstable();
        numbers
    }

    /// Records that a content was rejected. Any process may learn this, not only the one that sent
    /// it.
    pub(crate) fn record_rejection(&self, content: &Digest) {
        let file =
            File::options().append(true).create(true).unix_mode(0o600).open(self.0.join(REJECTIONS_FILE));
        // If the write fails, the attempt merely counts as having an unknown outcome.
        let _ = file.and_then(|mut file| file.write_all(format!("{}\n", content.to_hex()).as_bytes()));
    }

    /// Returns the attempts that are not known to have been rejected.
    pub(crate) fn unrejected(&self, attempts: &[Attempt]) -> Vec<Attempt> {
        let refused =
            files::read(&self.0.join(REJECTIONS_FILE), files::SECRETS_BYTES_MAX).unwrap_or_default();
        attempts.iter().copied().filter(|attempt| !refused.contains(&attempt.content.to_hex())).collect()
    }

    /// Saves an operation durably at the end of the queue.
    pub(crate) fn push(
        &self,
        operation: &ChatOperation,
        is_unresolved: bool,
        reply: Option<ReplyId>,
    ) -> Result<QueuedOperation, Error> {
        files::create_private_dir(&self.0)?;
        let cannot = |error| files::cannot("write to", &self.0, &error);
        let folder = Lock::for_path(&self.0).map_err(cannot)?;
        let _ = folder.lock();
        let numbers = self.numbers();
        if numbers.len() >= QUEUED_MAX {
            let message = format!(
                "this message was not sent, because the send queue already holds {QUEUED_MAX} messages \
                 that are waiting for the replicas"
            );
            return Err(Error::new(ErrorKind::QueueFull, message).with_remedy(Remedy::CheckCluster));
        }
        let number = numbers.last().map_or(0, |last| last.saturating_add(1)).max(now_us());
        let draft = self.0.join(format!("{}.new", std::process::id()));
        let path = self.0.join(number.to_string());
        let _ = fs::remove_file(&draft);
        let write = || {
            let mut file = File::options().append(true).create_new(true).unix_mode(0o600).open(&draft)?;
            let lock = Lock::for_file(&file, &path)?;
            let _ = lock.lock();
            file.write_all(first_lines(operation, is_unresolved, reply).as_bytes())?;
            outvote_util::fs::sync_all(&file)?;
            os::rename(&draft, &path)?;
            // The caller treats an error as "not queued". Undo the rename while the file is still
            // locked, so that no other sender takes the operation.
            outvote_util::fs::sync_directory(&self.0).inspect_err(|_| drop(fs::remove_file(&path)))?;
            Ok::<_, io::Error>((file, lock))
        };
        let (file, lock) = write().inspect_err(|_| drop(fs::remove_file(&draft))).map_err(cannot)?;
        Ok(QueuedOperation {
            number,
            reply,
            file: Some((file, path, lock)),
            ..QueuedOperation::in_memory(operation, is_unresolved)
        })
    }

    /// Reads a queued operation without its lock, so the caller must not send it. Returns `None` if
    /// the file is gone or damaged.
    pub(crate) fn peek(&self, number: u64) -> Option<QueuedOperation> {
        QueuedOperation::parse(&files::read(&self.0.join(number.to_string()), BYTES_MAX).ok()?)
    }

    /// Returns true if the operation with this number is still queued.
    pub(crate) fn contains(&self, number: u64) -> bool {
        is_present(&self.0.join(number.to_string()))
    }

    /// Locks a queued operation. Returns `None` if it has been sent, or if another sender holds it
    /// and `waits` is false.
    pub(crate) async fn take(&self, number: u64, waits: bool) -> Result<Option<QueuedOperation>, Error> {
        let path = self.0.join(number.to_string());
        let open = || File::options().read(true).append(true).open(&path);
        // On Windows, waiting with an open file could keep its sender from deleting it.
        let opened = if cfg!(windows) {
            Lock::for_path(&path).map(|lock| (lock, None))
        } else {
            open().and_then(|file| Ok((Lock::for_file(&file, &path)?, Some(file))))
        };
        let (lock, file) = match opened {
            // Windows may deny access to a file that its sender has just deleted.
            Err(error) if error.kind() == io::ErrorKind::NotFound || cfg!(windows) && !is_present(&path) => {
                return Ok(None);
            }
            opened => opened.map_err(|error| files::cannot("open", &path, &error))?,
        };
        while matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
            if !waits {
                return Ok(None);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        if !is_present(&path) {
            lock.remove_stand_in();
            return Ok(None);
        }
        let mut file = file.map_or_else(open, Ok).map_err(|error| files::cannot("open", &path, &error))?;
        let mut text = String::new();
        let read = (&mut file).take(BYTES_MAX).read_to_string(&mut text);
        let queued = read.ok().and_then(|_| QueuedOperation::parse(&text)).ok_or_else(|| {
            let message = format!(
                "{} is damaged. It held a message that was not sent yet. Remove it, and send the message again",
                path.display()
            );
            Error::new(ErrorKind::Directory, message)
        })?;
        Ok(Some(QueuedOperation { number, file: Some((file, path, lock)), ..queued }))
    }

    /// Replaces each operation with the one that `change` returns, or removes it. `change` may also
    /// edit its attempts. No sender may be using the queue.
    pub(crate) fn rewrite(
        &self,
        mut change: impl FnMut(&ChatOperation, &mut Vec<Attempt>) -> Option<ChatOperation>,
    ) -> Result<(), Error> {
        // Another process may be doing the same, and then renames the directory.
        let Ok(folder) = Lock::for_path(&self.0) else { return Ok(()) };
        let _ = folder.lock();
        for number in self.numbers() {
            let Some(queued) = self.peek(number) else { continue };
            let path = self.0.join(number.to_string());
            let mut attempts = queued.attempts();
            match change(&queued.operation, &mut attempts) {
                None => fs::remove_file(&path).map_err(|error| files::cannot("remove", &path, &error))?,
                Some(operation) if operation == queued.operation && attempts == queued.attempts() => {}
                Some(operation) => {
                    let mut text = first_lines(&operation, queued.is_unresolved, queued.reply);
                    text.extend(attempts.iter().map(Attempt::line));
                    files::replace(&path, text.as_bytes())?;
                }
            }
        }
        Ok(())
    }
}

/// Returns true if a queue file has not been deleted. Windows may still list a deleted file while
/// it is open, but refuses to open it again.
fn is_present(path: &Path) -> bool {
    let is_deleted =
        |error: io::Error| matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied);
    if cfg!(windows) { !File::open(path).is_err_and(is_deleted) } else { path.exists() }
}

/// Returns the contents of a queue file without its attempts.
fn first_lines(operation: &ChatOperation, is_unresolved: bool, reply: Option<ReplyId>) -> String {
    let lines = [
        Some(hex::encode(operation.encode())),
        is_unresolved.then(|| UNRESOLVED.into()),
        reply.map(|reply| format!("{REPLY}{reply}")),
    ];
    lines.into_iter().flatten().collect::<Vec<_>>().join("\n")
}

impl Attempt {
    fn line(&self) -> String {
        format!("\n{} {}", self.after, self.content.to_hex())
    }
}

impl QueuedOperation {
    /// Creates an entry at the end of the queue that is not saved, and so is lost when the process
    /// exits.
    pub(crate) fn in_memory(operation: &ChatOperation, is_unresolved: bool) -> Self {
        Self {
            operation: operation.clone(),
            is_unresolved,
            attempts: Mutex::default(),
            reply: None,
            number: u64::MAX,
            file: None,
        }
    }

    fn parse(text: &str) -> Option<Self> {
        let mut lines = text.lines();
        let operation = ChatOperation::decode(&hex::decode(lines.next()?).ok()?).ok()?;
        // Skip a line that a crash truncated: that attempt was never sent.
        let attempts = lines.filter_map(|line| {
            let (after, content) = line.split_once(' ')?;
            Some(Attempt { after: after.parse().ok()?, content: Digest::from_hex(content)? })
        });
        Some(Self {
            operation,
            is_unresolved: text.lines().any(|line| line == UNRESOLVED),
            attempts: Mutex::new(attempts.collect()),
            reply: text.lines().find_map(|line| ReplyId::parse(line.strip_prefix(REPLY)?)),
            number: u64::MAX,
            file: None,
        })
    }

    pub(crate) const fn number(&self) -> u64 {
        self.number
    }

    /// Records an attempt durably before it is made, so that after a crash the next sender checks
    /// whether it was committed.
    pub(crate) fn record_attempt(&self, attempt: Attempt) -> Result<(), Error> {
        if let Some((file, path, _)) = &self.file {
            let line = attempt.line();
            let written = (&*file).write_all(line.as_bytes()).and_then(|()| outvote_util::fs::sync_all(file));
            written.map_err(|error| files::cannot("write", path, &error))?;
        }
        self.attempts.lock().unwrap_or_else(PoisonError::into_inner).push(attempt);
        Ok(())
    }

    /// Returns the earlier attempts to send this operation.
    pub(crate) fn attempts(&self) -> Vec<Attempt> {
        self.attempts.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Removes the operation from the queue, so that no later sender sends it.
    pub(crate) fn remove(&self) -> Result<(), Error> {
        let Some((_, path, lock)) = &self.file else { return Ok(()) };
        if let Err(error) = os::remove_file(path)
            && error.kind() != io::ErrorKind::NotFound
        {
            return Err(files::cannot("remove", path, &error).into());
        }
        lock.remove_stand_in();
        let queue = QueueDir(path.parent().unwrap_or(path).into());
        if queue.numbers().is_empty() {
            let _ = fs::remove_file(queue.0.join(REJECTIONS_FILE));
        }
        Ok(())
    }
}
