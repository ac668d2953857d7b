//! The state of a stopped cluster in a file, for another cluster to go on from. `docs/members.md`
//! has the format.

mod consent;
mod error;
mod members;
mod saving;

pub use consent::Consent;
pub use error::SnapshotError;
pub use saving::Saving;

use crate::cluster::salt;
use outvote_client::{CommitteeFile, MemberEntry};
use outvote_crypto::{KeyFile, KeyPair, KeyRole, Verifier, fault_of_head, sign_body};
use outvote_ledger::{Application, SnapshotReader};
use outvote_node::{FoundingError, Home, StoppedReplica, found_homes};
use outvote_session::handovers::{followed_by, with_handovers};
use outvote_types::{
    Committee, Handover, HandoverRecord, Mode, Parameters, Sequence, SnapshotHead, WallTime,
};
use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};

/// A stopped cluster's state in a file, which its replicas signed: a copy to keep, or the beginning
/// of another cluster, of more members or fewer, in either [mode](Mode). History and clients'
/// counters go along, so no request runs twice.
///
/// Beside the file lies `FILE.key`. Whoever has both can have those follow a new cluster who
/// trusted the old one.
///
/// ```no_run
/// use outvote::{Embedded, Snapshot};
/// # use outvote::{Answer, Application, Context, StateReader, StateWriter};
/// # struct Notes;
/// # impl Application for Notes {
/// #     fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
/// #         Answer::done(Vec::new())
/// #     }
/// #     fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer { Answer::done(Vec::new()) }
/// # }
///
/// # async fn run() -> Result<(), Box<dyn std::error::Error>> {
/// // Where there are several members, the homes of a quorum.
/// Snapshot::save(["notes"], || Notes, "notes.snapshot")?;
/// // At any time, on any machine.
/// let saved = Snapshot::open("notes.snapshot")?;
/// saved.verify()?;
/// // In a new folder. Members of a larger cluster take the committee file that `successor` gives,
/// // and call `restore`.
/// Embedded::create_from("notes-2", &saved)?;
/// let notes = Embedded::open("notes-2", Notes).await?;
/// # Ok(()) }
/// ```
#[derive(Debug)]
pub struct Snapshot {
    path: PathBuf,
    head: SnapshotHead,
}

impl Snapshot {
    /// Saves the state of replicas that are stopped: of an [`Embedded`](crate::Embedded) one, or of
    /// a quorum of members. `make` is called once for each, and nothing is sent. Nothing is left of
    /// what fails.
    ///
    /// # Errors
    /// When one of them runs, they have not come equally far, or there is such a file already.
    pub fn save<A: Application>(
        homes: impl IntoIterator<Item = impl AsRef<Path>>,
        make: impl Fn() -> A,
        file: impl AsRef<Path>,
    ) -> Result<Self, SnapshotError> {
        let saving = Saving::begin(file.as_ref())?;
        let open = |home: &Path| StoppedReplica::open(&Home::new(home), Box::new(make()));
        let replicas = homes.into_iter().map(|home| open(home.as_ref())).collect::<Result<Vec<_>, _>>()?;
        Ok(saving.run(replicas, |_| ())?.0)
    }

    /// Reads what a snapshot begins with, and checks all that the old members signed of it.
    ///
    /// # Errors
    /// When the file cannot be read, or is no sound snapshot.
    pub fn open(file: impl AsRef<Path>) -> Result<Self, SnapshotError> {
        let path = file.as_ref();
        Ok(Self { path: path.into(), head: read(path, path)?.head().clone() })
    }

    /// Reads it to its end: whether each pair of the state is what was signed.
    ///
    /// # Errors
    /// When one is not, or is missing.
    pub fn verify(&self) -> Result<(), SnapshotError> {
        read_all(&self.path, &self.path).map(drop)
    }

    /// The [name](Application::application_name) of the application whose state it is; empty if it
    /// has none.
    #[must_use]
    pub fn application(&self) -> String {
        String::from_utf8_lossy(&self.head.application).into_owned()
    }

    /// The committee that stopped.
    #[must_use]
    pub const fn committee(&self) -> &Committee {
        &self.head.record.committee
    }

    /// The number of the last block, as the application knows it, and its agreed time.
    #[must_use]
    pub const fn last_block(&self) -> (Sequence, WallTime) {
        (self.head.record.origin.sequence, self.head.record.origin.time)
    }

    /// The file with the key that names the successor. Without it people who trusted the old
    /// cluster are asked whether they trust the new one.
    #[must_use]
    pub fn key_file(&self) -> PathBuf {
        key_of(&self.path)
    }

    /// The text of `committee.toml` for a new cluster of these members that goes on from here. Each
    /// of them installs it as it is, and then has [`Snapshot::restore`] fill its home.
    ///
    /// # Errors
    /// When these members cannot be a committee, or the key belongs to another snapshot.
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
        let naming = Handover::naming(&committee.committee);
        let signature = self.key()?.map(|key| sign_body(&key, &domain, naming).signature);
        let handovers = followed_by(Handover { record, signature }, &self.head.earlier);
        Ok(with_handovers(&committee.to_toml(), &handovers))
    }

    /// Puts the state into a member's home: a new one, or one that has lost the state with which
    /// its cluster began.
    ///
    /// # Errors
    /// When its cluster did not begin with this snapshot, or it has a state.
    pub fn restore(&self, home: &Home) -> Result<(), SnapshotError> {
        self.restore_telling(home, |_| ())
    }

    /// The same, and tells now and then how many bytes are there.
    ///
    /// # Errors
    /// See [`Snapshot::restore`].
    #[doc(hidden)]
    pub fn restore_telling(&self, home: &Home, progress: impl FnMut(u64)) -> Result<(), SnapshotError> {
        let (committee, handovers) = (home.load_committee()?.committee, home.handovers()?);
        let shown = home.root().display();
        if !self.led_to(&handovers) {
            return Err(SnapshotError::Refused(format!(
                "the cluster of {shown} did not begin with {}: name the snapshot that it was made from",
                self.path.display()
            )));
        }
        self.fill(std::slice::from_ref(home), &committee, &handovers, progress)
    }

    /// Puts the state into homes of a committee that goes on from here and have none, and gives
    /// them to its application.
    ///
    /// # Errors
    /// When the snapshot is not whole, or a home cannot be written.
    #[doc(hidden)]
    pub fn fill(
        &self,
        homes: &[Home],
        committee: &Committee,
        handovers: &[Handover],
        progress: impl FnMut(u64),
    ) -> Result<(), SnapshotError> {
        let snapshot = read(&self.path, &self.path)?;
        let is_next = |latest: &&Handover| {
            latest.record == HandoverRecord { salt: latest.record.salt, ..snapshot.head().record.clone() }
        };
        let Some(latest) = handovers.first().filter(is_next) else {
            let path = self.path.display();
            return Err(SnapshotError::Refused(format!(
                "{path} is not the snapshot that this cluster goes on from"
            )));
        };
        found_homes(homes, committee, snapshot, latest.record.origin, progress).map_err(|error| match error {
            FoundingError::Snapshot(error) => SnapshotError::File { path: self.path.clone(), error },
            FoundingError::Home(error) => error.into(),
            taken @ FoundingError::Taken { .. } => SnapshotError::Refused(taken.to_string()),
        })
    }

    /// Whether a cluster with these handovers went on from this very snapshot.
    #[doc(hidden)]
    #[must_use]
    pub fn led_to(&self, handovers: &[Handover]) -> bool {
        handovers.first().is_some_and(|latest| latest.record.successor_key == self.head.record.successor_key)
    }

    /// All that it begins with.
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
                "{path} belongs to another snapshot: put the one there that was saved with this snapshot, or take it away"
            )));
        }
        Ok(Some(key))
    }
}

/// Where the key lies that names who goes on from a snapshot.
fn key_of(snapshot: &Path) -> PathBuf {
    let mut path = snapshot.as_os_str().to_os_string();
    path.push(".key");
    path.into()
}

/// Opens a snapshot that lies at `place`, and checks all that its committee signed; `path` is for
/// people.
fn read(place: &Path, path: &Path) -> Result<SnapshotReader<BufReader<File>>, SnapshotError> {
    let unsound = |error| SnapshotError::File { path: path.into(), error };
    let file = File::open(place).map_err(|error| {
        SnapshotError::Refused(format!("cannot read {}: {error}: check the path", path.display()))
    })?;
    let reader = SnapshotReader::open(BufReader::new(file)).map_err(unsound)?;
    match fault_of_head(&Verifier::default(), reader.head()) {
        Some(what) => Err(unsound(outvote_ledger::SnapshotError::Damaged { what: what.into() })),
        None => Ok(reader),
    }
}

/// The same to its end.
fn read_all(place: &Path, path: &Path) -> Result<SnapshotHead, SnapshotError> {
    let mut snapshot = read(place, path)?;
    let unsound = |error| SnapshotError::File { path: path.into(), error };
    while snapshot.next_pairs().map_err(unsound)?.is_some() {}
    Ok(snapshot.head().clone())
}
