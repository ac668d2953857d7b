//! `outvote backup`: saves a running or stopped replica in a directory, and verifies such a backup.

use super::snapshot;
use crate::common::command_advice::with_commands;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::home_dir::HomeDir;
use crate::common::output::{Output, note};
use crate::hooks::Hooks;
use clap::{Args, Subcommand};
use outvote::NodeDir;
use outvote::setup::steps::back_up_with;
use outvote_node::Settings;
use outvote_node::backup::{self, BackupError, Cause, Options, Record, Summary};
use outvote_util::clock::now_us;
use outvote_util::words::format_duration;
use serde_json::json;
use std::path::{Path, PathBuf};

/// The number of damaged files that a message names.
const DAMAGE_SHOWN_MAX: usize = 20;

/// Saves a replica's state, files, settings and keys in a directory, even while the replica runs.
///
/// A later run into the same directory replaces the backup, and copies only new or damaged files.
/// The backup is not encrypted, and has the replica's secret keys. It also has the keys of each
/// user of this directory who has no other means of recovery.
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
    /// Accepts a directory that other users can read, such as one on an exFAT disk.
    #[arg(long)]
    allow_readable: bool,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Verifies a backup offline, against the signatures of its cluster's replicas.
    #[command(after_help = "Example: outvote backup verify /mnt/backup/ada")]
    Verify {
        /// The backup directory, or a snapshot file.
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
            return if dir.is_file() {
                snapshot::verify::Verify { file: dir }.run(output)
            } else {
                verify(hooks, &dir, output)
            };
        }
        let home = NodeDir::new(self.home_dir.path());
        if !files::exists(&home.config())? {
            return Err(Failure::usage(format!(
                "{} is not a replica directory. Pass one with --home, such as replica-0 in a demo's directory",
                home.root().display()
            )));
        }
        let configured = Settings::load(&home.config())?.backup;
        let mut options = configured.as_ref().map(Options::of).unwrap_or_default();
        options.allow_readable |= self.allow_readable;
        let dir = self.dir.or_else(|| Some(configured.as_ref()?.dir.clone())).ok_or_else(|| {
            Failure::usage(
                "the backup directory is missing. Pass it as in `outvote backup DIR`, or set backup.dir",
            )
        })?;
        let summary = back_up_with(&home, &dir, options, || hooks.application(&home, None))?;
        if output == Output::Text && backup::shares_disk(&home, &dir) {
            note("warning: this backup is on the replica's own disk. Copy it to another one.");
        }
        print(
            hooks,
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

fn verify(hooks: &dyn Hooks, dir: &Path, output: Output) -> Result<(), Failure> {
    match backup::Backup::salvage(dir) {
        Ok(backup) if !backup.damage().is_empty() => {
            let reason = format!(
                "{}\nIf the replica still exists, make a new backup. Otherwise, `outvote restore` can restore the rest",
                describe_damage(backup.damage())
            );
            if output == Output::Json {
                let shown = json!({"valid": false, "reason": reason, "damage": backup.damage()});
                output.print(&shown, |_| String::new())?;
            }
            Err(Failure::failed(reason))
        }
        Ok(backup) => {
            let verdict =
                format!("The backup in {} is valid, and {} old.", dir.display(), age(backup.summary()));
            print(hooks, dir, backup.summary(), output, &verdict)
        }
        Err(error) => {
            if output == Output::Json {
                output
                    .print(&json!({"valid": false, "reason": with_commands(&error.to_string())}), |_| {
                        String::new()
                    })?;
            }
            Err(error.into())
        }
    }
}

/// Lists the damaged files of a backup whose history is intact.
pub(super) fn describe_damage(damage: &[String]) -> String {
    let (shown, rest) = damage.split_at(damage.len().min(DAMAGE_SHOWN_MAX));
    let more = match rest.len() {
        0 => String::new(),
        count => format!("\n  and {count} more, which `outvote backup verify --output json` lists"),
    };
    format!("the backup is damaged, but its history is intact:\n  {}{more}", shown.join("\n  "))
}

pub(super) fn print(
    hooks: &dyn Hooks,
    dir: &Path,
    summary: &Summary,
    output: Output,
    headline: &str,
) -> Result<(), Failure> {
    let mut shown = json!(summary);
    shown["valid"] = json!(true);
    shown["dir"] = json!(dir.to_string_lossy());
    output.print(&shown, |_| {
        let Summary { block, cluster, blobs, missing_blobs, repaired_blobs, .. } = summary;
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
        text.push('\n');
text.push_str(&hooks.backup_advice(!summary.without_client_keys));
        if *repaired_blobs > 0 {
            text.push_str(&format!("\nwarning: damaged blobs were copied again ({repaired_blobs}). Check the backup's disk."));
        }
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
    let age = age(&last.summary);
    let block = last.summary.block;
    let dir = last.dir.display();
    format!("the last backup is {age} old, ends at block {block}, and was saved in {dir}")
}

/// Returns the error of the daily backup, if that is configured and failing.
pub(super) fn daily_failure(home: &NodeDir) -> Option<String> {
    let is_daily = || Settings::load(&home.config()).is_ok_and(|settings| settings.backup.is_some());
    Record::of(home).failure.filter(|_| is_daily())
}
