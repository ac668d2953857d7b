//! Writes a snapshot file atomically.

use super::blobs::{Listed, NewDirectory, Sources, find_missing};
use super::consent::{Consent, idle_signer, signed_head};
use super::members::{Members, Signer};
use super::{Snapshot, SnapshotError, key_of, read_all};
use outvote_crypto::{KeyFile, KeyPair, KeyRole};
use outvote_ledger::snapshot_file::{Attachments, write_snapshot_with};
use outvote_node::ReplicaFile;
use outvote_node::atomic_file::Draft;
use outvote_node::{NodeError, StoppedReplica};
use outvote_types::{ReplicaId, SnapshotHead};
use std::fs;
use std::io::{self, BufWriter, Seek as _};
use std::path::{Path, PathBuf};

/// A snapshot writer. Dropping it before the snapshot is complete deletes the partial files.
#[derive(Debug)]
pub struct SnapshotWriter {
    path: PathBuf,
    draft: Draft,
    blobs: NewDirectory,
    skips_missing_blobs: bool,
}

impl SnapshotWriter {
    /// Starts saving a snapshot to a new file.
    ///
    /// # Errors
    /// Fails if the file or its key file already exists, or if the directory is not writable.
    pub fn begin(path: &Path) -> Result<Self, SnapshotError> {
        check_absent(path)?;
        check_absent(&key_of(path))?;
        Self::draft(path)
    }

    /// Like `begin`, for a snapshot whose key was already [requested](Consent::request).
    ///
    /// # Errors
    /// Fails if the file already exists, its key file is missing, or the directory is not writable.
    pub fn begin_requested(path: &Path) -> Result<Self, SnapshotError> {
        check_absent(path)?;
        let key = key_of(path);
        if !key.exists() {
            return Err(SnapshotError::Refused(format!(
                "{} does not exist; save the snapshot under the file name for which you requested the signatures",
                key.display()
            )));
        }
        Self::draft(path)
    }

    fn draft(path: &Path) -> Result<Self, SnapshotError> {
        let draft =
            Draft::begin(path, 0o600).map_err(|source| SnapshotError::Write { path: path.into(), source })?;
        Ok(Self { path: path.into(), draft, blobs: NewDirectory::of(path), skips_missing_blobs: false })
    }

    /// Leaves out the blobs that none of the replicas has, instead of failing.
    pub const fn skip_missing_blobs(&mut self) {
        self.skips_missing_blobs = true;
    }

    /// Saves the latest state on which these replicas agree, and periodically calls `progress` with
    /// the number of bytes written. Also returns the replicas whose stored state turned out to
    /// differ from the signed state, because of disk corruption or tampering.
    ///
    /// # Errors
    /// Fails if the replicas did not stop at the same block, too few of them sign, or the file
    /// cannot be written.
    pub fn run(
        &self,
        replicas: Vec<StoppedReplica>,
        mut progress: impl FnMut(u64),
    ) -> Result<(Snapshot, Vec<(ReplicaId, SnapshotError)>), SnapshotError> {
        let sources = blob_sources(&replicas);
        let members = Members::agreed(replicas)?;
        let key = KeyPair::generate().map_err(|error| NodeError::Randomness(error.to_string()))?;
        let mut corrupt = Vec::new();
        for signer in members.signers() {
            match self.write(&members.sign(signer, key.public_key())?, signer, &sources, &mut progress) {
                Ok(snapshot) => {
                    self.keep(&key)?;
                    return Ok((snapshot, corrupt));
                }
                Err(error @ (SnapshotError::Write { .. } | SnapshotError::BlobIo(_))) => return Err(error),
                Err(error) => corrupt.push((signer.0.id(), error)),
            }
        }
        let last = corrupt.pop().map(|(_, error)| error);
        Err(last.unwrap_or_else(|| SnapshotError::NotLevel("no replica can sign the snapshot".into())))
    }

    /// Saves this replica's state with the signatures that other members made on their own
    /// machines. Also returns an explanation for each invalid consent.
    ///
    /// # Errors
    /// Fails if too few consents are valid or the file cannot be written.
    pub fn run_with(
        &self,
        replica: StoppedReplica,
        consents: &[Consent],
        progress: impl FnMut(u64),
    ) -> Result<(Snapshot, Vec<String>), SnapshotError> {
        let key = KeyFile::load(&key_of(&self.path), KeyRole::Client)?.public_key();
        let sources = blob_sources(std::slice::from_ref(&replica));
        let signer = idle_signer(replica)?;
        let (head, problems) = signed_head(&signer, key, consents)?;
        let snapshot = self.write(&head, &signer, &sources, progress)?;
        self.draft.finish().and_then(|finished| finished.keep()).map_err(|error| self.write_error(error))?;
        Ok((snapshot, problems))
    }

    /// Deletes the partial files, even if another thread is still writing them.
    pub fn discard(&self) {
        self.draft.discard();
        // The snapshot file now either is complete, and needs its blobs, or will never appear.
        if !self.path.exists() {
            self.blobs.discard();
        }
    }

    fn write(
        &self,
        head: &SnapshotHead,
        (replica, state): &Signer,
        sources: &Sources,
        mut progress: impl FnMut(u64),
    ) -> Result<Snapshot, SnapshotError> {
        let mut blobs = posted_blobs(replica)?;
        let mut copied = 0;
        let missing = find_missing(&blobs, |blob| {
            self.blobs.add(blob, sources, |bytes| {
                copied += bytes;
                progress(copied);
            })
        })?;
        if !self.skips_missing_blobs {
            sources.require_all(&missing, blobs.len())?;
        }
        blobs.retain(|(id, _)| missing.binary_search(id).is_err());

        let types = recorded_types(replica)?;
        let attachments = Attachments { blobs: &blobs, types: &types };
        let mut file = self.draft.file();
        file.set_len(0).and_then(|()| file.rewind()).map_err(|error| self.write_error(error))?;
        let mut to = BufWriter::new(file);
        let written =
            write_snapshot_with(&mut to, head, attachments, state, |bytes| progress(copied + bytes));
        written.map_err(|error| match error {
            outvote_ledger::SnapshotError::File(source) => self.write_error(source),
            error => SnapshotError::File { path: self.path.clone(), error },
        })?;
        // Read the file back to verify it, because the user may delete the replica directories
        // afterwards.
        let head = read_all(self.draft.place(), &self.path)?.head().clone();
        Ok(Snapshot { path: self.path.clone(), head, blobs, skipped_blobs: missing.len() })
    }

    fn keep(&self, key: &KeyPair) -> Result<(), SnapshotError> {
        let key_file = key_of(&self.path);
        // If the save is cancelled concurrently, either both files remain or neither does.
        let finished = self.draft.finish().map_err(|error| self.write_error(error))?;
        KeyFile::save(&key_file, KeyRole::Client, key)?;
        finished.keep().map_err(|error| {
            let _ = fs::remove_file(&key_file);
            self.write_error(error)
        })
    }

    fn write_error(&self, source: io::Error) -> SnapshotError {
        SnapshotError::Write { path: self.path.clone(), source }
    }
}

impl Drop for SnapshotWriter {
    fn drop(&mut self) {
        self.discard();
    }
}

/// Returns the replica's record of the application's types, which is empty if it has none.
fn recorded_types(replica: &StoppedReplica) -> Result<Vec<u8>, NodeError> {
    let path = replica.home().join(ReplicaFile::Types);
    match fs::read(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        types => types.map_err(|source| NodeError::Read { path, source }),
    }
}

/// Returns the blob directories of all replicas. Even a lagging replica may have a good copy.
fn blob_sources(replicas: &[StoppedReplica]) -> Sources {
    Sources::new(replicas.iter().map(|replica| replica.home().join(ReplicaFile::Blobs)))
}

fn posted_blobs(replica: &StoppedReplica) -> Result<Vec<Listed>, SnapshotError> {
    replica.posted_blobs()?.ok_or_else(|| {
        let message = "the application's `blobs` method panicked, was rejected or listed blobs out of \
                       order; fix that method and save the snapshot again";
        SnapshotError::Refused(message.into())
    })
}

pub(super) fn check_absent(path: &Path) -> Result<(), SnapshotError> {
    if path.exists() {
        let path = path.display();
        return Err(SnapshotError::Refused(format!(
            "{path} already exists; choose another name, or remove it"
        )));
    }
    Ok(())
}
