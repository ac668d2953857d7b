//! Finds out the condition of a replica's data, without changing it.
//!
//! The log is only read, and the state database is opened so that all changes stay in memory.

use super::{adoption, initial_state, single_replica, succession};
use crate::execution::LedgerSettings;
use crate::ordering::executed_in;
use crate::process::{Clock, CommandMonitor, DiskWatch, Identity, NodeError};
use crate::replica_dir::{LoadedMembership, NodeDir};
use crate::upgrade::Upgrade;
use outvote_directory::start::{
    self, Facts, History, Intent, Owner, Program, Replay, Role, State, Step, Voting,
};
use outvote_directory::{Reason, Refusal, ReplicaFile};
use outvote_ledger::execution::was_created_with_rules;
use outvote_ledger::rules::{RULES_KEY, unsupported, version_at};
use outvote_ledger::{Application, Executor, lists_blobs};
use outvote_replica::may_vote;
use outvote_session::{CommitteeFileError, check_parameters};
use outvote_storage::{
    Log, LogOptions, RealDisk, StateOptions, StateStore, StorageError, VotingStatus, check_owner, log_epochs,
    log_path,
};
use outvote_types::{Committee, Epoch, PublicKey};
use outvote_wal::{ReplicaLog, is_blank};
use std::path::PathBuf;
use std::sync::Arc;

/// The facts about a replica directory, and the details for the operator.
pub(super) struct Inspection<'a> {
    home: &'a NodeDir,
    identity: &'a Identity,
    watch: &'a Arc<DiskWatch>,
    pub(super) facts: Facts,
    pub(super) settings: LedgerSettings<'a>,
    /// The epoch of the newest log.
    pub(super) epoch: Epoch,
    /// The error with which the state database has failed to open.
    pub(super) damage: Option<StorageError>,
    /// The error for each reason to refuse that has been found.
    problems: Vec<(Reason, NodeError)>,
}

/// What `start` would do in a replica directory, as far as that does not depend on the program.
#[derive(Debug)]
pub struct Diagnosis {
    /// The condition of the directory.
    pub facts: Facts,
    /// The refusal and its explanation, if the replica would not start.
    pub refusal: Option<(Refusal, NodeError)>,
}

/// Inspects a stopped replica. This takes no lock, and runs no application.
///
/// # Errors
/// Fails if the keys, the committee or the data cannot be read.
pub fn diagnose(home: &NodeDir) -> Result<Diagnosis, NodeError> {
    let key = home.keys()?.consensus.public_key();
    let identity = LoadedMembership::load(home)?.identity(home, &key);
    let watch = Arc::new(DiskWatch::new(Clock::start()));
    let mut found = Inspection::begin(home, &identity, &watch, 0)?;
    if !found.facts.is_switching && home.root().join(ReplicaFile::DataFolder).exists() {
        let log = found.inspect_log(key)?;
        let store = found.inspect_database(Intent::Run, false)?;
        let state = found.state_in(store)?;
        found.inspect_history(&state, log)?;
    } else if !found.facts.is_switching {
        found.facts.state = State::Missing;
        found.facts.voting = Voting::Lost;
    }
    let refusal = start::decide(&found.facts, Intent::Run).err();
    Ok(Diagnosis { facts: found.facts, refusal: refusal.map(|refusal| (refusal, found.explain(refusal))) })
}

/// Compares a program with a stopped replica, as a start would, but changes nothing. The keys and
/// the state may be lost.
///
/// # Errors
/// Fails if a start would refuse the program, or if the committee cannot be read.
pub fn check_program(home: &NodeDir, mut application: Box<dyn Application>) -> Result<(), NodeError> {
    let key = home.keys().map(|keys| keys.consensus.public_key()).unwrap_or_default();
    let identity = LoadedMembership::load(home)?.identity(home, &key);
    let watch = Arc::new(DiskWatch::new(Clock::start()));
    let mut found = Inspection::begin(home, &identity, &watch, 0)?;
    let schema = application.schema();
    let rules = schema.as_ref().map(|schema| schema.rules);
    found.inspect_program(&*application, Upgrade::of(home, schema)?.as_ref());
    // A start replaces a state that cannot be read, so such a state is no reason to refuse.
    if found.facts.program != Program::Other
        && let Ok(store) = found.inspect_database(Intent::Run, false)
        && let Ok(mut state) = found.state_in(store)
    {
        found.inspect_fit(&mut state, &mut application, rules);
    }
    found.problems.pop().map_or(Ok(()), |(_, error)| Err(error))
}

impl<'a> Inspection<'a> {
    pub(super) fn begin(
        home: &'a NodeDir,
        identity: &'a Identity,
        watch: &'a Arc<DiskWatch>,
        retain_blocks: u64,
    ) -> Result<Self, NodeError> {
        let settings = LedgerSettings {
            lineage: &identity.lineage,
            quorum: identity.committee.committee.quorum().map_err(NodeError::Size)?,
            me: identity.me,
            retain_blocks,
            is_directory_blank: false,
            origin: identity.origin(),
        };
        Ok(Self {
            home,
            identity,
            watch,
            facts: Facts { is_switching: succession::is_unfinished(home), ..Facts::default() },
            settings,
            epoch: Epoch(0),
            damage: None,
            problems: Vec::new(),
        })
    }

    /// Returns the plan for the facts so far, or the error that explains the refusal.
    pub(super) fn plan(&mut self, intent: Intent) -> Result<Vec<Step>, NodeError> {
        start::decide(&self.facts, intent).map_err(|refusal| self.explain(refusal))
    }

    fn explain(&mut self, Refusal { reason, remedy }: Refusal) -> NodeError {
        if let Some(index) = self.problems.iter().position(|(found, _)| *found == reason) {
            return self.problems.swap_remove(index).1;
        }
        let (file, problem) = match (reason, &self.damage) {
            (Reason::DamagedState, Some(StorageError::Damaged { what, .. })) => {
                let again = if self.facts.state == State::DamagedAgain { " again" } else { "" };
                (ReplicaFile::State, format!("the state database is damaged{again} ({what})"))
            }
            (Reason::UnfinishedSwitch, _) => {
                (ReplicaFile::SuccessorCommittee, "the switch to a successor cluster was interrupted".into())
            }
            _ => (ReplicaFile::DataFolder, "the replica cannot start from this data".into()),
        };
        NodeError::Config { path: self.path(file), line: 0, message: format!("{problem}. {remedy}") }
    }

    fn path(&self, file: ReplicaFile) -> PathBuf {
        self.home.root().join(file)
    }

    fn note_other_program(&mut self, error: NodeError) {
        self.facts.program = Program::Other;
        self.problems.push((Reason::OtherProgram, error));
    }

    /// Compares the program with the small files. One that does not fit must not execute anything.
    pub(super) fn inspect_program(&mut self, application: &dyn Application, types: Option<&Upgrade>) {
        match self.compare_program(application, types) {
            Ok(true) => {}
            Ok(false) => self.facts.program = Program::Unrecorded,
            Err(error) => self.note_other_program(error),
        }
    }

    /// Returns whether the directory records the application's name. Fails if the program does not
    /// fit.
    fn compare_program(
        &self,
        application: &dyn Application,
        types: Option<&Upgrade>,
    ) -> Result<bool, NodeError> {
        check_first_rules(self.home, self.identity.lineage.first(), application)?;
        let is_recorded = self.home.is_assigned_to(application.application_name())?;
        if let Some(types) = types {
            types.check()?;
        }
        check_blob_list(self.path(ReplicaFile::Blobs), application)?;
        Ok(is_recorded)
    }

    /// Finds the newest log, the cluster that owns it, and the replica's role.
    pub(super) fn inspect_log(&mut self, key: PublicKey) -> Result<Log<RealDisk>, NodeError> {
        let data = self.path(ReplicaFile::DataFolder);
        self.epoch = Epoch(log_epochs(&data)?.last().copied().unwrap_or(0));
        let disk = RealDisk::read_only(log_path(&data, self.epoch.0));
        let (log, _) = Log::open(disk, key.0, LogOptions::default())?;
        if !matches!(log.promises(), VotingStatus::Held(_)) {
            self.facts.voting = Voting::Lost;
        }
        let committee = &self.identity.committee.committee;
        if self.epoch == Epoch(0) && is_blank(&log)? {
            self.facts.owner = Owner::Blank;
            self.settings.is_directory_blank = true;
            // An operator who has copied a founder's file here joins with this first start.
            if self.facts.voting == Voting::Allowed && !self.path(ReplicaFile::State).exists() {
                check_parameters(&committee.parameters)
                    .map_err(|error| NodeError::Committee { path: self.home.committee(), error })?;
            }
        } else if self.path(ReplicaFile::Cluster).is_file()
            && let Err(error) = check_owner(
                &mut RealDisk::read_only(&data),
                &data.display().to_string(),
                &committee.cluster_id().to_hex(),
            )
        {
            self.facts.owner = Owner::Other;
            self.problems.push((Reason::OtherCluster, error.into()));
        }
        let quorum = self.settings.quorum;
        if !quorum.has(self.identity.me) {
            self.facts.role = Role::Outside;
        } else if quorum.n() == 1 && self.epoch == committee.epoch() {
            self.facts.role = Role::Alone;
        }
        Ok(log)
    }

    /// E28: compares the program with the outcomes that `monitor` has read. Fails if the
    /// application stops the replica.
    pub(super) fn inspect_replay(
        &mut self,
        log: &Log<RealDisk>,
        application: &mut Box<dyn Application>,
        monitor: &Arc<CommandMonitor>,
    ) -> Result<(), NodeError> {
        let store = match (self.facts.state, self.facts.role) {
            (State::Intact, _) => StateStore::open_scratch(&self.path(ReplicaFile::State))?,
            // H3: a machine that copies the state again has confirmed none of its earlier results.
            (_, Role::Outside) => return Ok(()),
            _ => StateStore::in_memory(StateOptions::default())?,
        };
        let (state, archive) = self.settings.open_without_application(store, self.watch)?;
        // The rest of the start reports or repairs any damage, and its replay is compared too.
        let _ = adoption::replay(state, &archive, log, application, monitor);
        match monitor.refusal() {
            Some(error) if monitor.changed_command().is_some() => {
                self.facts.replay = Replay::Differs;
                self.problems.push((Reason::ChangedResult, error));
                Ok(())
            }
            stopped => stopped.map_or(Ok(()), Err),
        }
    }

    /// Returns the database, or an empty one if it is lost. If `records_damage` is set, a read that
    /// finds damage leaves a note, so that the next start checks the whole file and repairs it.
    pub(super) fn inspect_database(
        &mut self,
        intent: Intent,
        records_damage: bool,
    ) -> Result<StateStore, NodeError> {
        let path = self.path(ReplicaFile::State);
        let options = StateOptions::default();
        if !path.try_exists().unwrap_or(true) {
            self.facts.state = State::Missing;
        }
        let opened = match intent {
            Intent::Run => StateStore::inspect(&path, options, records_damage),
            // A rebuild replaces the state, so damage matters only in the pages that it reads.
            Intent::Rebuild => StateStore::open_scratch(&path),
        };
        let store = match opened {
            Err(error @ StorageError::Damaged { .. }) => {
                let is_again = self.path(ReplicaFile::DamagedState).exists();
                self.facts.state = if is_again { State::DamagedAgain } else { State::Damaged };
                self.damage = Some(error);
                StateStore::in_memory(options)?
            }
            opened => opened?,
        };
        Ok(store)
    }

    /// Returns the state from which the plan would continue.
    pub(super) fn state_in(&self, store: StateStore) -> Result<Executor, NodeError> {
        Ok(self.settings.open_without_application(store, self.watch)?.0)
    }

    /// Compares the program with the state. `rules` is a typed application's `RULES`.
    pub(super) fn inspect_fit(
        &mut self,
        state: &mut Executor,
        application: &mut Box<dyn Application>,
        rules: Option<u16>,
    ) {
        state.swap_application(application);
        let checked = state.check_initial_state().map_err(|message| NodeError::Committee {
            path: self.home.committee(),
            error: CommitteeFileError::Unsound(message),
        });
        state.swap_application(application);
        let checked = checked.and_then(|()| rules.map_or(Ok(()), |rules| self.check_rules(rules)));
        checked.unwrap_or_else(|error| self.note_other_program(error));
    }

    /// E17: a program cannot go back behind a switch, although the savepoint may be from before it.
    fn check_rules(&self, rules: u16) -> Result<(), NodeError> {
        if self.facts.state != State::Intact {
            return Ok(());
        }
        // The rest of the start reports or repairs any damage.
        let Ok((saved, _)) = self.settings.open_saved(&self.path(ReplicaFile::State), self.watch) else {
            return Ok(());
        };
        match saved.read_guarded(|state| version_at(state, RULES_KEY)) {
            Ok(Some(Some(active))) if active > rules => Err(NodeError::Config {
                path: self.home.root().into(),
                line: 0,
                message: unsupported(active, rules),
            }),
            _ => Ok(()),
        }
    }

    /// Returns true if the decision may depend on the log's records. Reading them takes time.
    pub(super) fn needs_history(&self, state: &Executor) -> bool {
        self.facts.role == Role::Alone || state.interrupted_transfer().is_some()
    }

    /// Finds out whether the log, or else the peers, can bring `state` up to date.
    pub(super) fn inspect_history(&mut self, state: &Executor, log: Log<RealDisk>) -> Result<(), NodeError> {
        let (_, recovered, _) = ReplicaLog::recover(log, executed_in(state))?;
        if !may_vote(&recovered, self.epoch) {
            self.facts.voting = Voting::Lost;
        }
        let problem = if self.facts.role == Role::Alone {
            let loss = match &self.damage {
                Some(StorageError::Damaged { what, .. }) => Some(format!("is damaged ({what})")),
                _ => (self.facts.state == State::Missing).then(|| "is missing".into()),
            };
            single_replica::find_loss(self.home, self.epoch, state, &recovered, loss)
        } else {
            let is_missing = self.facts.voting == Voting::Allowed
                && initial_state::is_missing(self.home, self.identity, state, &recovered);
            is_missing.then(|| (Reason::LacksSnapshot, initial_state::refusal(self.home)))
        };
        if let Some((reason, error)) = problem {
            self.facts.history =
                if reason == Reason::LacksSnapshot { History::LacksSnapshot } else { History::Lost };
            self.problems.push((reason, error));
        }
        Ok(())
    }
}

/// Fails if the replica has blobs, and the application would lose them all because it has no list.
fn check_blob_list(path: PathBuf, application: &dyn Application) -> Result<(), NodeError> {
    let has_blobs = path.read_dir().is_ok_and(|mut files| files.next().is_some());
    if !has_blobs || lists_blobs(application) {
        return Ok(());
    }
    let message = "this replica stores blobs, but the application does not implement `blobs`, so all of \
        them would be deleted. Implement that method, also in any wrapper around the application. To \
        delete the blobs, return an empty list";
    Err(NodeError::Config { path, line: 0, message: message.into() })
}

/// Fails if the application does not support the cluster's initial rules version. Its state would
/// differ from its peers' from the first block on.
fn check_first_rules(
    home: &NodeDir,
    committee: &Committee,
    application: &dyn Application,
) -> Result<(), NodeError> {
    let rules = committee.initial_rules();
    // E17: in other clusters, a program may read the initial version without declaring its own.
    let known = application.newest_rules().or_else(|| was_created_with_rules(committee).then_some(1));
    let Some(known) = known.filter(|known| *known < rules) else { return Ok(()) };
    let error = CommitteeFileError::Unsound(format!(
        "the cluster starts with rules version {rules} of the application's logic, but this program \
         supports only versions up to {known}. Upgrade the program, or found a new cluster with `rules \
         = {known}`"
    ));
    Err(NodeError::Committee { path: home.committee(), error })
}
