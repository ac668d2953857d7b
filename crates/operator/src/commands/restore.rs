//! `outvote restore`: brings back a member that has lost its disk, without the other operators, or
//! continues a cluster that has lost its quorum.

pub(super) mod backup;
mod case;
mod drill;
mod progress;
mod refusal;
pub(super) mod salvage;

use super::gather::{Gather, SuccessorOptions};
use super::snapshot;
use super::start::{LogDetail, run_replica};
use crate::common::address::PublicAddress;
use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use crate::common::output::{Output, note};
use crate::hooks::Hooks;
use crate::https::HttpsOptions;
use crate::overlay::RelayOptions;
use crate::snapshot_marker::SnapshotMarker;
use case::Case;
use clap::Args;
use outvote::NodeDir;
use outvote_directory::restore::Step;
use outvote_node::backup::is_backup;
use std::path::PathBuf;
use std::time::SystemTime;

/// Brings back a replica that has lost its disk or its data, and runs it in the foreground.
///
/// If a quorum of the other replicas is running, the replica gets new keys, copies the state from
/// them, and votes again. If the quorum is gone for good, this command offers to start a successor
/// cluster from the replica's own data or from the backup, and prints a token for the others.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote restore ./backup --home ./ada")]
pub struct Restore {
    /// The newest directory from `outvote backup`, or one with copies of the replica's `config` and
    /// `keys`. Leave it out if the replica directory still has those, or to continue an interrupted
    /// restore. A snapshot file is loaded into a replica of the cluster that was created from it.
    #[arg(value_name = "BACKUP")]
    backup: Option<PathBuf>,
    #[command(flatten)]
    home_dir: HomeDir,
    /// The replica's public address, if it has changed. The replica then also listens there.
    #[arg(long, value_name = "HOST:PORT", value_parser = PublicAddress::parse)]
    address: Option<PublicAddress>,
    /// Skips the confirmation prompt. This never starts a successor.
    #[arg(long, short)]
    yes: bool,
    /// Practises a restore: rebuilds the backup's state in a temporary directory, and deletes it
    /// again. This contacts no replica, and changes nothing.
    #[arg(long, requires = "backup", conflicts_with_all = ["successor", "address"])]
    dry_run: bool,
    /// Restores a damaged backup without its damaged files. The history itself must be intact.
    #[arg(long, requires = "backup")]
    skip_damaged: bool,
    /// Starts a successor without asking, because the cluster has lost its quorum for good.
    #[arg(long)]
    successor: bool,
    #[command(flatten)]
    successor_options: SuccessorOptions,
    /// Restores even though this replica's state was saved in a snapshot, from which another
    /// cluster may be running.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    relays: RelayOptions,
    #[command(flatten)]
    https: HttpsOptions,
}

impl Restore {
    pub(crate) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        match self.backup.clone() {
            Some(file) if file.is_file() => self.load_snapshot(file, output),
            Some(dir) if self.dry_run => drill::run(&dir, self.skip_damaged, hooks, output),
            _ => self.restore(hooks, output),
        }
    }

    fn load_snapshot(self, file: PathBuf, output: Output) -> Result<(), Failure> {
        if self.successor || self.address.is_some() || self.relays.is_given() || self.https.is_given() {
            return Err(Failure::usage(
                "a snapshot file is only loaded into an existing replica directory, so nothing was changed. \
                 Leave out --successor and the network options, or pass a directory from `outvote backup`",
            ));
        }
        if self.dry_run {
            return snapshot::verify::Verify { file }.run(output);
        }
        snapshot::restore::Restore::new(file, self.home_dir, self.skip_damaged).run(output)
    }

    fn restore(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let home = NodeDir::new(self.home_dir.path());
        if !is_backup(home.root()) {
            SnapshotMarker::confirm(home.root(), self.force)?;
        }
        let mut case = Case::inspect(&self, &home, hooks)?;
        let plan = case.decide()?;
        if plan.contains(&Step::Rejoin) {
            case.check_program(hooks)?;
        }
        if plan.contains(&Step::FoundSuccessor) {
            case.check_expected_codes()?;
        }
        let Case { mut restoration, roll_call, .. } = case;
        SnapshotMarker::clear(home.root());
        let mut copied = None;
        for step in plan {
            restoration.perform(step)?;
            match step {
                Step::CopyBackup => copied = Some(SystemTime::now()),
                Step::InstallCommittee => {
                    roll_call.iter().try_for_each(|found| found.install_committee(&home))?
                }
                Step::RenewKeys | Step::NoteAddress => {}
                Step::Rejoin => {
                    // The replica's next backup needs the lock on this one.
                    drop(restoration);
                    return self.rejoin(&home, copied, hooks, output);
                }
                Step::FoundSuccessor => {
                    let verified = restoration.backup.and_then(|backup| backup.verified);
                    if copied.is_none() {
                        // The directory has its keys already, or comes from an older backup. No
                        // peer is left to supply the files.
                        verified.iter().try_for_each(|verified| backup::copy_files(verified, &home))?;
                    }
                    return self.into_gather().found_successor(verified, hooks, output);
                }
                Step::ResumeSuccessor => return self.into_gather().run(hooks, output),
            }
        }
        Ok(())
    }

    /// `copied` is the time at which this command filled the directory, if it did.
    fn rejoin(
        &self,
        home: &NodeDir,
        copied: Option<SystemTime>,
        hooks: &dyn Hooks,
        output: Output,
    ) -> Result<(), Failure> {
        self.relays.save(home)?;
        self.https.save(home)?;
        let mut is_member = true;
        run_replica(home.root(), hooks, &self.https, LogDetail::ProblemsOnly, false, async |replica| {
            if self.address.is_some() {
                note(&format!(
                    "This replica listens on {} (the setting network.listen).",
                    replica.network.listen
                ));
            }
            is_member = progress::follow(hooks, replica, self.backup.is_some(), output).await?;
            Ok(())
        })?;
        if is_member { Ok(()) } else { Err(refusal::clean_up(home, copied)) }
    }

    fn into_gather(self) -> Gather {
        Gather::of_restore(self.home_dir.home, self.address, self.relays, self.https, self.successor_options)
    }
}
