//! The calls for a bad day: backing up, restoring and rebuilding.

use super::preparation::{blocking, has_joined};
use super::{Peer, PeerError};
use crate::setup::steps::back_up_with;
use crate::setup::{Refusal, Restore, SetupError, succeed_alone};
use outvote_directory::ReplicaFile;
use outvote_ledger::Application;
use outvote_node::backup::Options;
use outvote_node::joining::Confirmation;
use outvote_node::{NodeDir, NodeError, RebuildError, atomic_file, rebuild_state};
use outvote_sdk::StateMachine;
use std::fs;
use std::io::ErrorKind;
use std::path::PathBuf;

impl<M: StateMachine> Peer<M> {
    /// Saves this voter's state and its replica's keys in the directory `to`, which must be new,
    /// empty or an earlier backup. The backup is not encrypted. It has neither the user's key nor
    /// your database, which the events can fill again.
    ///
    /// # Errors
    /// Fails if `to` is unsuitable, or if this peer has no vote and therefore nothing to save.
    pub async fn back_up(&self, to: impl Into<PathBuf>) -> Result<(), PeerError> {
        self.replica()?.place().ok_or(PeerError::NotAVoter(self.key()))?;
        let dir = self.inner.dir.clone();
        let to = to.into();
        blocking(move || back_up_with(&dir, &to, Options::default(), || Err(PeerError::Stopped)).map(drop))
            .await
    }

    /// Brings back a voter that has lost its disk, from a backup, or that has lost only the folder
    /// `data`, without one. Call it while the peer is stopped, and [`open`](Self::open) it
    /// afterwards. The other voters then give it its vote back by themselves.
    ///
    /// After a lost disk without a backup, `open` an empty directory and [`join`](Self::join)
    /// again. The peer can read and write at once, and a voter can [`propose`](Self::propose) its
    /// new card.
    ///
    /// # Errors
    /// Fails if the directory still has its data or belongs to another replica, if the backup is
    /// damaged, or if the group has no other voter, which needs
    /// [`restore_alone`](Self::restore_alone).
    pub async fn restore(
        directory: impl Into<PathBuf>,
        machine: M,
        backup: Option<PathBuf>,
    ) -> Result<(), PeerError> {
        let dir = NodeDir::new(directory);
        blocking(move || {
            let is_unjoined = backup.is_some() && dir.link_key().exists() && !has_joined(&dir);
            let restore = backup.into_iter().fold(Restore::new(&dir), Restore::backup);
            let run = || Ok(restore.run(machine.into_application()).map(drop)?);
            if is_unjoined { replace_unjoined(&dir, run) } else { run() }
        })
        .await
    }

    /// Brings back a group's only voter from her backup, into a new or empty directory. Call
    /// [`open`](Self::open) or [`open_alone`](Self::open_alone) afterwards.
    ///
    /// The writes since the backup are lost, so the group continues under a new ID, and the events
    /// replace all rows. Other members must [`join`](Self::join) it again, in new directories. Do
    /// not call this if the group has got further voters since the backup, because it would then
    /// split.
    ///
    /// # Errors
    /// Fails if the directory has other data, if the backup is damaged, or if it is the backup of a
    /// group with several voters.
    pub async fn restore_alone(
        directory: impl Into<PathBuf>,
        machine: M,
        backup: impl Into<PathBuf>,
    ) -> Result<(), PeerError> {
        let dir = NodeDir::new(directory);
        let backup = backup.into();
        blocking(move || {
            let run = || Ok(succeed_alone(&dir, &backup, Box::new(machine.into_application()))?);
            if dir.link_key().exists() && !has_joined(&dir) { replace_unjoined(&dir, run) } else { run() }
        })
        .await
    }

    /// Computes a stopped voter's state again from its commands, after a bug has made the voters'
    /// states differ. `machine` returns the corrected state machine, with the same logic name.
    ///
    /// Every voter must do this before any of them opens its peer again. Recent commands may get
    /// other results, so a state machine with a tracked table must also raise its
    /// [`QUERY_VERSION`](StateMachine::QUERY_VERSION). That tells every peer, with or without a
    /// vote, to update, and its events then replace all rows.
    ///
    /// # Errors
    /// Fails if the peer is running or lacks old commands, if `QUERY_VERSION` was not raised, or if
    /// the state machine does not reproduce the last state on which a quorum agreed. The directory
    /// then keeps its state.
    pub async fn rebuild(directory: impl Into<PathBuf>, machine: impl Fn() -> M) -> Result<(), PeerError> {
        let dir = NodeDir::new(directory);
        let applications = [(); 2].map(|()| Box::new(machine().into_application()) as Box<dyn Application>);
        blocking(move || match rebuild_state(&dir, applications, |_, _| {}, |_| true) {
            Ok(_) => Ok(()),
            Err(RebuildError::Home(error)) => Err(error.into()),
            Err(refused @ RebuildError::Refused(_)) => {
                Err(SetupError::Refused(Refusal::InvalidInput, refused.to_string()).into())
            }
        })
        .await
    }
}

/// Runs `restore` in a directory that the app has opened on the new disk before its user chose the
/// backup. The commands that were stored meanwhile have never been sent, so they stay.
fn replace_unjoined(dir: &NodeDir, restore: impl FnOnce() -> Result<(), PeerError>) -> Result<(), PeerError> {
    let path = dir.root().join(ReplicaFile::Outbox);
    let unsent = match fs::read(&path) {
        Ok(unsent) => Some(unsent),
        Err(error) if error.kind() == ErrorKind::NotFound => None,
        Err(source) => return Err(NodeError::Read { path, source }.into()),
    };
    // This lets the restore replace the keys, if they are unused and the backup proves usable.
    Confirmation::require(dir.root())?;
    let restored = restore();
    // A failed copy leaves the directory empty, which the next attempt needs.
    let unsent = unsent.filter(|_| dir.link_key().exists() && !path.exists());
    let kept = unsent.map_or(Ok(()), |unsent| {
        fs::create_dir_all(dir.root().join(ReplicaFile::DataFolder))?;
        atomic_file::replace(&path, &unsent, 0o600)
    });
    Confirmation::waive(dir.root())?;
    restored?;
    Ok(kept.map_err(|source| NodeError::Write { path, source })?)
}
