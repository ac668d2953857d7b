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
use crate::common::files;
use crate::common::home_dir::HomeDir;
use crate::common::output::{Output, confirm, note};
use crate::hooks::Hooks;
use crate::https::HttpsOptions;
use crate::overlay::RelayOptions;
use crate::snapshot_marker::SnapshotMarker;
use backup::Backup;
use clap::Args;
use outvote::NodeDir;
use outvote_node::backup::{Staging, is_backup};
use outvote_node::{new_directory, renewal, succession};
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
    /// A directory from `outvote backup`, or with copies of the replica's `config` and `keys`.
    /// Leave it out if the replica directory still has those, or to continue an interrupted
    /// restore. A snapshot file is loaded into a replica of the cluster that was created from it.
    #[arg(value_name = "BACKUP")]
    backup: Option<PathBuf>,
    #[command(flatten)]
    home_dir: HomeDir,
    /// The replica's public address, if it has changed.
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
    #[arg(long, alias = "anyway")]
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
        if is_backup(home.root()) {
            return Err(Failure::usage(
                "--home names a backup, so nothing was changed. Pass an empty directory",
            ));
        }
        Staging::clean_up(home.root());
        SnapshotMarker::check(home.root(), self.force)?;
        // The successor has started here, but the command was interrupted before the others joined.
        let is_gathering = succession::awaited_machines(&home).is_some()
            && (self.successor || home.lineage()?.present().members.len() == 1);
        if succession::is_unfinished(&home) || is_gathering {
            return self.into_gather().run(hooks, output);
        }
        let has_files = files::exists(&home.committee())? && !new_directory::is_unfinished(home.root());
        let source = self.backup.as_ref().map(NodeDir::new).filter(|source| !backup::is_same(source, &home));
        let backup = source.map(|source| Backup::stage(source, &home, self.skip_damaged)).transpose()?;
        match &backup {
            Some(backup) if has_files => backup.check_is_copied_to(&home)?,
            Some(backup) => backup.check_application(hooks).and_then(|()| backup::check_target(&home))?,
            None => {}
        }
        if self.wants_successor(&home, has_files, backup.as_ref())? {
            return self.found_successor(has_files, backup, hooks, output);
        }
        let mut copied = None;
        match backup.filter(|_| !has_files) {
            Some(backup) => {
                let backup = backup.reload_committee()?;
                backup.check_can_rejoin()?;
                let target = home.root().display();
                self.ask(&format!("{}\nIts replica directory will be {target}.", backup.describe()))?;
                backup.copy_to(&home)?;
                copied = Some(SystemTime::now());
                Backup::open(home.clone())?.renew_keys(self.address.as_ref())?;
            }
            None => self.restore_in_place(&home)?,
        }
        self.relays.save(&home)?;
        self.https.save(&home)?;
        let mut is_member = true;
        run_replica(home.root(), hooks, &self.https, LogDetail::ProblemsOnly, async |replica| {
            is_member = progress::follow(hooks, replica, output).await?;
            Ok(())
        })?;
        if is_member { Ok(()) } else { Err(refusal::clean_up(&home, copied)) }
    }

    fn into_gather(self) -> Gather {
        Gather::of_restore(
            self.home_dir.home,
            self.address,
            (self.relays, self.https),
            self.successor_options,
        )
    }

    fn found_successor(
        self,
        has_files: bool,
        backup: Option<Backup>,
        hooks: &dyn Hooks,
        output: Output,
    ) -> Result<(), Failure> {
        let home = NodeDir::new(self.home_dir.path());
        match &backup {
            Some(backup) if !has_files => backup.copy_to(&home)?,
            Some(_) if case::has_state(&home)? => {
                return Err(Failure::usage(format!(
                    "{} has data of its own, so nothing was changed. Leave out the backup to continue from \
                     that data, or pass an empty directory with --home",
                    home.root().display()
                )));
            }
            _ => {}
        }
        self.into_gather().found_successor(backup.and_then(Backup::into_history), hooks, output)
    }

    fn restore_in_place(&self, home: &NodeDir) -> Result<(), Failure> {
        if files::exists(&home.consensus_key())? && renewal::may_vote(home)? {
            if renewal::previous_key(home)?.is_none() {
                return Err(Failure::usage(format!(
                    "the replica in {} still has its data, so nothing was changed. Start it with `outvote start`",
                    home.root().display()
                )));
            }
            let (address, http, name) = home.saved_address().unwrap_or_default();
            let address = self.address.as_ref().map_or(&*address, PublicAddress::as_str);
            return Ok(home.note_address(address, &http, &name)?);
        }
        let backup = Backup::open(home.clone())?;
        backup.check_can_rejoin()?;
        self.ask(&backup.describe())?;
        backup.renew_keys(self.address.as_ref())
    }

    fn ask(&self, plan: &str) -> Result<(), Failure> {
        note(plan);
        match if self.yes { Some(true) } else { confirm("Restore this replica?") } {
            Some(true) => Ok(()),
            Some(false) => Err(Failure::usage("nothing was changed")),
            None => Err(Failure::usage("nothing was changed. Add --yes to confirm without a terminal")),
        }
    }
}
