//! Verifies a backup offline, and unpacks it.

use super::blobs::{self, Listed};
use super::client_keys::is_queue;
use super::error::{BackupError, Cause, cannot};
use super::history::{BLOCKS, Blocks, Proven, STATE, Unchanged, open_state};
use super::index::{Index, Summary, generation_name, is_backup};
use super::staging::{Staging, copy_entry};
use super::writer::{copy_settings, last_complete_generation};
use super::{UNPACED, files};
use crate::process::NodeError;
use crate::recovery::seeding::open_draft;
use crate::recovery::stopped::StoppedReplica;
use crate::replica_dir::NodeDir;
use outvote_blobs::DIRECTORY_NAME;
use outvote_directory::{ReplicaFile, Restore};
use outvote_ledger::{Application, import_checkpoint};
use outvote_storage::DataDir;
use outvote_types::handover::origin_of;
use outvote_types::{Certificate, CheckpointCertificate};
use outvote_util::os::Lock;
use std::fs;
use std::path::{Path, PathBuf};

/// Returns true for the signed history, its signers, and the files that decide how its blocks are
/// executed.
fn is_required(name: &Path) -> bool {
    let required = ReplicaFile::ALL.iter().filter(|file| file.entry().restore == Restore::Required);
    required.map(|file| file.path()).chain([BLOCKS, STATE]).any(|path| name == Path::new(path))
}

/// A backup whose history is verified. No other process replaces it while this value exists.
#[derive(Debug)]
pub struct Backup {
    dir: PathBuf,
    generation: NodeDir,
    summary: Summary,
    proven: Proven,
    /// The intact blobs.
    blobs: Vec<Listed>,
    /// The intact files of the generation.
    intact: Vec<PathBuf>,
    damage: Vec<String>,
    staging: Option<Staging>,
    _lock: Option<Lock>,
}

/// Replaces the facts in `summary` that follow from the backup's content.
pub(super) fn summarise(
    generation: &NodeDir,
    proven: &Proven,
    blobs: &[Listed],
    summary: Summary,
) -> Result<Summary, BackupError> {
    let lineage = generation.lineage()?;
    let origin = origin_of(&generation.handovers()?);
    let last = proven.header.as_ref().map(|header| &header.body);
    let end = last.map_or(origin, |header| origin.after(header));
    Ok(Summary {
        cluster: lineage.first().cluster_id().to_hex(),
        epoch: lineage.epoch().0,
        sequence: last.map_or(0, |header| header.sequence.0),
        block: end.sequence.0,
        time_us: end.time.0,
        checkpoint: proven.checkpoint.as_ref().map(|checkpoint| checkpoint.sequence.0),
        state_certified: proven.is_state_certified,
        blobs: blobs.len(),
        blob_bytes: blobs.iter().map(|blob| blob.1).sum(),
        without_client_keys: !generation.root().join(ReplicaFile::ClientFolder).exists(),
        ..summary
    })
}

/// Returns `None` if the index is lost, but a generation is left to restore.
fn read_index(dir: &Path) -> Result<Option<Index>, BackupError> {
    let lost = match Index::read(dir) {
        Ok(None) if is_backup(dir) => BackupError::damaged(
            &Index::path(dir),
            "is missing, perhaps because the first run was interrupted",
        ),
        Ok(None) => {
            let advice = "Pass a directory that holds a backup";
            BackupError::new(Cause::Refused, format!("{} has no backup.index. {advice}", dir.display()))
        }
        Err(error) if error.cause() == Cause::Damaged => error,
        read => return read,
    };
    if last_complete_generation(dir)? == 0 { Err(lost) } else { Ok(None) }
}

/// Returns the names of a generation's intact files, and adds the others to `damage`.
fn intact_files(
    index: &Index,
    generation: &Path,
    damage: &mut Vec<String>,
) -> Result<Vec<PathBuf>, BackupError> {
    let mut intact = Vec::new();
    // The backups of earlier releases have queues, which are never restored.
    for entry in index.files.iter().filter(|entry| !is_queue(&entry.name)) {
        let path = generation.join(&entry.name);
        match entry.problem(generation, UNPACED)? {
            None => intact.push(entry.name.clone()),
            Some(problem) if is_required(&entry.name) => {
                return Err(BackupError::damaged(&path, problem));
            }
            Some(problem) => damage.push(format!("{} {problem}", path.display())),
        }
    }
    Ok(intact)
}

impl Backup {
    /// Checks every file against its checksum, every blob against its ID, and the state and the
    /// blocks against the quorum's signatures. Waits for a run that is writing to `dir`.
    /// Only the history must be intact, and [`Backup::damage`] lists the other damaged files.
    ///
    /// # Errors
    /// Fails if `dir` has no backup, or if its history is damaged.
    pub fn salvage(dir: &Path) -> Result<Self, BackupError> {
        fs::read_dir(dir).map_err(cannot("read", dir))?;
        // Some network file systems have no locks, and a read-only disk may lack the lock file.
        let lock = is_backup(dir)
            .then(|| Lock::for_path(dir).ok())
            .flatten()
            .filter(|lock| lock.lock_shared().is_ok());
        let index = read_index(dir)?;
        let mut damage = Vec::new();
        let number =
            index.as_ref().map_or_else(|| last_complete_generation(dir), |index| Ok(index.generation))?;
        let generation = NodeDir::new(dir.join(generation_name(number)));
        let blob_dir = dir.join(DIRECTORY_NAME);
        let intact = if let Some(index) = &index {
            intact_files(index, generation.root(), &mut damage)?
        } else {
            let problem = "is damaged or missing, so only the history and the blobs can be checked";
            damage.push(format!("{} {problem}", Index::path(dir).display()));
            ReplicaFile::backed_up().chain([ReplicaFile::Outcomes]).map(|file| file.path().into()).collect()
        };
        let proven = Proven::verify(&generation, Unchanged::default(), UNPACED)?;
        let mut blobs = Vec::new();
        let has_list = intact.iter().any(|name| name == Path::new(blobs::LIST));
        for blob in if has_list { blobs::read_list(generation.root()) } else { blobs::find(&blob_dir) }? {
            match blobs::damaged_file(&blob_dir, blob, UNPACED)? {
                Some(path) if path.exists() => {
                    damage.push(format!("{} was modified or truncated", path.display()))
                }
                Some(path) => damage.push(format!("{} is missing", path.display())),
                None => blobs.push(blob),
            }
        }
        let mut summary =
            summarise(&generation, &proven, &blobs, index.map(|index| index.summary).unwrap_or_default())?;
        if summary.taken_us == 0 {
            summary.taken_us = summary.time_us;
        }
        Ok(Self {
            dir: dir.into(),
            generation,
            summary,
            proven,
            blobs,
            intact,
            damage,
            staging: None,
            _lock: lock,
        })
    }

    /// Describes each damaged file in one sentence.
    #[must_use]
    pub fn damage(&self) -> &[String] {
        &self.damage
    }

    /// Copies the intact settings and keys to `staging`, which becomes [`Backup::home`].
    ///
    /// # Errors
    /// Fails if a file cannot be copied.
    pub fn stage(&mut self, staging: Staging) -> Result<(), BackupError> {
        let from = self.generation.root();
        let to = staging.home();
        let is_copied = |name: &&PathBuf| ReplicaFile::restored().any(|part| name.starts_with(part));
        self.intact.iter().filter(is_copied).try_for_each(|name| copy_entry(from, to.root(), name))?;
        self.staging = Some(staging);
        Ok(())
    }

    /// Returns the directory with the replica's settings, keys and committees. Change it only after
    /// [`Backup::stage`].
    #[must_use]
    pub fn home(&self) -> NodeDir {
        self.staging.as_ref().map_or_else(|| self.generation.clone(), Staging::home)
    }

    /// Describes the backup.
    #[must_use]
    pub const fn summary(&self) -> &Summary {
        &self.summary
    }

    /// Returns the directory of the blobs, which has the layout of `data/blobs/`.
    #[must_use]
    pub fn blob_directory(&self) -> PathBuf {
        self.dir.join(DIRECTORY_NAME)
    }

    /// Returns the last block's COMMIT certificate. A block needs none if it is the stable
    /// checkpoint, or the final block of an epoch.
    #[must_use]
    pub const fn last_certificate(&self) -> Option<&Certificate> {
        self.proven.certificate.as_ref()
    }

    /// Returns the stable checkpoint from which the backup starts, if it starts from one.
    #[must_use]
    pub const fn checkpoint(&self) -> Option<&CheckpointCertificate> {
        self.proven.checkpoint.as_ref()
    }

    /// Copies the blobs into a replica directory that is not in use.
    ///
    /// # Errors
    /// Fails if a blob cannot be written.
    pub fn copy_blobs(&self, home: &NodeDir) -> Result<(), BackupError> {
        let from = self.blob_directory();
        let data = home.root().join(ReplicaFile::DataFolder);
        let to = home.root().join(ReplicaFile::Blobs);
        self.blobs.iter().try_for_each(|blob| {
            files::create_dir(&data).and_then(|()| files::create_dir(&to))?;
            blobs::copy(&from, &to, *blob, UNPACED).map(drop)
        })
    }

    /// Rebuilds the state after the last block in `scratch`, which must be empty or absent and
    /// which the caller deletes afterwards. The result has no voting state, so it signs nothing.
    /// Its blobs stay in [`Backup::blob_directory`].
    ///
    /// # Errors
    /// Fails if `scratch` is in use or cannot be written, or if the backup is another
    /// application's.
    pub fn unpack(
        &self,
        scratch: &Path,
        application: Box<dyn Application>,
    ) -> Result<StoppedReplica, BackupError> {
        files::create_dir(scratch)?;
        if fs::read_dir(scratch).map_err(cannot("read", scratch))?.next().is_some() {
            let message = format!("{} is not empty. Delete it, and try again", scratch.display());
            return Err(BackupError::new(Cause::Refused, message));
        }
        copy_settings(self.home().root(), scratch, UNPACED)?;
        self.import_state(scratch)?;
        if self.intact.iter().any(|name| name == Path::new(ReplicaFile::Outcomes.path())) {
            super::outcomes::unpack(self.generation.root(), scratch)?;
        }
        let mut replica = StoppedReplica::open_any(&NodeDir::new(scratch), application)?;
        let (mut blocks, _) = Blocks::open(self.generation.root())?;
        while let Some(block) = blocks.next_block()? {
            replica
                .execute(block)
                .map_err(|error| super::outcomes::explain(self.generation.root(), &replica, error))?;
        }
        replica.assume_proven();
        Ok(replica)
    }

    fn import_state(&self, scratch: &Path) -> Result<(), BackupError> {
        let directory = DataDir::open(scratch).map_err(NodeError::from)?;
        let mut backend = open_draft(&directory.state_path())?;
        let Some(state) = open_state(self.generation.root())? else { return Ok(()) };
        let cluster =
            (self.generation.lineage()?.first().genesis_id(), origin_of(&self.generation.handovers()?));
        let imported = import_checkpoint(state, &mut backend, cluster);
        imported.map_err(|error| cannot("write", &directory.state_path())(std::io::Error::other(error)))
    }
}
