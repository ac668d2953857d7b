//! Opens a replica's data: inspects it, asks `outvote_directory` for a plan, and performs that.

use super::inspection::Inspection;
use super::single_replica;
use crate::config::Settings;
use crate::execution::{LookupCallback, set_state_aside};
use crate::ordering::{Logs, OpenLog, executed_in};
use crate::process::{Clock, CommandMonitor, DataLock, DiskWatch, Identity, NodeError, Released};
use crate::replica_dir::{LoadedMembership, NodeDir, NodeKeys, new_directory};
use crate::upgrade::{Upgrade, command_variants};
use outvote_directory::start::{Intent, Owner, Role, Step};
use outvote_ledger::{Application, Ledger, Monitor as _};
use outvote_replica::Record;
use outvote_storage::{StateOptions, StateStore, StorageError};
use std::sync::Arc;

/// A replica's recovered logs and ledger.
pub(crate) struct Disk {
    pub(crate) logs: Logs,
    /// The log of the newest epoch.
    pub(crate) log: OpenLog,
    pub(crate) ledger: Ledger<LookupCallback>,
    /// The application's types, which a replica records if it goes on to run.
    pub(crate) upgrade: Option<Upgrade>,
    pub(crate) monitor: Arc<CommandMonitor>,
}

/// A locked directory whose plan is decided, and that has not been changed yet.
struct Opening<'a> {
    home: &'a NodeDir,
    identity: &'a Identity,
    keys: &'a NodeKeys,
    watch: &'a Arc<DiskWatch>,
    options: StateOptions,
    found: Inspection<'a>,
    plan: Vec<Step>,
    logs: Logs,
    upgrade: Option<Upgrade>,
    monitor: Arc<CommandMonitor>,
    /// The application, until the ledger takes it.
    application: Option<Box<dyn Application>>,
    /// The ledger and the newest log, once the state is open.
    opened: Option<(Ledger<LookupCallback>, OpenLog)>,
}

/// Decides as the start of the replica in `home` would, and changes nothing. A replica that is
/// running cannot be inspected, and passes.
///
/// # Errors
/// Fails if the replica would refuse to start with `application`.
pub fn check_start(home: &NodeDir, application: Box<dyn Application>) -> Result<(), NodeError> {
    match with_opening(home, application, |_| Ok(())) {
        Err(NodeError::Storage(StorageError::Locked { .. })) => Ok(()),
        checked => checked,
    }
}

/// Performs only the first `steps` of a start, as a process does that is killed. Returns the plan.
///
/// # Errors
/// Fails if the replica would refuse to start with `application`.
pub fn interrupt_start(
    home: &NodeDir,
    application: Box<dyn Application>,
    steps: usize,
) -> Result<Vec<Step>, NodeError> {
    with_opening(home, application, |mut opening| {
        let plan = opening.plan.clone();
        plan.iter().take(steps).try_for_each(|step| opening.perform(*step))?;
        Ok(plan)
    })
}

fn with_opening<T>(
    home: &NodeDir,
    application: Box<dyn Application>,
    then: impl FnOnce(Opening<'_>) -> Result<T, NodeError>,
) -> Result<T, NodeError> {
    let config = Settings::load_with(&home.config(), [])?;
    let keys = home.keys()?;
    let identity = LoadedMembership::load(home)?.identity(home, &keys.consensus.public_key());
    let watch = Arc::new(DiskWatch::new(Clock::start()));
    then(Opening::decide(home, &config, &identity, &keys, application, &watch, Intent::Run)?.0)
}

impl Disk {
    /// D11: opens and recovers all data. This must finish before the replica sends any message.
    pub(crate) fn open(
        home: &NodeDir,
        config: &Settings,
        identity: &Identity,
        keys: &NodeKeys,
        application: Box<dyn Application>,
        watch: &Arc<DiskWatch>,
        intent: Intent,
    ) -> Result<(Self, Released), NodeError> {
        let (opening, released) = Opening::decide(home, config, identity, keys, application, watch, intent)?;
        Ok((Self::of(opening)?, released))
    }

    /// Like `open`, for a replica that goes on to run. `check` can still refuse once the directory
    /// is locked, and before anything is changed.
    pub(crate) fn open_to_run(
        home: &NodeDir,
        config: &Settings,
        identity: &Identity,
        keys: &NodeKeys,
        application: Box<dyn Application>,
        watch: &Arc<DiskWatch>,
        check: impl FnOnce() -> Result<(), NodeError>,
    ) -> Result<(Self, Released), NodeError> {
        let (opening, released) =
            Opening::decide(home, config, identity, keys, application, watch, Intent::Run)?;
        check()?;
        Ok((Self::of(opening)?, released))
    }

    /// Performs the plan.
    fn of(mut opening: Opening<'_>) -> Result<Self, NodeError> {
        for step in opening.plan.clone() {
            opening.perform(step)?;
        }
        let Opening { logs, upgrade, monitor, opened, .. } = opening;
        let Some((mut ledger, log)) = opened else { unreachable!("every plan opens the state") };
        recall_stable(&mut ledger, &log);
        ledger.set_monitor(monitor.clone());
        // C27: a replica without its savepoint has no checkpoint that its peers could copy.
        ledger.allow_early_checkpoint();
        Ok(Self { logs, log, ledger, upgrade, monitor })
    }
}

impl<'a> Opening<'a> {
    /// Locks and inspects the directory. The decision is asked after each part of the inspection,
    /// because the next part is only meaningful, and the application only safe to run, if it
    /// agrees.
    fn decide(
        home: &'a NodeDir,
        config: &Settings,
        identity: &'a Identity,
        keys: &'a NodeKeys,
        mut application: Box<dyn Application>,
        watch: &'a Arc<DiskWatch>,
        intent: Intent,
    ) -> Result<(Self, Released), NodeError> {
        let mut found = Inspection::begin(home, identity, watch, config.limits.retain_blocks)?;
        let schema = application.schema();
        let variants = schema.as_ref().map(command_variants).unwrap_or_default();
        let rules = schema.as_ref().map(|schema| schema.rules);
        let upgrade = Upgrade::of(home, schema)?;
        found.inspect_program(&*application, upgrade.as_ref());
        found.plan(intent)?;

        let (directory, released) = DataLock::open(home.root())?;
        let key = keys.consensus.public_key();
        let log = found.inspect_log(key)?;
        found.plan(intent)?;

        let is_named = application.logic().name().is_some();
        let open_monitor = |is_private| {
            let monitor = CommandMonitor::open(home.root(), is_private, variants.clone())?;
            match intent {
                Intent::Run if is_named => monitor.comparing_outcomes(home.root()),
                Intent::Run => Ok(monitor),
                Intent::Rebuild => Ok(monitor.for_dry_run()),
            }
        };
        let monitor = Arc::new(open_monitor(identity.is_private(&*application))?);
        let store = found.inspect_database(intent, true)?;
        if monitor.has_outcomes() {
            found.inspect_replay(&log, &mut application, &Arc::new(open_monitor(true)?.for_dry_run()))?;
            found.plan(intent)?;
        }
        let mut state = found.state_in(store)?;
        found.inspect_fit(&mut state, &mut application, rules);
        if found.needs_history(&state) {
            found.inspect_history(&state, log)?;
        }
        let opening = Self {
            home,
            identity,
            keys,
            watch,
            options: StateOptions {
                cache_bytes: config.limits.database_cache_mib << 20,
                ..StateOptions::default()
            },
            plan: found.plan(intent)?,
            found,
            logs: Logs::new(&Arc::new(directory), key, config.limits.log_segment_mib << 20),
            upgrade,
            monitor,
            application: Some(application),
            opened: None,
        };
        Ok((opening, released))
    }

    fn perform(&mut self, step: Step) -> Result<(), NodeError> {
        let directory = Arc::clone(&self.logs.data_dir);
        match step {
            Step::RecordApplication => {
                let name = self.application.as_ref().and_then(|application| application.application_name());
                name.map_or(Ok(()), |name| self.home.set_application(name))?;
            }
            Step::ForgetOutcomes => self.monitor.forget_outcomes(),
            Step::SetStateAside => set_state_aside(&directory, self.found.damage.as_ref())?,
            Step::OpenState => {
                self.open_ledger(|options| StateStore::open(directory.state_path(), options))?
            }
            Step::OpenStateInMemory => {
                self.open_ledger(|_| StateStore::open_scratch(&directory.state_path()))?
            }
            Step::RecordCluster => {
                let cluster = self.identity.committee.committee.cluster_id().to_hex();
                if self.found.facts.owner == Owner::Blank {
                    directory.reclaim(&cluster)?;
                } else {
                    directory.claim(&cluster)?;
                }
            }
            Step::ConfirmDirectory => new_directory::confirm(self.home.root()),
        }
        Ok(())
    }

    fn open_ledger(
        &mut self,
        open_store: impl FnOnce(StateOptions) -> Result<StateStore, StorageError>,
    ) -> Result<(), NodeError> {
        let Some(application) = self.application.take() else { unreachable!("a plan opens the state once") };
        let Inspection { epoch, facts, settings, .. } = &self.found;
        let log = self.logs.open(*epoch)?;
        let recover = |state: &_| OpenLog::recover(*epoch, log, executed_in(state));
        let (ledger, mut log) = settings.open(
            open_store(self.options)?,
            application,
            &self.logs.data_dir,
            self.watch,
            recover,
        )?;
        if facts.role == Role::Alone {
            // H15: the previous epoch's final block was certified by that epoch's committee, so do
            // not sign a certificate for it.
            let committee = &self.identity.committee.committee;
            let proof = single_replica::lost_proof(&log.recovered, committee, &self.keys.consensus);
            let proof = proof.filter(|proof| proof.sequence > self.identity.lineage.base().sequence);
            log.recovered.records.extend(proof.map(Record::Certificate));
        }
        self.opened = Some((ledger, log));
        Ok(())
    }
}

fn recall_stable(ledger: &mut Ledger<LookupCallback>, log: &OpenLog) {
    for record in &log.recovered.records {
        if let Record::Stable(certificate) | Record::Installed { certificate, .. } = record {
            ledger.recall_stable(certificate);
        }
    }
}
