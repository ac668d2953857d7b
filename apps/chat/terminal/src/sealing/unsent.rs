//! K8: what waits to be sent into a room that may be sealed. It waits as it was typed, one file
//! each, since only a fresh look tells who may read it.
//!
//! A command holds the lock of its file until it is sent or the command ends. So each sends in its
//! turn, and takes on what commands before it left behind.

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

/// Operations that wait at most.
const WAITING_MAX: usize = 1000;
/// Bytes of one file that are read at most.
const BYTES_MAX: u64 = 4 << 20;
/// How often it is looked whether another command is through.
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// The line of a file whose room is as it was typed.
const UNPLACED: &str = "unplaced";
/// The file with the digests of contents that were refused. It goes with the last that waits.
const REFUSED: &str = "refused.txt";

/// The folder of one identity.
pub(super) struct Unsent(pub(super) PathBuf);

/// One operation, which no other command sends while this is there.
pub(super) struct Waiting {
    pub(super) operation: ChatOperation,
    /// Whether its room is as it was typed, and so may be a sealed room's title.
    pub(super) is_unplaced: bool,
    /// Under which it has left before, if it has.
    pub(super) attempts: Vec<Attempt>,
    /// Its place in the order, and its file unless that could not be written.
    number: u64,
    file: Option<(File, PathBuf)>,
}

/// That something was handed to the outbox.
#[derive(Clone, Copy)]
pub(super) struct Attempt {
    /// It stands in a later block than this, or nowhere.
    pub(super) after: u64,
    /// The digest of its content as it left.
    pub(super) content: Digest,
}

impl Unsent {
    /// The numbers of what waits, ascending.
    pub(super) fn numbers(&self) -> Vec<u64> {
        let files = fs::read_dir(&self.0).into_iter().flatten().flatten();
        let mut numbers: Vec<u64> =
            files.filter_map(|file| file.file_name().to_str()?.parse().ok()).collect();
        numbers.sort_unstable();
        numbers
    }

    /// Notes that a content stands nowhere. Any command may learn that, whoever made the attempt.
    pub(super) fn note_refused(&self, content: &Digest) {
        let file = File::options().append(true).create(true).mode(0o600).open(self.0.join(REFUSED));
        // Without the note, the attempt is one whose outcome is not known.
        let _ = file.and_then(|mut file| file.write_all(format!("{}\n", content.to_hex()).as_bytes()));
    }

    /// Those of these attempts that are not known to be refused.
    pub(super) fn unrefused(&self, attempts: &[Attempt]) -> Vec<Attempt> {
        let refused = files::read(&self.0.join(REFUSED), files::SECRETS_BYTES_MAX).unwrap_or_default();
        attempts.iter().copied().filter(|attempt| !refused.contains(&attempt.content.to_hex())).collect()
    }

    /// Puts an operation on disk, behind all that waits.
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

    /// Waits for the command that sees to this one, and gives it if that has left it behind.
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
        // What a crash cut short has not left.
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
    /// One that is lost with this command, behind all others.
    pub(super) fn in_memory(operation: &ChatOperation, is_unplaced: bool) -> Self {
        Self { operation: operation.clone(), is_unplaced, attempts: Vec::new(), number: u64::MAX, file: None }
    }

    pub(super) const fn number(&self) -> u64 {
        self.number
    }

    /// Notes an attempt before it is made: whoever goes on after a crash looks for it first.
    pub(super) fn note(&mut self, attempt: Attempt) -> Result<(), Failure> {
        if let Some((file, path)) = &mut self.file {
            let line = format!("\n{} {}", attempt.after, attempt.content.to_hex());
            let written = file.write_all(line.as_bytes()).and_then(|()| outvote_fsync::sync_all(file));
            written.map_err(|error| files::cannot("write", path, &error))?;
        }
        self.attempts.push(attempt);
        Ok(())
    }

    /// It is sent, or never will be.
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
