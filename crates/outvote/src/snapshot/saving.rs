//! Writes a snapshot file atomically.

use super::consent::{Consent, idle_signer, signed_head};
use super::members::{Members, Signer};
use super::{Snapshot, SnapshotError, key_of, read_all};
use outvote_crypto::{KeyFile, KeyPair, KeyRole};
use outvote_ledger::write_snapshot;
use outvote_node::atomic_file::Draft;
use outvote_node::{NodeError, StoppedReplica};
use outvote_types::{ReplicaId, SnapshotHead};
use std::fs;
use std::io::{self, BufWriter, Seek as _};
use std::path::{Path, PathBuf};

/// A snapshot writer. Dropping it before the snapshot is complete deletes the partial file.
#[doc(hidden)]
#[derive(Debug)]
pub struct Saving {
    path: PathBuf,
    draft: Draft,
}

impl Saving {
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
                "{} does not exist; save the snapshot under the file name that you passed to `outvote snapshot request`",
                key.display()
            )));
        }
        Self::draft(path)
    }

    fn draft(path: &Path) -> Result<Self, SnapshotError> {
        let draft =
            Draft::begin(path, 0o600).map_err(|source| SnapshotError::Write { path: path.into(), source })?;
        Ok(Self { path: path.into(), draft })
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
        let members = Members::agreed(replicas)?;
        let key = KeyPair::generate().map_err(|error| NodeError::Randomness(error.to_string()))?;
        let mut corrupt = Vec::new();
        for signer in members.signers() {
            match self.write(&members.sign(signer, key.public_key())?, signer, &mut progress) {
                Ok(head) => {
                    self.keep(&key)?;
                    return Ok((Snapshot { path: self.path.clone(), head }, corrupt));
                }
                Err(error @ SnapshotError::Write { .. }) => return Err(error),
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
        let signer = idle_signer(replica)?;
        let (head, problems) = signed_head(&signer, key, consents)?;
        let head = self.write(&head, &signer, progress)?;
        self.draft.finish().and_then(|finished| finished.keep()).map_err(|error| self.write_error(error))?;
        Ok((Snapshot { path: self.path.clone(), head }, problems))
    }

    /// Deletes the partial file, even if another thread is still writing it.
    pub fn discard(&self) {
        self.draft.discard();
    }

    fn write(
        &self,
        head: &SnapshotHead,
        (_, state): &Signer,
        progress: impl FnMut(u64),
    ) -> Result<SnapshotHead, SnapshotError> {
        let mut file = self.draft.file();
        file.set_len(0).and_then(|()| file.rewind()).map_err(|error| self.write_error(error))?;
        let mut to = BufWriter::new(file);
        write_snapshot(&mut to, head, state, progress).map_err(|error| match error {
            outvote_ledger::SnapshotError::File(source) => self.write_error(source),
            error => SnapshotError::File { path: self.path.clone(), error },
        })?;
        // Read the file back to verify it, because the user may delete the replica directories
        // afterwards.
        read_all(self.draft.place(), &self.path)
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

pub(super) fn check_absent(path: &Path) -> Result<(), SnapshotError> {
    if path.exists() {
        let path = path.display();
        return Err(SnapshotError::Refused(format!(
            "{path} already exists; choose another name, or remove it"
        )));
    }
    Ok(())
}
