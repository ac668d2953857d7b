//! `outvote backup`: saves a running or stopped replica in a directory, and verifies such a backup.

use crate::advice::is_running;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::home_dir::HomeDir;
use crate::common::output::Output;
use crate::common::time_format::{format_duration, now_us};
use crate::hooks::Hooks;
use clap::{Args, Subcommand};
use outvote::NodeDir;
use outvote_node::Settings;
use outvote_node::backup::{self, BackupError, Cause, Summary};
use serde_json::json;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// How long to wait for a running replica that is not ready, for example because it is starting.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Saves a replica's state, files, settings and keys in a directory, even while the replica runs.
///
/// A later run into the same directory replaces the backup, and copies only the new files. The
/// backup contains secret keys and is not encrypted.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote backup /mnt/backup/ada --home ./ada")]
pub struct Backup {
    #[command(subcommand)]
    command: Option<Command>,
    /// An empty directory, or an earlier backup of this replica. Defaults to the setting
    /// `backup.dir`.
    dir: Option<PathBuf>,
    #[command(flatten)]
    home_dir: HomeDir,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Verifies a backup offline, against the signatures of its cluster's replicas.
    #[command(after_help = "Example: outvote backup verify /mnt/backup/ada")]
    Verify {
        /// The backup directory.
        dir: PathBuf,
    },
}

impl From<BackupError> for Failure {
    fn from(error: BackupError) -> Self {
        if error.cause() == Cause::Refused { Self::usage(error) } else { Self::failed(error) }
    }
}

impl Backup {
    pub(crate) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        if let Some(Command::Verify { dir }) = self.command {
            return verify(&dir, output);
        }
        let home = NodeDir::new(self.home_dir.path());
        if !files::exists(&home.config())? {
            return Err(Failure::usage(format!(
                "{} is not a replica directory. Pass one with --home, such as replica-0 in a demo's directory",
                home.root().display()
            )));
        }
        let configured = Settings::load(&home.config())?.backup.map(|config| config.dir);
        let dir = self.dir.or(configured).ok_or_else(|| {
            Failure::usage(
                "the backup directory is missing. Pass it as in `outvote backup DIR`, or set backup.dir",
            )
        })?;
        let summary = save(hooks, &home, &dir)?;
        print(
            &dir,
            &summary,
            output,
            &format!(
                "Saved the backup in {}. Keep it secret, because it has the replica's keys.",
                dir.display()
            ),
        )
    }
}

fn save(hooks: &dyn Hooks, home: &NodeDir, dir: &Path) -> Result<Summary, Failure> {
    let deadline = Instant::now() + READY_TIMEOUT;
    loop {
        let failure = match backup::request(home, dir) {
            Ok(Some(summary)) => return Ok(summary),
            Ok(None) if is_running(home.root()) != Some(true) => {
                return Ok(backup::of_stopped(home, hooks.application(home, None)?, dir)?);
            }
            Ok(None) => Failure::failed(format!(
                "the process that uses {} does not make backups. If it is a replica of an older version, \
                 restart it with this program",
                home.root().display()
            )),
            Err(error) if error.cause() == Cause::NotReady => error.into(),
            Err(error) => return Err(error.into()),
        };
        if Instant::now() >= deadline {
            return Err(failure);
        }
        std::thread::sleep(RETRY_INTERVAL);
    }
}

fn verify(dir: &Path, output: Output) -> Result<(), Failure> {
    match backup::Backup::open(dir) {
        Ok(backup) => {
            let verdict =
                format!("The backup in {} is valid, and {} old.", dir.display(), age(backup.summary()));
            print(dir, backup.summary(), output, &verdict)
        }
        Err(error) => {
            if output == Output::Json {
                output.print(&json!({"valid": false, "reason": error.to_string()}), |_| String::new())?;
            }
            Err(error.into())
        }
    }
}

fn print(dir: &Path, summary: &Summary, output: Output, headline: &str) -> Result<(), Failure> {
    let mut shown = json!(summary);
    (shown["valid"], shown["dir"]) = (json!(true), json!(dir.to_string_lossy()));
    output.print(&shown, |_| {
        let Summary { block, cluster, blobs, missing_blobs, .. } = summary;
        let mebibytes = summary.blob_bytes.div_ceil(1 << 20);
        let mut text = format!(
            "{headline}\nIt has cluster {cluster:.16} up to block {block}, and its blobs (uploaded files: {blobs}, {mebibytes} MiB)."
        );
        text.push_str(match (summary.sequence, summary.state_certified) {
            (0, _) => "\nThe replica had no blocks yet.",
            (_, true) => "\nA quorum of replicas has signed that history.",
            (_, false) => {
                "\nA quorum has signed that block, but only this replica vouches for the state. A backup after \
                 the next checkpoint will have signatures for both."
            }
        });
        if *missing_blobs > 0 {
            text.push_str(&format!("\nwarning: {missing_blobs} more blobs are left out, because the replica had no good copy."));
        }
        text
    })
}

/// Formats the time since a backup began.
pub(super) fn age(summary: &Summary) -> String {
    format_duration(now_us().saturating_sub(summary.taken_us))
}

/// Describes a replica's last backup in one sentence.
pub(super) fn describe(last: &backup::LastBackup) -> String {
    let (age, block, dir) = (age(&last.summary), last.summary.block, last.dir.display());
    format!("the last backup is {age} old, ends at block {block}, and was saved in {dir}")
}
