//! The parts of the operator commands that depend on the application.

use crate::common::failure::Failure;
use outvote::committee::Member;
use outvote::replica::{InitialState, Network};
use outvote::{Application, CommitteeFile, Node, NodeDir, NodeHandle};
use std::path::Path;
use std::pin::Pin;

/// A one-time link with which a replica's operator signs in to the application.
pub struct Invitation {
    /// A text with the link. It is shown only on a terminal, because other output may be logged.
    pub secret: String,
    /// A text that says how to get the link.
    pub advice: String,
}

/// The result of [`Hooks::owner_invitation`].
pub type InvitationFuture<'a> = Pin<Box<dyn Future<Output = Option<Invitation>> + 'a>>;

/// Connects the operator commands to a program's applications. The default methods suit a program
/// with a single application that keeps no keys of its own in the replica directory.
pub trait Hooks: Send + Sync {
    /// Creates the replica that `start` runs in this directory.
    fn open_node(&self, home: NodeDir) -> Result<Node, Failure>;

    /// Creates the application with which `snapshot` opens a stopped replica. `expected` is the
    /// name of the application of the other replicas in the same snapshot.
    fn application(&self, home: &NodeDir, expected: Option<&str>) -> Result<Box<dyn Application>, Failure>;

    /// Creates the application that [`Self::open_node`] would run in `home`.
    #[doc(hidden)]
    fn application_to_run(&self, home: &NodeDir) -> Result<Box<dyn Application>, Failure> {
        self.application(home, None)
    }

    /// Called by `testnet` for each replica directory that it has created.
    fn prepare_directory(&self, _home: &Path) -> Result<(), Failure> {
        Ok(())
    }

    /// Returns the newest rules version with which this program can start a cluster.
    fn newest_rules(&self) -> u16;

    /// Returns the state with which this program starts a new cluster.
    fn initial_state(&self) -> InitialState {
        InitialState::default()
    }

    /// Returns the owner's invitation, if one is still needed. `own` is the running replica.
    fn owner_invitation<'a>(
        &'a self,
        _handle: &'a NodeHandle,
        _own: &'a Member,
        _network: &'a Network,
    ) -> InvitationFuture<'a> {
        Box::pin(std::future::ready(None))
    }

    /// Returns a line that `gather` prints after the owner's invitation, on how others can join.
    fn joining_advice(&self, _home: &NodeDir, _file: &CommitteeFile) -> Option<String> {
        None
    }

    /// Says what it means for the directory's users that a backup has their keys, or has none.
    fn backup_advice(&self, has_user_keys: bool) -> String {
        let keys = if has_user_keys {
            "includes the keys of this directory's users"
        } else {
            "has no keys of users"
        };
        format!("It {keys}.")
    }

    /// Says how the users of a replica that was restored from a backup get their accounts back.
    fn restore_advice(&self, _home: &Path) -> Option<String> {
        None
    }

    /// Returns a warning about the consequences for users when a replica is removed.
    fn removal_warning(&self) -> Option<String> {
        None
    }

    /// Says when a removed replica may be stopped and its directory deleted.
    fn retirement_advice(&self, _home: &Path) -> String {
        "You can stop this replica and delete its directory once `outvote status` shows that the current members are running".into()
    }
}
