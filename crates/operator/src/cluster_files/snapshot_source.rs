//! The snapshot that `--from` names, and the creation of a successor cluster from it.

use crate::common::failure::Failure;
use crate::common::output::note;
use indicatif::ProgressBar;
use outvote::committee::{Committee, MemberEntry, Parameters};
use outvote::snapshot::SnapshotError;
use outvote::{CommitteeFile, Mode, NodeDir, Snapshot};
use outvote_directory::ReplicaFile;
use outvote_session::handovers_in;
use outvote_types::{Handovers, MigrationCertificate};
use std::path::{Path, PathBuf};

/// The approximate size of a replica's database per byte of snapshot.
const DATABASE_OVERHEAD_FACTOR: u64 = 3;
/// The disk space for the rest of a replica directory, including its log.
const REPLICA_DIR_BYTES: u64 = 32 << 20;

/// A snapshot, with verified signatures, from which a new cluster starts.
pub struct SnapshotSource {
    path: PathBuf,
    snapshot: Snapshot,
}

impl SnapshotSource {
    pub fn open(path: &Path) -> Result<Self, Failure> {
        Ok(Self { path: path.into(), snapshot: Snapshot::open(path)? })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the name of the application whose state the snapshot contains.
    pub fn application(&self) -> String {
        self.snapshot.application()
    }

    /// Returns true if a cluster with these handovers started from exactly this snapshot.
    pub fn is_origin_of(&self, handovers: &[MigrationCertificate]) -> bool {
        self.snapshot.is_origin_of(handovers)
    }

    /// Creates the successor cluster's committee file, and returns it with the chain of handovers
    /// that leads to it.
    pub fn successor(
        &self,
        mode: Mode,
        members: Vec<MemberEntry>,
        demo: bool,
        parameters: Parameters,
    ) -> Result<(CommitteeFile, Handovers), Failure> {
        let key = self.snapshot.key_file();
        if !key.exists() {
            let key = key.display();
            note(&format!(
                "warning: {key} is missing, so clients cannot verify that the new cluster is the \
                 successor of the old one, and browsers will show a warning"
            ));
        }
        let text = self.snapshot.successor(mode, members, demo, parameters)?;
        Ok((CommitteeFile::parse(&text).map_err(Failure::usage)?, handovers_in(&text)))
    }

    /// Checks in advance that the disk has space for `homes` replica directories.
    pub fn check_disk_space(&self, dir: &Path, homes: usize) -> Result<(), Failure> {
        // A replica that has lost only its state, or whose restore was interrupted, has blobs.
        let blob_bytes = if dir.join(ReplicaFile::Blobs).exists() { 0 } else { self.snapshot.blob_bytes() };
        let bytes = std::fs::metadata(&self.path).map(|file| file.len()).unwrap_or_default();
        let needed = bytes.saturating_mul(DATABASE_OVERHEAD_FACTOR).saturating_add(REPLICA_DIR_BYTES);
        let needed = needed.saturating_add(blob_bytes).saturating_mul(homes as u64);
        // If the free space is unknown, continue. A full disk will cause an error later.
        let Ok(disk) = outvote_util::os::disk_space(dir) else { return Ok(()) };
        let free = disk.free_bytes;
        if free >= needed {
            return Ok(());
        }
        let [needed, free] = [needed, free].map(|bytes| bytes >> 20);
        Err(Failure::failed(format!(
            "not enough disk space: {homes} replica directories with the state in {} need about \
             {needed} MiB, but {} has only {free} MiB free. Choose a directory on another disk",
            self.path.display(),
            dir.display()
        )))
    }

    /// Copies the state into new replica directories, and records its application in them.
    pub fn fill(
        &self,
        homes: &[PathBuf],
        committee: &Committee,
        handovers: &[MigrationCertificate],
    ) -> Result<(), Failure> {
        let homes: Vec<NodeDir> = homes.iter().map(NodeDir::new).collect();
        let copied = with_spinner("copying the state", |on_progress| {
            self.snapshot.fill(&homes, committee, handovers, on_progress)
        });
        Ok(copied?)
    }

    /// Restores a cluster's initial state into one replica directory. Returns the number of blobs
    /// that were skipped.
    pub fn restore(&self, home: &NodeDir, skips_missing_blobs: bool) -> Result<usize, Failure> {
        let restored = with_spinner("copying the state", |on_progress| {
            self.snapshot.restore_or_skip(home, skips_missing_blobs, on_progress)
        });
        restored.map_err(suggest_skipping)
    }
}

/// Converts the error of a command that has the option `--skip-missing-blobs`.
pub fn suggest_skipping(error: SnapshotError) -> Failure {
    match error {
        SnapshotError::MissingBlobs { .. } => {
            Failure::failed(format!("{error}. To continue without them, add --skip-missing-blobs"))
        }
        other => other.into(),
    }
}

/// Runs `work` with a spinner that shows how many bytes it has processed.
pub fn with_spinner<T>(what: &'static str, work: impl FnOnce(&dyn Fn(u64)) -> T) -> T {
    let bar = ProgressBar::new_spinner().with_message(what);
    let done = work(&|bytes| bar.set_message(format!("{what}: {} MiB", bytes >> 20)));
    bar.finish_and_clear();
    done
}
