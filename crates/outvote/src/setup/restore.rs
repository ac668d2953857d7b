//! H33: gives a replica that has lost its disk or its data new keys, with which it rejoins.

use super::new_replica::{check_address, check_link_key, identity_in, newest_rules};
use super::restoration::Restoration;
use super::restore_source::OpenedBackup;
use super::{PublicIdentity, Refusal, SetupError, files};
use outvote_crypto::KeyPair;
use outvote_directory::Reason;
use outvote_directory::restore::{Next, Question, RollCall, Step, decide};
use outvote_ledger::Application;
use outvote_node::backup::{Backup, Staging};
use outvote_node::{NodeDir, check_program};
use outvote_types::PublicKey;
use std::path::{Path, PathBuf};

/// Brings back a replica that has lost its disk or its `data/` directory.
///
/// Such a replica has forgotten its votes, so its keys must never vote again. [`Restore::run`]
/// gives it new ones. Start the replica afterwards, and make your transport reach it by its new
/// link key. It then copies the state, and the other replicas approve the new keys by themselves,
/// provided that a quorum of them is running.
///
/// ```no_run
/// use outvote::setup::Restore;
/// use outvote::{Application, NodeDir};
///
/// # fn run(chat: impl Application) -> Result<(), outvote::setup::SetupError> {
/// let identity = Restore::new(&NodeDir::new("ada")).backup("/mnt/backup/ada").run(chat)?;
/// # Ok(()) }
/// ```
#[derive(Debug)]
#[must_use = "nothing is restored until you call `run`"]
pub struct Restore {
    pub(super) dir: NodeDir,
    pub(super) backup: Option<PathBuf>,
    pub(super) address: Option<String>,
    pub(super) link_key: Option<KeyPair>,
}

impl Restore {
    /// Describes a restore of the replica in `dir`. Without a backup, that directory must still
    /// have `config/` and `keys/`.
    pub fn new(dir: &NodeDir) -> Self {
        Self { dir: dir.clone(), backup: None, address: None, link_key: None }
    }

    /// Fills the new or empty directory from a backup that [`back_up`](super::back_up) has written,
    /// or from a directory with copies of the replica's `config/` and `keys/`.
    pub fn backup(self, backup: impl Into<PathBuf>) -> Self {
        Self { backup: Some(backup.into()), ..self }
    }

    /// Sets the replica's TCP address, as `HOST:PORT`, if that has changed. The setting
    /// `network.listen` is adjusted to the new host and port.
    pub fn address(self, address: impl Into<String>) -> Self {
        Self { address: Some(address.into()), ..self }
    }

    /// Uses your key as the new link key. The cluster must never have had this key.
    pub fn link_key(self, key: KeyPair) -> Self {
        Self { link_key: Some(key), ..self }
    }

    /// Restores the directory, and returns the replica's new identity. Until the replica has
    /// rejoined, repeating this call is harmless, and completes an interrupted one.
    ///
    /// # Errors
    /// Fails if the replica is running or still has its voting state, if it is its cluster's only
    /// one, or if the backup is damaged or belongs to another replica or application.
    pub fn run(self, application: impl Application) -> Result<PublicIdentity, SetupError> {
        self.address.as_deref().map_or(Ok(()), check_address)?;
        let dir = self.dir.clone();
        let link_key = self.link_key.as_ref().map(KeyPair::public_key);
        let rules = newest_rules(&application);
        let name = application.application_name().map(String::from);
        let mut restoration = Restoration::inspect(self, false, |backup| open(backup, &dir), |_| Ok(name))?;
        let plan = plan(&mut restoration, &dir)?;
        if let Some(key) = link_key.filter(|_| plan.contains(&Step::RenewKeys)) {
            check_unused(restoration.settings(), key)?;
        }
        check_program(restoration.settings(), Box::new(application))?;
        plan.into_iter().try_for_each(|step| restoration.perform(step))?;
        let identity = identity_in(&dir, rules)?;
        check_link_key(&dir, &identity, link_key)?;
        Ok(identity)
    }
}

/// A rejoining replica needs only the backup's keys and settings. It fetches anything else that is
/// damaged from its peers.
pub(super) fn open(path: &Path, target: &NodeDir) -> Result<OpenedBackup, SetupError> {
    let mut backup = Backup::salvage(path).map_err(SetupError::of_backup)?;
    Staging::begin(target.root()).and_then(|staging| backup.stage(staging)).map_err(SetupError::of_backup)?;
    if let Some(first) = backup.damage().first() {
        let count = backup.damage().len();
        let damage = format!("the backup has damaged files ({count}), starting with: {first}");
        if backup.home().keys().is_err() || !files::exists(&backup.home().config())? {
            let remedy = "Use another copy, or let the members replace this replica by a new one";
            return Err(SetupError::Backup(format!("{damage}. Its keys or settings are lost. {remedy}")));
        }
        tracing::warn!("{damage}. The replica is restored without them");
    }
    Ok(OpenedBackup { backup, has_lost_keys: false })
}

/// Decides as the command does for an owner who wants to rejoin, without checking who is online.
fn plan(restoration: &mut Restoration, dir: &NodeDir) -> Result<Vec<Step>, SetupError> {
    let facts = &mut restoration.facts;
    let reason = loop {
        match decide(facts) {
            Ok(Next::Act(plan)) if plan.contains(&Step::Rejoin) => return Ok(plan),
            Ok(Next::Act(_)) => break None,
            Ok(Next::Ask(Question::RollCall)) => facts.roll_call = Some(RollCall::Silence),
            Ok(Next::Ask(Question::Successor)) => facts.wants_successor = Some(false),
            Ok(Next::Ask(Question::Rejoin)) => facts.wants_rejoin = Some(true),
            Err(refusal) => break Some(refusal.reason),
        }
    };
    let (refusal, explanation) = match reason {
        Some(Reason::IsBackup) => (Refusal::InvalidInput, "it is a backup. Restore it into a new directory"),
        Some(Reason::OtherReplica) => {
            (Refusal::OtherKeys, "it has other keys than the backup. Restore into a new directory")
        }
        Some(Reason::NothingToRestore) => {
            (Refusal::NoReplica, "it has no replica. Pass a backup with `Restore::backup`")
        }
        Some(Reason::OtherProgram) => {
            (Refusal::OtherApplication, "the backup belongs to another application. Use that application")
        }
        Some(Reason::HasData) => {
            (Refusal::HasData, "its replica still has its data. Start that replica instead")
        }
        Some(Reason::OnlyCopyLost | Reason::NobodyToRejoin) => (
            Refusal::NeedsSuccessor,
            "its cluster has no other replica to rejoin. Start a successor cluster, as docs/recovery.md \
             describes",
        ),
        _ => (
            Refusal::NeedsSuccessor,
            "it is switching to a successor cluster. Finish that switch with the program that began it",
        ),
    };
    Err(SetupError::Refused(
        refusal,
        format!("{} was not restored, because {explanation}", dir.root().display()),
    ))
}

/// The members would reject a change that brings a key back.
fn check_unused(dir: &NodeDir, key: PublicKey) -> Result<(), SetupError> {
    let lineage = dir.lineage()?;
    let own = dir.keys().ok().map(|keys| keys.link.public_key());
    if lineage.present().has_key(&key) || own == Some(key) || lineage.base().former_keys.contains(&key) {
        let message = "the cluster has had this link key before, so nothing was changed. Pass a new key";
        return Err(SetupError::Refused(Refusal::UsedKey, message.into()));
    }
    Ok(())
}
