//! Finds the facts for `outvote_directory::restore`, and performs the steps of its plan that need
//! no other replica.

use super::listening::follow_address;
use super::restore_source::{OpenedBackup, RestoreSource, consensus_keys, has_only_unused_keys};
use super::{Restore, SetupError, files};
use outvote_directory::ReplicaFile;
use outvote_directory::restore::{Facts, Step, Target};
use outvote_directory::start::{self, Role, State, Voting};
use outvote_node::backup::{Staging, is_backup};
use outvote_node::{NodeDir, NodeError, diagnose, new_directory, renewal, succession};
use std::fs;
use std::path::Path;

/// A restore in progress.
#[derive(Debug)]
pub struct Restoration {
    request: Restore,
    /// The inspected facts. The caller adds the answers to the decision's questions.
    pub facts: Facts,
    /// The backup, if the owner has passed one.
    pub backup: Option<RestoreSource>,
    /// The reason why the replica would refuse to start, if it is its cluster's only one.
    pub start_error: Option<NodeError>,
}

impl Restoration {
    /// Inspects the directory and the backup, without changing either. `open` verifies and stages a
    /// whole backup, and `application_name` returns this program's name for a directory.
    ///
    /// # Errors
    /// Fails if the replica is running, or if a file cannot be read.
    pub fn inspect<E: From<SetupError> + From<NodeError>>(
        request: Restore,
        demands_successor: bool,
        open: impl FnOnce(&Path) -> Result<OpenedBackup, E>,
        application_name: impl FnOnce(&NodeDir) -> Result<Option<String>, E>,
    ) -> Result<Self, E> {
        let facts = Facts {
            target: Target::Empty,
            source: None,
            roll_call: None,
            demands_successor,
            wants_successor: None,
            wants_rejoin: None,
        };
        let mut restoration = Self { request, facts, backup: None, start_error: None };
        restoration.facts.target = if is_backup(restoration.request.dir.root()) {
            Target::Backup
        } else {
            Staging::clean_up(restoration.request.dir.root());
            match restoration.is_succeeding()? {
                true => Target::Succeeding,
                false => restoration.inspect_files(open, application_name)?,
            }
        };
        Ok(restoration)
    }

    fn is_succeeding(&self) -> Result<bool, NodeError> {
        let home = &self.request.dir;
        // The successor has started here, but the command was interrupted before the others joined.
        let is_gathering = succession::awaited_machines(home).is_some()
            && (self.facts.demands_successor || home.lineage()?.present().members.len() == 1);
        Ok(is_gathering || succession::is_unfinished(home))
    }

    fn inspect_files<E: From<SetupError> + From<NodeError>>(
        &mut self,
        open: impl FnOnce(&Path) -> Result<OpenedBackup, E>,
        application_name: impl FnOnce(&NodeDir) -> Result<Option<String>, E>,
    ) -> Result<Target, E> {
        let home = &self.request.dir.clone();
        let is_finished = !new_directory::is_unfinished(home.root());
        let has_files = is_finished && files::exists(&home.committee())?;
        let source = self.request.backup.as_ref().map(NodeDir::new).filter(|source| !is_same(source, home));
        if let Some(source) = source {
            let backup = self.backup.insert(RestoreSource::stage(source, home, open)?);
            let owner = if has_files { None } else { backup.home.application()? };
            self.facts.source =
                Some(backup.facts(owner.is_none() || owner == application_name(&backup.home)?));
            let is_foreign = if has_files {
                !backup.is_copied_to(home)?
            } else {
                is_finished && files::exists(&home.link_key())? && !has_only_unused_keys(home)
            };
            if is_foreign {
                return Ok(Target::OtherReplica);
            }
        }
        if !has_files {
            return Ok(Target::Empty);
        }
        Ok(Target::Replica {
            found: self.inspect_replica(home)?,
            is_rejoining: !renewal::previous_keys(home)?.is_empty(),
        })
    }

    /// Only a replica without peers needs a full inspection. Any other can replace its data, and
    /// must be restorable even if that data cannot be read.
    fn inspect_replica(&mut self, home: &NodeDir) -> Result<start::Facts, NodeError> {
        let mut found = start::Facts::default();
        // This fails if the replica is running.
        if !(files::exists(&home.consensus_key())? && renewal::may_vote(home)?) {
            found.voting = Voting::Lost;
        }
        if !files::exists(&home.root().join(ReplicaFile::State))? {
            found.state = State::Missing;
        }
        if is_only_member(home)? {
            found.role = Role::Alone;
            if let Ok(diagnosis) = diagnose(home) {
                found.history = diagnosis.facts.history;
                self.start_error = diagnosis.refusal.map(|(_, error)| error);
            }
        }
        Ok(found)
    }

    /// Returns the backup if the directory is to be filled from it.
    #[must_use]
    pub fn staged(&self) -> Option<&RestoreSource> {
        self.backup.as_ref().filter(|_| self.facts.target == Target::Empty)
    }

    /// Returns the directory that has the replica's settings and keys before the first step.
    #[must_use]
    pub fn settings(&self) -> &NodeDir {
        self.staged().map_or(&self.request.dir, |staged| &staged.home)
    }

    /// Performs one step, unless it needs the other replicas.
    ///
    /// # Errors
    /// Fails if the directory is not writable.
    pub fn perform(&mut self, step: Step) -> Result<(), SetupError> {
        let Restore { dir, address, link_key, .. } = &mut self.request;
        match step {
            Step::CopyBackup => self.backup.iter().try_for_each(|backup| backup.copy_to(dir)),
            Step::RenewKeys => {
                RestoreSource::open(dir.clone())?.renew_keys(address.as_deref(), link_key.take())
            }
            Step::NoteAddress => {
                let (saved, http, name) = dir.saved_address().unwrap_or_default();
                address.as_deref().map_or(Ok(()), |new| follow_address(dir, &saved, new))?;
                Ok(dir.note_address(address.as_deref().unwrap_or(&saved), &http, &name)?)
            }
            Step::InstallCommittee | Step::Rejoin | Step::FoundSuccessor | Step::ResumeSuccessor => Ok(()),
        }
    }
}

/// Returns true if both name the same directory.
fn is_same(one: &NodeDir, other: &NodeDir) -> bool {
    fs::canonicalize(one.root())
        .is_ok_and(|one| fs::canonicalize(other.root()).is_ok_and(|other| one == other))
}

/// Returns true if the directory has a key of its committee's only member.
fn is_only_member(home: &NodeDir) -> Result<bool, NodeError> {
    let lineage = home.lineage()?;
    let [only] = &lineage.present().members[..] else { return Ok(false) };
    Ok(consensus_keys(home)?.contains(&only.consensus_key))
}
