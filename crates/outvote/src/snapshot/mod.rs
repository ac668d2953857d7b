//! Saves a stopped cluster's state to a file from which another cluster can continue.
//! `docs/reference/snapshot.md` describes the format.

mod blobs;
mod consent;
mod error;
mod members;
mod saving;

#[doc(hidden)]
pub mod steps;

pub use error::SnapshotError;
use saving::SnapshotWriter;

use crate::cluster::salt;
use blobs::{Listed, Sources, find_missing, open_store};
use outvote_client::{CommitteeFile, MemberEntry};
use outvote_crypto::{KeyFile, KeyPair, KeyRole, Verifier, sign_body, snapshot_head_error};
use outvote_directory::SNAPSHOT_MARKER_TEXT;
use outvote_ledger::{Application, SnapshotReader};
use outvote_node::ReplicaFile;
use outvote_node::{
    NodeDir, NodeError, SeedError, StoppedReplica, atomic_file, before_seeding, seed_directories,
};
use outvote_session::handovers::{followed_by, with_handovers};
use outvote_types::{
    Committee, HandoverRecord, MigrationCertificate, Mode, Parameters, Sequence, SnapshotHead, WallTime,
};
use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};

/// A file with the state of a stopped cluster, signed by its replicas. Use it as a backup, or to
/// start a new cluster of any size in either [mode](Mode). It includes the history and the clients'
/// nonces, so no request is executed twice.
///
/// A secret key is saved next to it as `FILE.key`. Anyone who has both files can create a new
/// cluster that the old cluster's clients will trust. If the application has blobs, they are saved
/// in the directory `FILE.blobs`, which must be copied together with the file.
///
/// ```no_run
/// use outvote::{Snapshot, replica::start_single};
/// # use outvote::{Answer, Application, Context, StateReader, StateWriter};
/// # struct Notes;
/// # impl Application for Notes {
/// #     fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
/// #         Answer::done(Vec::new())
/// #     }
/// #     fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer { Answer::done(Vec::new()) }
/// #     fn logic(&self) -> outvote::application::Logic { outvote::logic!() }
/// # }
///
/// # async fn run() -> Result<(), Box<dyn std::error::Error>> {
/// // For a cluster with several members, pass the directories of a quorum.
/// Snapshot::save(["notes"], || Notes, "notes.snapshot")?;
/// // A snapshot can be verified at any time, on any machine.
/// let saved = Snapshot::open("notes.snapshot")?;
/// saved.verify()?;
/// // Restore into a new directory. Members of a larger cluster instead install the committee file
/// // from `successor` and call `restore`.
/// saved.restore_single("notes-2")?;
/// let notes = start_single("notes-2", Notes).await?;
/// # Ok(()) }
/// ```
#[derive(Debug)]
pub struct Snapshot {
    path: PathBuf,
    head: SnapshotHead,
    blobs: Vec<Listed>,
    skipped_blobs: usize,
}

impl Snapshot {
    /// Saves the state of stopped replicas: either a single replica or a
    /// quorum of a cluster's members. `make` creates the application and is called once per
    /// replica. The network is not used, and a failed call leaves no files behind.
    ///
    /// The saved replicas refuse to start again, because a new cluster would lack their later
    /// writes. To run them after all, delete the file `.outvote-saved` in each directory.
    ///
    /// # Errors
    /// Fails if a replica is still running, the replicas did not stop at the same block, none of
    /// them has a good copy of some blob, or the file already exists.
    pub fn save<A: Application>(
        homes: impl IntoIterator<Item = impl AsRef<Path>>,
        make: impl Fn() -> A,
        file: impl AsRef<Path>,
    ) -> Result<Self, SnapshotError> {
        let writer = SnapshotWriter::begin(file.as_ref())?;
        let open = |home: &Path| StoppedReplica::open(&NodeDir::new(home), Box::new(make()));
        let homes: Vec<PathBuf> = homes.into_iter().map(|home| home.as_ref().into()).collect();
        let replicas = homes.iter().map(|home| open(home)).collect::<Result<Vec<_>, _>>()?;
        // No replica may start before it has its marker.
        let _locks: Vec<_> = replicas.iter().map(StoppedReplica::directory_lock).collect();
        let (snapshot, _) = writer.run(replicas, |_| ())?;
        for path in homes.iter().map(|home| home.join(ReplicaFile::SavedInSnapshot)) {
            atomic_file::replace(&path, SNAPSHOT_MARKER_TEXT, 0o644)
                .map_err(|source| NodeError::Write { path, source })?;
        }
        Ok(snapshot)
    }

    /// Reads a snapshot's head and verifies the old committee's signatures on it.
    ///
    /// # Errors
    /// Fails if the file cannot be read or is not a valid snapshot.
    pub fn open(file: impl AsRef<Path>) -> Result<Self, SnapshotError> {
        let path = file.as_ref();
        let reader = read(path, path)?;
        Ok(Self {
            path: path.into(),
            head: reader.head().clone(),
            blobs: reader.blobs().to_vec(),
            skipped_blobs: 0,
        })
    }

    /// Reads the whole file and verifies every key-value pair against the signed state root, and
    /// every blob against its ID.
    ///
    /// # Errors
    /// Fails if a pair or a blob was modified or is missing.
    pub fn verify(&self) -> Result<(), SnapshotError> {
        self.verify_with_progress(|_| ())
    }

    /// Like `verify`, but periodically calls `progress` with the number of blob bytes verified.
    ///
    /// # Errors
    /// See [`Snapshot::verify`].
    #[doc(hidden)]
    pub fn verify_with_progress(&self, mut progress: impl FnMut(u64)) -> Result<(), SnapshotError> {
        let reader = read_all(&self.path, &self.path)?;
        let mut verified = 0;
        let sources = Sources::new([self.blob_directory()]);
        let missing = find_missing(reader.blobs(), |blob| {
            sources.verify(blob, |bytes| {
                verified += bytes;
                progress(verified);
            })
        })?;
        sources.require_all(&missing, reader.blobs().len())
    }

    /// Returns the path of the directory with the snapshot's blobs. A snapshot without blobs does
    /// not need that directory.
    #[must_use]
    pub fn blob_directory(&self) -> PathBuf {
        blobs::directory_of(&self.path)
    }

    /// Returns the number of blobs that were saved with the snapshot.
    #[must_use]
    pub const fn blob_count(&self) -> usize {
        self.blobs.len()
    }

    /// Returns the total size of those blobs in bytes.
    #[must_use]
    pub fn blob_bytes(&self) -> u64 {
        self.blobs.iter().map(|(_, size)| size).sum()
    }

    /// Returns the number of missing blobs that were left out when this value was saved.
    #[doc(hidden)]
    #[must_use]
    pub const fn skipped_blobs(&self) -> usize {
        self.skipped_blobs
    }

    /// Returns the [name](Application::application_name) of the application that the state belongs
    /// to, or an empty string if it has no name.
    #[must_use]
    pub fn application(&self) -> String {
        String::from_utf8_lossy(&self.head.application).into_owned()
    }

    /// Returns the committee of the stopped cluster.
    #[must_use]
    pub const fn committee(&self) -> &Committee {
        &self.head.record.committee
    }

    /// Returns the last block's sequence number, as the application sees it, and its timestamp.
    #[must_use]
    pub const fn last_block(&self) -> (Sequence, WallTime) {
        (self.head.record.origin.sequence, self.head.record.origin.time)
    }

    /// Returns the path of the key file that authorises a successor cluster. Without that key,
    /// users of the old cluster are asked whether they trust the new one.
    #[must_use]
    pub fn key_file(&self) -> PathBuf {
        key_of(&self.path)
    }

    /// Returns the text of `committee.toml` for a new cluster of `members` that continues from this
    /// snapshot. Each member installs the file unchanged and then calls [`Snapshot::restore`] on
    /// its replica directory.
    ///
    /// # Errors
    /// Fails if the members do not form a valid committee, or if the key file belongs to another
    /// snapshot.
    pub fn successor(
        &self,
        mode: Mode,
        members: Vec<MemberEntry>,
        demo: bool,
        parameters: Parameters,
    ) -> Result<String, SnapshotError> {
        let record = HandoverRecord { salt: salt()?, ..self.head.record.clone() };
        let committee = CommitteeFile::create_in(mode, members, record.digest().0, demo, parameters)
            .map_err(|error| SnapshotError::Refused(error.to_string()))?;
        let domain = record.committee.domain();
        let naming = MigrationCertificate::naming(&committee.committee);
        let signature = self.key()?.map(|key| sign_body(&key, &domain, naming).signature);
        let handovers = followed_by(MigrationCertificate { record, signature }, &self.head.earlier);
        Ok(with_handovers(&committee.to_toml(), &handovers))
    }

    /// Writes the snapshot's state and blobs into a replica directory. The directory must be new,
    /// or must have lost the state from which its cluster started.
    ///
    /// # Errors
    /// Fails if the directory's cluster did not start from this snapshot, if the directory already
    /// has a state, or if a blob is missing or damaged.
    pub fn restore(&self, home: &NodeDir) -> Result<(), SnapshotError> {
        self.restore_with_progress(home, |_| ())
    }

    /// Like `restore`, but periodically calls `progress` with the number of bytes restored.
    ///
    /// # Errors
    /// See [`Snapshot::restore`].
    #[doc(hidden)]
    pub fn restore_with_progress(
        &self,
        home: &NodeDir,
        progress: impl FnMut(u64),
    ) -> Result<(), SnapshotError> {
        self.restore_or_skip(home, false, progress).map(drop)
    }

    /// Like `restore_with_progress`, but can leave out the blobs that are missing or damaged.
    /// Returns their number.
    ///
    /// # Errors
    /// See [`Snapshot::restore`].
    #[doc(hidden)]
    pub fn restore_or_skip(
        &self,
        home: &NodeDir,
        skips_missing_blobs: bool,
        progress: impl FnMut(u64),
    ) -> Result<usize, SnapshotError> {
        let committee = home.load_committee()?.committee;
        let handovers = home.handovers()?;
        let shown = home.root().display();
        if !self.is_origin_of(&handovers) {
            return Err(SnapshotError::Refused(format!(
                "the cluster in {shown} was not created from {}; pass the snapshot that it was created from",
                self.path.display()
            )));
        }
        self.fill_or_skip(std::slice::from_ref(home), &committee, &handovers, skips_missing_blobs, progress)
    }

    /// Writes the state into replica directories of a successor committee that have no state yet,
    /// and marks them as belonging to the snapshot's application.
    ///
    /// # Errors
    /// Fails if the snapshot is incomplete or corrupt, or if a directory cannot be written.
    #[doc(hidden)]
    pub fn fill(
        &self,
        homes: &[NodeDir],
        committee: &Committee,
        handovers: &[MigrationCertificate],
        progress: impl FnMut(u64),
    ) -> Result<(), SnapshotError> {
        self.fill_or_skip(homes, committee, handovers, false, progress).map(drop)
    }

    /// Returns the number of blobs that were left out, summed over all directories.
    fn fill_or_skip(
        &self,
        homes: &[NodeDir],
        committee: &Committee,
        handovers: &[MigrationCertificate],
        skips_missing_blobs: bool,
        mut progress: impl FnMut(u64),
    ) -> Result<usize, SnapshotError> {
        let snapshot = read(&self.path, &self.path)?;
        let is_next = |latest: &&MigrationCertificate| {
            latest.record == HandoverRecord { salt: latest.record.salt, ..snapshot.head().record.clone() }
        };
        let Some(latest) = handovers.first().filter(is_next) else {
            let path = self.path.display();
            return Err(SnapshotError::Refused(format!(
                "{path} is not the snapshot that this cluster was created from; pass that snapshot instead"
            )));
        };
        let seed_error = |error| match error {
            SeedError::Snapshot(error) => SnapshotError::File { path: self.path.clone(), error },
            SeedError::Home(error) => error.into(),
            taken @ SeedError::Taken { .. } => SnapshotError::Refused(taken.to_string()),
        };
        // The blobs come first, because a restore can be repeated only until the state is in place.
        let sources = Sources::new([self.blob_directory()]);
        let blobs = snapshot.blobs();
        let mut copied = 0;
        let mut skipped = 0;
        let mut on_chunk = |bytes| {
            copied += bytes;
            progress(copied);
        };
        for home in homes.iter().filter(|_| !blobs.is_empty()) {
            let copy = |data: &Path| {
                let mut store = open_store(&data.join(ReplicaFile::Blobs.name()))?;
                find_missing(blobs, |blob| sources.copy(blob, &mut store, &mut on_chunk))
            };
            let missing = before_seeding(home, copy).map_err(seed_error)??;
            if !skips_missing_blobs {
                sources.require_all(&missing, blobs.len())?;
            }
            skipped += missing.len();
        }
        seed_directories(homes, committee, snapshot, latest.record.origin, |bytes| progress(copied + bytes))
            .map_err(seed_error)?;
        Ok(skipped)
    }

    /// Returns true if a cluster with these handovers started directly from this snapshot.
    #[doc(hidden)]
    #[must_use]
    pub fn is_origin_of(&self, handovers: &[MigrationCertificate]) -> bool {
        handovers.first().is_some_and(|latest| latest.record.successor_key == self.head.record.successor_key)
    }

    /// Returns the snapshot's head, which precedes the key-value pairs in the file.
    #[doc(hidden)]
    #[must_use]
    pub const fn head(&self) -> &SnapshotHead {
        &self.head
    }

    fn key(&self) -> Result<Option<KeyPair>, SnapshotError> {
        let path = self.key_file();
        if !path.exists() {
            return Ok(None);
        }
        let key = KeyFile::load(&path, KeyRole::Client)?;
        if key.public_key() != self.head.record.successor_key {
            let path = path.display();
            return Err(SnapshotError::Refused(format!(
                "{path} belongs to another snapshot; replace it with the key file that was saved with this snapshot, or move it away"
            )));
        }
        Ok(Some(key))
    }
}

/// Returns the path of a snapshot's successor key, `FILE.key`.
fn key_of(snapshot: &Path) -> PathBuf {
    let mut path = snapshot.as_os_str().to_os_string();
    path.push(".key");
    path.into()
}

/// Opens the snapshot file at `place` and verifies its committee's signatures. `path` is the name
/// to show in error messages.
fn read(location: &Path, path: &Path) -> Result<SnapshotReader<BufReader<File>>, SnapshotError> {
    let invalid = |error| SnapshotError::File { path: path.into(), error };
    let file = File::open(location).map_err(|error| {
        SnapshotError::Refused(format!("cannot read {}: {error}; check the path", path.display()))
    })?;
    let reader = SnapshotReader::open(BufReader::new(file)).map_err(invalid)?;
    match snapshot_head_error(&Verifier::default(), reader.head()) {
        Some(what) => Err(invalid(outvote_ledger::SnapshotError::Damaged { what: what.into() })),
        None => Ok(reader),
    }
}

/// Like `read`, but also verifies all key-value pairs.
fn read_all(location: &Path, path: &Path) -> Result<SnapshotReader<BufReader<File>>, SnapshotError> {
    let mut snapshot = read(location, path)?;
    let invalid = |error| SnapshotError::File { path: path.into(), error };
    while snapshot.next_pairs().map_err(invalid)?.is_some() {}
    Ok(snapshot)
}
