//! K8: the queue of operations for rooms that may be encrypted. Each is stored unencrypted in its
//! own file, because only a fresh roster determines who may read it.
//!
//! A command holds its file's lock until the operation is sent or the command exits. Commands
//! therefore send in order, and take over operations that earlier commands left behind.

use outvote_chat::ChatOperation;
use outvote_command::failure::Failure;
use outvote_command::files;
use outvote_command::time_words::now_us;
use outvote_types::Digest;
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::PathBuf;
use std::time::Duration;

/// The maximum number of queued operations.
const WAITING_MAX: usize = 1000;
/// The maximum number of bytes read from one queue file.
const BYTES_MAX: u64 = 4 << 20;
/// How often to check whether another command has released its file.
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// The line that marks a queued operation whose room name is still unresolved.
const UNPLACED: &str = "unplaced";
/// The file with the digests of rejected contents. It is deleted when the queue becomes empty.
const REFUSED: &str = "refused.txt";

/// The queue directory of one identity.
pub(super) struct Unsent(pub(super) PathBuf);

/// A queued operation. While this value exists, its lock stops other commands from sending the
/// operation.
pub(super) struct Waiting {
    pub(super) operation: ChatOperation,
    /// True if the room name is unresolved, and so may be an encrypted room's title.
    pub(super) is_unplaced: bool,
    /// The earlier attempts to send this operation.
    pub(super) attempts: Vec<Attempt>,
    /// The position in the queue. `file` is `None` if the operation could not be saved.
    number: u64,
    file: Option<(File, PathBuf)>,
}

/// A record that the operation was passed to the outbox.
#[derive(Clone, Copy)]
pub(super) struct Attempt {
    /// If the attempt was committed, its block number is greater than this.
    pub(super) after: u64,
    /// The digest of the content as it was sent.
    pub(super) content: Digest,
}

impl Unsent {
    /// Returns the numbers of the queued operations in ascending order.
    pub(super) fn numbers(&self) -> Vec<u64> {
        let files = fs::read_dir(&self.0).into_iter().flatten().flatten();
        let mut numbers: Vec<u64> =
            files.filter_map(|file| file.file_name().to_str()?.parse().ok()).collect();
        numbers.sort_unstable();
        numbers
    }

    /// Records that a content was rejected. Any command may learn this, not only the one that sent
    /// it.
    pub(super) fn note_refused(&self, content: &Digest) {
        let file = File::options().append(true).create(true).mode(0o600).open(self.0.join(REFUSED));
        // If the write fails, the attempt merely counts as having an unknown outcome.
        let _ = file.and_then(|mut file| file.write_all(format!("{}\n", content.to_hex()).as_bytes()));
    }

    /// Returns the attempts that are not known to have been rejected.
    pub(super) fn unrefused(&self, attempts: &[Attempt]) -> Vec<Attempt> {
        let refused = files::read(&self.0.join(REFUSED), files::SECRETS_BYTES_MAX).unwrap_or_default();
        attempts.iter().copied().filter(|attempt| !refused.contains(&attempt.content.to_hex())).collect()
    }

    /// Saves an operation durably at the end of the queue.
    pub(super) fn keep(&self, operation: &ChatOperation, is_unplaced: bool) -> Result<Waiting, Failure> {
        files::create_private_folder(&self.0)?;
        let cannot = |error| files::cannot("write to", &self.0, &error);
        let folder = File::open(&self.0).map_err(cannot)?;
        let _ = folder.lock();
        let numbers = self.numbers();
        if numbers.len() >= WAITING_MAX {
            return Err(Failure::usage(format!(
                "{WAITING_MAX} messages wait already, and no more are kept: this was not sent. `outvote doctor` says what is wrong"
            )));
        }
        let number = numbers.last().map_or(0, |last| last.saturating_add(1)).max(now_us());
        let (draft, path) =
            (self.0.join(format!("{}.new", std::process::id())), self.0.join(number.to_string()));
        let _ = fs::remove_file(&draft);
        let write = || {
            let mut file = File::options().append(true).create_new(true).mode(0o600).open(&draft)?;
            let _ = file.lock();
            file.write_all(hex::encode(operation.encode()).as_bytes())?;
            if is_unplaced {
                write!(file, "\n{UNPLACED}")?;
            }
            outvote_fsync::sync_all(&file)?;
            fs::rename(&draft, &path)?;
            outvote_fsync::sync_all(&folder).map(|()| file)
        };
        let file = write().inspect_err(|_| drop(fs::remove_file(&draft))).map_err(cannot)?;
        Ok(Waiting { number, file: Some((file, path)), ..Waiting::in_memory(operation, is_unplaced) })
    }

    /// Waits for the lock on a queued operation. Returns the operation if the command that held it
    /// left it unsent.
    pub(super) async fn take(&self, number: u64) -> Result<Option<Waiting>, Failure> {
        let path = self.0.join(number.to_string());
        let mut file = match File::options().read(true).append(true).open(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            opened => opened.map_err(|error| files::cannot("open", &path, &error))?,
        };
        while matches!(file.try_lock(), Err(TryLockError::WouldBlock)) {
            tokio::time::sleep(LOOK_EVERY).await;
        }
        if !path.exists() {
            return Ok(None);
        }
        let mut text = String::new();
        let read = (&mut file).take(BYTES_MAX).read_to_string(&mut text);
        let mut lines = text.lines();
        let operation = read.ok().and_then(|_| ChatOperation::decode(&hex::decode(lines.next()?).ok()?).ok());
        let operation = operation.ok_or_else(|| {
            Failure::usage(format!(
                "{} is damaged. It held something that was not sent yet: remove it",
                path.display()
            ))
        })?;
        // Skip a line that a crash truncated: that attempt was never sent.
        let attempts = lines.filter_map(|line| {
            let (after, content) = line.split_once(' ')?;
            Some(Attempt { after: after.parse().ok()?, content: Digest::from_hex(content)? })
        });
        let is_unplaced = text.lines().any(|line| line == UNPLACED);
        Ok(Some(Waiting {
            operation,
            is_unplaced,
            attempts: attempts.collect(),
            number,
            file: Some((file, path)),
        }))
    }
}

impl Waiting {
    /// Creates an entry at the end of the queue that is not saved, and so is lost when the command
    /// exits.
    pub(super) fn in_memory(operation: &ChatOperation, is_unplaced: bool) -> Self {
        Self { operation: operation.clone(), is_unplaced, attempts: Vec::new(), number: u64::MAX, file: None }
    }

    pub(super) const fn number(&self) -> u64 {
        self.number
    }

    /// Records an attempt durably before it is made, so that after a crash the next command checks
    /// whether it was committed.
    pub(super) fn note(&mut self, attempt: Attempt) -> Result<(), Failure> {
        if let Some((file, path)) = &mut self.file {
            let line = format!("\n{} {}", attempt.after, attempt.content.to_hex());
            let written = file.write_all(line.as_bytes()).and_then(|()| outvote_fsync::sync_all(file));
            written.map_err(|error| files::cannot("write", path, &error))?;
        }
        self.attempts.push(attempt);
        Ok(())
    }

    /// Removes the operation from the queue, once it is committed or finally rejected.
    pub(super) fn finish(self) -> Result<(), Failure> {
        let Some((_lock, path)) = self.file else { return Ok(()) };
        fs::remove_file(&path).map_err(|error: io::Error| files::cannot("remove", &path, &error))?;
        let unsent = Unsent(path.parent().unwrap_or(&path).into());
        if unsent.numbers().is_empty() {
            let _ = fs::remove_file(unsent.0.join(REFUSED));
        }
        Ok(())
    }
}
