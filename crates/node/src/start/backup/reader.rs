//! Verifies a backup offline, and unpacks it.

use super::blobs::{self, Listed};
use super::error::{BackupError, Cause, cannot};
use super::history::{Blocks, Proven, open_state};
use super::index::{Index, Summary, generation_name, is_backup};
use super::writer::copy_settings;
use super::{UNPACED, files};
use crate::process::NodeError;
use crate::start::home::NodeDir;
use crate::start::seeding::open_draft;
use crate::start::stopped::StoppedReplica;
use outvote_blobs::DIRECTORY_NAME;
use outvote_ledger::{Application, import_checkpoint};
use outvote_storage::DataDir;
use outvote_types::handover::origin_of;
use outvote_types::{Certificate, CheckpointCertificate, SignedHeader};
use std::fs::{self, File};
use std::path::{Path, PathBuf};

/// A verified backup. No other process replaces it while this value exists.
#[derive(Debug)]
pub struct Backup {
    dir: PathBuf,
    generation: NodeDir,
    summary: Summary,
    proven: Proven,
    blobs: Vec<Listed>,
    lock: File,
}

impl Drop for Backup {
    fn drop(&mut self) {
        // Closing would not release the lock while a child process is between fork and exec.
        let _ = self.lock.unlock();
    }
}

/// Replaces the facts in `summary` that follow from the backup's content.
pub(super) fn summarise(
    generation: &NodeDir,
    proven: &Proven,
    blobs: &[Listed],
    summary: Summary,
) -> Result<Summary, BackupError> {
    let (lineage, origin) = (generation.lineage()?, origin_of(&generation.handovers()?));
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
        ..summary
    })
}

impl Backup {
    /// Checks every file against its checksum, every blob against its ID, and the state and the
    /// blocks against the quorum's signatures. Waits for a run that is writing to `dir`.
    ///
    /// # Errors
    /// Fails if `dir` has no backup, and names the first file that is changed or missing.
    pub fn open(dir: &Path) -> Result<Self, BackupError> {
        let lock = File::open(dir).map_err(cannot("read", dir))?;
        // Some network file systems cannot lock a directory.
        let _ = lock.lock_shared();
        let Some(index) = Index::read(dir)? else {
            return Err(if is_backup(dir) {
                BackupError::damaged(
                    &Index::path(dir),
                    "is missing, perhaps because the first run was interrupted",
                )
            } else {
                let message = format!(
                    "{} has no backup.index. Pass a directory that `outvote backup` wrote",
                    dir.display()
                );
                BackupError::new(Cause::Refused, message)
            });
        };
        let generation = NodeDir::new(dir.join(generation_name(index.generation)));
        index.files.iter().try_for_each(|entry| entry.verify(generation.root()))?;
        let (proven, blobs) = (Proven::verify(&generation, UNPACED)?, blobs::read_list(generation.root())?);
        blobs.iter().try_for_each(|blob| blobs::verify(&dir.join(DIRECTORY_NAME), *blob))?;
        let summary = summarise(&generation, &proven, &blobs, index.summary)?;
        Ok(Self { dir: dir.into(), generation, summary, proven, blobs, lock })
    }

    /// Returns the directory with the replica's settings, keys and committees. Do not change it.
    #[must_use]
    pub fn home(&self) -> NodeDir {
        self.generation.clone()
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

    /// Returns the last block's header, or `None` if the cluster had no block.
    #[must_use]
    pub const fn last_header(&self) -> Option<&SignedHeader> {
        self.proven.header.as_ref()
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
        let (from, data) = (self.blob_directory(), home.root().join("data"));
        let to = data.join(DIRECTORY_NAME);
        self.blobs.iter().try_for_each(|blob| {
            files::create_dir(&data).and_then(|()| files::create_dir(&to))?;
            blobs::copy(&from, &to, *blob, UNPACED).map(drop)
        })
    }

    /// Rebuilds the state after the last block in `scratch`, which must be empty or absent and
    /// which the caller deletes afterwards. The result has no voting state, so it signs nothing.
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
        copy_settings(self.generation.root(), scratch, UNPACED)?;
        let link = scratch.join("data").join(DIRECTORY_NAME);
        let linked = std::path::absolute(self.blob_directory())
            .and_then(|blobs| std::os::unix::fs::symlink(blobs, &link));
        linked.map_err(cannot("create", &link))?;
        self.import_state(scratch)?;
        let mut replica = StoppedReplica::open_any(&NodeDir::new(scratch), application)?;
        let (mut blocks, _) = Blocks::open(self.generation.root())?;
        while let Some(block) = blocks.next_block()? {
            replica.execute(block)?;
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
