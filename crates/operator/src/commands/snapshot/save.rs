//! `outvote snapshot save`: writes a stopped cluster's state to a file, signed by its replicas.

use super::sign::read_signed;
use super::verify::{to_json_value, to_text};
use crate::cluster_dir::ClusterDir;
use crate::common::connection::multi_thread_runtime;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::home_dir::{DEFAULT_HOME, HomeDir};
use crate::common::output::{Output, note};
use crate::common::stopping::unless_stopped;
use crate::hooks::Hooks;
use crate::snapshot_marker::SnapshotMarker;
use crate::snapshot_source::{suggest_skipping, with_spinner};
use clap::Args;
use outvote::snapshot::steps::SnapshotWriter;
use outvote::{NodeDir, Snapshot};
use outvote_node::StoppedReplica;
use outvote_util::os::Lock;
use serde_json::json;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Saves a stopped cluster's application state and client sessions, for the `--from` option of the
/// commands that create a cluster. The file contains no secret keys.
#[derive(Clone, Debug, Args)]
#[command(after_help = "Example: outvote snapshot save --home ./net -o state.snapshot\n\
    \x20        outvote testnet -o ./new --from state.snapshot --mode federated")]
pub struct Save {
    /// The directory of a demo or test network, or a replica directory. Repeat the option for each
    /// further replica.
    #[arg(long = "home", env = "OUTVOTE_HOME", default_value = DEFAULT_HOME)]
    homes: Vec<PathBuf>,
    /// The snapshot file to create. FILE.key is written next to it. Anybody who has both files can
    /// create the successor cluster, so keep them secret. Blobs (uploaded files) are copied to the
    /// directory FILE.blobs.
    #[arg(short = 'o', long)]
    file: PathBuf,
    /// Files with the output of the other operators' `outvote snapshot sign`. With this option,
    /// pass only your own replica directory as --home.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    signed: Vec<PathBuf>,
    /// Continues if none of these replicas has a good copy of some blobs (uploaded files). The new
    /// cluster will lack them.
    #[arg(long)]
    skip_missing_blobs: bool,
}

impl Save {
    pub(super) fn run(self, hooks: &Arc<dyn Hooks>, output: Output) -> Result<(), Failure> {
        let saving = if self.signed.is_empty() {
            SnapshotWriter::begin(&self.file)
        } else {
            SnapshotWriter::begin_requested(&self.file)
        };
        let mut saving = saving?;
        if self.skip_missing_blobs {
            saving.skip_missing_blobs();
        }
        let saving = Arc::new(saving);
        let task = self.clone();
        let own = Arc::clone(&saving);
        let hooks = Arc::clone(hooks);
        let runtime = multi_thread_runtime()?;
        let work = runtime.spawn_blocking(move || task.write(&*hooks, &own));
        let done = runtime.block_on(unless_stopped(async { work.await.map_err(Failure::failed)? }));
        // After an interrupt, exit without waiting for the blocking disk task.
        runtime.shutdown_background();
        let snapshot = done.inspect_err(|_| saving.discard())?;
        if let skipped @ 1.. = snapshot.skipped_blobs() {
            note(&format!("warning: {skipped} missing or damaged blobs were left out of the snapshot"));
        }
        let key = snapshot.key_file();
        let mut shown = to_json_value(&snapshot);
        shown["file"] = json!(self.file.to_string_lossy());
        shown["key"] = json!(key.to_string_lossy());
        output.print(&shown, |shown| {
            let file = self.file.display();
            let key = key.display();
            let words = to_text(shown);
            format!(
                "Saved {file}. {words}\n\
                 Keep {key} with the snapshot: that key signs the handover to the new cluster, \
                 which proves to clients that it is this cluster's successor."
            )
        })
    }

    fn write(&self, hooks: &dyn Hooks, saving: &SnapshotWriter) -> Result<Snapshot, Failure> {
        let consents = self.signed.iter().map(|path| read_signed(path)).collect::<Result<Vec<_>, _>>()?;
        // Hold the locks until the end, so that no demo starts in these directories meanwhile.
        let (homes, _locks) = self.homes()?;
        if let [home] = &homes[..]
            && let [_, ..] = &consents[..]
        {
            let replica = open_replica(hooks, home, None)?;
            let _lock = replica.directory_lock();
            let (snapshot, faults) = with_spinner("saving the state", |on_progress| {
                saving.run_with(replica, &consents, on_progress)
            })
            .map_err(suggest_skipping)?;
            faults.iter().for_each(|fault| note(&format!("warning: a signature was ignored: {fault}")));
            SnapshotMarker::Signed.mark(home)?;
            return Ok(snapshot);
        }
        if !consents.is_empty() {
            return Err(Failure::usage("with --signed, pass only your own replica directory as --home"));
        }
        let mut replicas = Vec::new();
        let mut application = None;
        for home in &homes {
            let replica = open_replica(hooks, home, application.as_deref())?;
            application = replica.application()?;
            replicas.push(replica);
        }
        // No replica may start before it has its marker.
        let _replica_locks: Vec<_> = replicas.iter().map(StoppedReplica::directory_lock).collect();
        let (snapshot, mismatched) =
            with_spinner("saving the state", |on_progress| saving.run(replicas, on_progress))
                .map_err(suggest_skipping)?;
        for (id, reason) in mismatched {
            note(&format!("warning: the state of replica {id} differs from the signed state: {reason}"));
        }
        homes.iter().try_for_each(|home| SnapshotMarker::Saved.mark(home))?;
        Ok(snapshot)
    }

    /// Returns the replica directories, and the lock files that prevent a demo from starting in
    /// them.
    fn homes(&self) -> Result<(Vec<PathBuf>, Vec<Lock>), Failure> {
        let mut homes = Vec::new();
        let mut locks = Vec::new();
        for path in &self.homes {
            let home_dir = ClusterDir::new(path);
            let own = home_dir.homes();
            if own.is_empty() {
                homes.push(path.clone());
            } else {
                locks.push(home_dir.lock().map_err(|_| demo_still_running(path))?);
                // Skip replicas that have left the committee, because they cannot sign.
                match HomeDir::new(path).committee() {
                    Ok(file) => homes.extend(home_dir.member_dirs(&file).into_iter().map(|(_, home)| home)),
                    Err(_) => homes.extend(own),
                }
            }
        }
        // Count a directory only once, even if it was given twice.
        homes.sort_by_cached_key(|home| home.canonicalize().ok());
        homes.dedup_by_key(|home| home.canonicalize().unwrap_or_else(|_| home.clone()));
        Ok((homes, locks))
    }
}

/// Opens a stopped replica. If `expected` is given, the replica must run the application of that
/// name.
pub(super) fn open_replica(
    hooks: &dyn Hooks,
    path: &Path,
    expected: Option<&str>,
) -> Result<StoppedReplica, Failure> {
    let home = NodeDir::new(path);
    if !files::exists(&home.config())? {
        return Err(Failure::usage(format!(
            "{} is neither a cluster directory nor a replica directory. Pass the right one with --home",
            path.display()
        )));
    }
    Ok(StoppedReplica::open(&home, hooks.application(&home, expected)?)?)
}

fn demo_still_running(path: &Path) -> Failure {
    Failure::failed(format!(
        "a demo is running in {}. Stop it with Ctrl-C, and then save the snapshot",
        path.display()
    ))
}
