//! Backs up a running or stopped replica.

use super::{Refusal, SetupError, files};
use outvote_ledger::Application;
use outvote_node::backup::{self, Cause, Options, Summary};
use outvote_node::{DataDir, NodeDir, Settings};
use outvote_types::Sequence;
use std::path::Path;
use std::time::{Duration, Instant};

/// How long to wait for a running replica that is not ready, for example because it is starting.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Describes a backup that [`back_up`] has written and verified.
#[derive(Clone, Debug)]
pub struct BackupSummary(Summary);

impl BackupSummary {
    /// Returns the backup's last block, as the application numbers it.
    #[must_use]
    pub const fn block(&self) -> Sequence {
        Sequence(self.0.block)
    }

    /// Returns the number of blobs that were left out, because the replica had no good copy.
    #[must_use]
    pub const fn missing_blobs(&self) -> usize {
        self.0.missing_blobs
    }
}

/// Saves the state, blobs, settings and keys of the replica in `dir`, whether it runs or not.
///
/// `to` is a new or empty directory, or an earlier backup of this replica, which is then replaced.
/// The backup is not encrypted, so keep it secret. `application` reads the state of a stopped
/// replica.
///
/// # Errors
/// Fails if `to` is unsuitable or cannot be written. An earlier backup there stays intact.
pub fn back_up(
    dir: &NodeDir,
    to: impl AsRef<Path>,
    application: impl Application,
) -> Result<BackupSummary, SetupError> {
    if !files::exists(&dir.committee())? {
        let root = dir.root().display();
        return Err(SetupError::Refused(
            Refusal::NoReplica,
            format!("{root} has no replica that has joined a cluster; check the path"),
        ));
    }
    let options = Settings::load(&dir.config())?.backup.as_ref().map(Options::of).unwrap_or_default();
    back_up_with(dir, to.as_ref(), options, || Ok(Box::new(application) as _)).map(BackupSummary)
}

/// Like [`back_up`], but with these options. Only a stopped replica needs the application.
///
/// # Errors
/// Fails like [`back_up`], or with the error from `application`.
pub fn back_up_with<E: From<SetupError>>(
    dir: &NodeDir,
    to: &Path,
    options: Options,
    application: impl FnOnce() -> Result<Box<dyn Application>, E>,
) -> Result<Summary, E> {
    let deadline = Instant::now() + READY_TIMEOUT;
    loop {
        let error = match backup::request(dir, to, options) {
            Ok(Some(summary)) => return Ok(summary),
            Ok(None) if !DataDir::is_locked(dir.root()).unwrap_or(false) => {
                return Ok(
                    backup::of_stopped(dir, application()?, to, options).map_err(SetupError::of_backup)?
                );
            }
            Ok(None) => SetupError::Backup(format!(
                "another command is using {}, and makes no backups. Try again once it has finished",
                dir.root().display()
            )),
            Err(error) if error.cause() == Cause::NotReady => SetupError::of_backup(error),
            Err(error) => return Err(SetupError::of_backup(error).into()),
        };
        if Instant::now() >= deadline {
            return Err(error.into());
        }
        std::thread::sleep(RETRY_INTERVAL);
    }
}
