//! Moves a node from one epoch to the next. A node always enters an epoch by starting from its data
//! on disk, whether or not it has crashed, and [`entry`] decides what it must do (H13).
//!
//! The ledger, the port, the HTTP server and all handles remain, and clients reconnect. A joining,
//! lagging or former member serves the port without a replica.
//!
//! The old replica stops once the epoch change proof is saved. The node then executes the remaining
//! blocks from the old log, which may hold their only copy. A replica that has executed the final
//! block keeps voting for empty blocks until it has the proof, so the state and the proof need not
//! be written atomically. A replica whose state is older than the final block copies the state,
//! because consensus verifies blocks only against its own committee.
//!
//! From epoch 1 on, a reminder precedes every STATUS, because a replica cannot tell whether its
//! peer has noticed that the connection is new.

use super::epoch_runtime::{EpochRuntime, NodeResources};
use super::evidence_files;
use super::maintenance::MembershipMaintenance;
use super::rejoining::Rejoining;
use crate::execution::{ExecutionJob, LookupCallback, with_ledger};
use crate::ordering::{CoreEvent, EpochEvent};
use crate::ordering::{NEW_KEYS_REMEDY, OpenLog, executed_in};
use crate::process::{EvidenceStatus, Identity, NodeError, Standing, Status};
use crate::replica_dir::{OfflineSince, identity_in, save_current_committee};
use outvote_ledger::{ExecutionError, Ledger};
use outvote_membership::{
    Input, LocalNode, Membership, Role, Runtime, Transition, durable_state, learner_code,
};
use outvote_replica::{Record, StartupFacts, StartupStep, entry};
use outvote_types::ToLedger;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

/// How often time-based maintenance runs.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The pause after a wakeup by gossip, which limits the work that peers can cause (B3).
const PAUSE: Duration = Duration::from_millis(2);

/// The task that stops and starts the per-epoch runtimes.
pub(super) struct Epochs {
    resources: Arc<NodeResources>,
    /// The newest log, while the log thread does not own it.
    log: Option<OpenLog>,
    /// Events from the current runtime.
    events: mpsc::UnboundedReceiver<EpochEvent>,
    maintenance: MembershipMaintenance,
    rejoining: Rejoining,
    node: LocalNode,
    /// The lying behaviour of a demo replica, which is carried over to the next epoch.
    behaviour: Option<String>,
}

impl Epochs {
    pub(super) fn new(
        resources: NodeResources,
        log: OpenLog,
        offline_since: OfflineSince,
        rejoining: Rejoining,
    ) -> Self {
        let resources = Arc::new(resources);
        let events = mpsc::unbounded_channel().1;
        let mut address = resources.home.own_place();
        if let Some(saved) = &mut address
            && let Some(http) = &resources.web_address
        {
            saved.place.http.clone_from(http);
        }
        let key = Arc::clone(&resources.scheme);
        let retain_blocks = resources.config.limits.retain_blocks;
        Self {
            node: LocalNode { member: resources.own(), key, retain_blocks, address },
            maintenance: MembershipMaintenance::new(&resources, offline_since),
            rejoining,
            resources,
            log: Some(log),
            events,
            behaviour: None,
        }
    }

    pub(super) fn resources(&self) -> &NodeResources {
        &self.resources
    }

    /// Supervises each runtime and starts the next one, until the node stops.
    pub(super) async fn run(mut self) {
        let error = loop {
            if let Err(error) = self.next_runtime().await {
                break error;
            }
        };
        self.resources.shutdown.fail(error);
    }

    async fn next_runtime(&mut self) -> Result<(), NodeError> {
        let later = self.until_runtime_ends().await?;
        let resources = Arc::clone(&self.resources);
        if let Some((identity, names)) = later.clone() {
            // Save the proof first, because a restart relies on it. This also gives the replica
            // time to send its last messages.
            blocking(&resources, move |resources| {
                resources.logs.data_dir.raise_version()?;
                #[cfg(feature = "http")]
                crate::http::record_former_members(resources.state.identity(), &identity);
                save_current_committee(&resources.home, &identity, &names)
            })
            .await?;
        }
        self.stop_runtime().await?;
        if let Some((identity, _)) = later {
            tracing::info!(epoch = identity.lineage.epoch().0, "the members have changed");
            let standing = Standing::of(Role::outside(&identity.lineage, &self.node.member.consensus_key));
            let evidence = self.carry_evidence_over(&identity).await?;
            let report = Status { standing, evidence, ..Status::initial(&identity.committee, identity.me) };
            // Publish the identity before the report, so that a task woken by the report sees the
            // new committee.
            resources.state.identities.push(identity);
            resources.state.status.change(|old| {
                *old = report;
                true
            });
        }
        self.start_runtime(false).await
    }

    /// X4: saves the evidence in a log whose epoch has ended, before that log can be deleted.
    /// Returns all earlier evidence against the members of `identity`'s committee.
    async fn carry_evidence_over(&mut self, identity: &Identity) -> Result<Vec<EvidenceStatus>, NodeError> {
        let lineage = Arc::clone(&identity.lineage);
        let ended =
            self.log.as_ref().map(|log| evidence_files::of_ended_log(log, &lineage)).unwrap_or_default();
        blocking(&self.resources, move |resources| evidence_files::carry_over(resources, &lineage, &ended))
            .await?;
        Ok(self.resources.state.past_evidence.against_members(identity))
    }

    /// Runs maintenance until the current runtime must end. If a new epoch begins, returns the
    /// node's next identity and the members' machine names. Returns `None` if the node has caught
    /// up within the same epoch.
    async fn until_runtime_ends(&mut self) -> Result<Option<(Arc<Identity>, Vec<String>)>, NodeError> {
        let resources = Arc::clone(&self.resources);
        let membership = &resources.state.changes;
        let epoch = resources.state.identity().lineage.epoch();
        let mut versions = membership.versions();
        let mut revisions = membership.revisions();
        let key = resources.own().consensus_key;
        let handovers = &resources.state.identity().handovers;
        loop {
            let (transition, next) = membership.update(|machine| {
                let transition = machine.transition();
                let known = &machine.state;
                let next = (transition == Transition::NextEpoch).then(|| {
                    let names = known.addresses.file_of(known.lineage.present()).1;
                    (Arc::new(identity_in(known, &key, handovers.clone(), &resources.home)), names)
                });
                (transition, next)
            });
            let wait = match transition {
                Transition::None => POLL_INTERVAL,
                Transition::WaitUntil(at) => membership.until(at),
                Transition::CaughtUp | Transition::NextEpoch => return Ok(next),
            };
            self.rejoining.maintain(&resources, &self.node, self.maintenance.role).await;
            self.maintenance.run_once(&resources).await?;
            tokio::select! {
                biased;
                Some(event) = self.events.recv() => membership.handle(match event {
                    EpochEvent::Ended(proof) => Input::EpochEnded(proof),
                    EpochEvent::Stable(certificate) => Input::Stable(epoch, certificate),
                }),
                _ = versions.changed() => {}
                _ = revisions.changed() => tokio::time::sleep(PAUSE).await,
                () = tokio::time::sleep(wait) => {}
            }
        }
    }

    /// H13: stops the current runtime. No message of the old epoch is sent after this.
    async fn stop_runtime(&mut self) -> Result<(), NodeError> {
        let NodeResources { state, shutdown, .. } = &*self.resources;
        let log = match shutdown.take_runtime() {
            Some(epoch_runtime) => epoch_runtime.stop().await,
            None => None,
        };
        state.policy.rest();
        state.changes.control(Membership::stop_runtime);
        if self.log.is_none() {
            // Without a log, the log thread has failed and the node is stopping.
            let Some(log) = log else { return std::future::pending().await };
            let epoch = state.identity().lineage.epoch();
            let recovered = log.legacy()?;
            self.log = Some(OpenLog { epoch, log, recovered });
            let own = |report: &Status| {
                report.replicas.get(usize::from(report.me)).map(|own| own.behaviour.clone())
            };
            self.behaviour = state.status.read(own).filter(|behaviour| behaviour != "honest");
            self.maintenance.record_offline_members(&self.resources);
        }
        Ok(())
    }

    /// Starts the first runtime of this process.
    pub(super) async fn start(&mut self) -> Result<(), NodeError> {
        let identity = Arc::clone(self.resources.state.identity());
        let evidence = self.carry_evidence_over(&identity).await?;
        self.resources.state.status.change(|report| {
            report.evidence = evidence;
            true
        });
        self.rejoining.start(&self.resources);
        self.start_runtime(true).await
    }

    /// Starts the next runtime, either as a member or without a consensus core.
    async fn start_runtime(&mut self, is_first: bool) -> Result<(), NodeError> {
        let resources = Arc::clone(&self.resources);
        let Some(log) = self.log.take() else { return Ok(()) };
        let lineage = Arc::clone(&resources.state.identity().lineage);
        let epoch = lineage.epoch();
        let base = lineage.base();
        let key = resources.own().consensus_key;
        if is_first {
            let newest = log.epoch;
            blocking(&resources, move |resources| resources.logs.close_before(newest)).await?;
        }
        let mut log = finish_from_log(&resources, log).await?;
        let final_block = base.clone();
        let (state, executed) = ledger(&resources, move |ledger| {
            Ok((durable_state(ledger, &final_block)?, executed_in(ledger.executor())))
        })
        .await;
        let (events, receiver) = mpsc::unbounded_channel();
        self.events = receiver;
        let mut epoch_runtime = EpochRuntime::default();
        let started = loop {
            let found = StartupFacts { state, log: Some(log.epoch), may_vote: log.may_vote() };
            match entry(lineage.present(), &base, &key, found) {
                StartupStep::Enter { promise, .. } => {
                    let executed = executed.clone();
                    log = blocking(&resources, move |resources| {
                        resources.logs.enter(log, epoch, promise, executed)
                    })
                    .await?;
                }
                // Copying has advanced the state since the log was read, so read the log again.
                StartupStep::Run { .. }
                    if !is_first && log.recovered.executed != (executed.sequence, executed.id) =>
                {
                    let executed = executed.clone();
                    log = blocking(&resources, move |resources| resources.logs.read_again(log, executed))
                        .await?;
                }
                StartupStep::Run { .. } => break self.run_replica(&mut epoch_runtime, log, events),
                other => {
                    break self.run_as_non_member(&mut epoch_runtime, log, other != StartupStep::LacksProofs);
                }
            }
        };
        // Register the runtime even if it started only partly, so that it stops with the node.
        resources.shutdown.set_runtime(epoch_runtime);
        started
    }

    fn run_replica(
        &mut self,
        epoch_runtime: &mut EpochRuntime,
        log: OpenLog,
        events: mpsc::UnboundedSender<EpochEvent>,
    ) -> Result<(), NodeError> {
        for record in &log.recovered.records {
            if let Record::Stable(certificate) | Record::Installed { certificate, .. } = record {
                self.resources.state.changes.handle(Input::Stable(log.epoch, certificate.clone()));
            }
        }
        if !log.may_vote() {
            tracing::error!("this replica is a member, but cannot vote. {NEW_KEYS_REMEDY}");
        }
        self.take_role(Role::Member, log.may_vote());
        self.resources.start_replica(epoch_runtime, log, events)?;
        if let Some((behaviour, core)) = self.behaviour.take().zip(epoch_runtime.core()) {
            core.send(CoreEvent::Behave { behaviour, answer: Box::new(drop) });
        }
        Ok(())
    }

    /// Starts a runtime without a consensus core. Without all proofs, the node copies nothing,
    /// because its state may be ahead of the proofs that it has.
    fn run_as_non_member(
        &mut self,
        epoch_runtime: &mut EpochRuntime,
        log: OpenLog,
        has_proofs: bool,
    ) -> Result<(), NodeError> {
        let resources = Arc::clone(&self.resources);
        let role = if has_proofs {
            Role::outside(&resources.state.identity().lineage, &self.node.member.consensus_key)
        } else {
            Role::Behind
        };
        match role {
            Role::Former => {
                tracing::info!(
                    "this replica is no longer a member, and serves the others until they have the \
                     state, because new members may need to copy it"
                );
            }
            Role::Newcomer if !log.may_vote() => tracing::error!(
                "this machine can never become a member, because the first voting state in its data/ \
                 directory is lost. Put the original files back, or create a new replica directory and \
                 ask a member to propose the new identity"
            ),
            Role::Newcomer => tracing::info!(
                code = learner_code(&resources.own()),
                "this machine is not a member yet: it gets a vote once the members approve a change \
                 that adds it"
            ),
            _ => tracing::info!(
                "the committee changed while this replica was behind; fetching the missing blocks"
            ),
        }
        let may_vote = log.may_vote();
        self.log = Some(log);
        self.take_role(role, may_vote);
        if !has_proofs || role == Role::Former {
            return resources.start_outside(epoch_runtime, None);
        }
        let (to_copier, mut from_ledger) = mpsc::unbounded_channel();
        resources.start_outside(epoch_runtime, Some(to_copier))?;
        resources.state.changes.control(Membership::start_copying);
        let state = Arc::clone(&resources.state);
        epoch_runtime.add_task(&resources.shutdown, async move {
            while let Some(message) = from_ledger.recv().await {
                state.changes.handle(Input::FromLedger(Box::new(message)));
            }
        });
        Ok(())
    }

    fn take_role(&mut self, role: Role, may_vote: bool) {
        let state = &self.resources.state;
        let node = self.node.clone();
        let lineage = Arc::clone(&state.identity().lineage);
        state.changes.control(|machine| machine.start_runtime(Runtime { node, lineage, role, may_vote }));
        state.status.change(|report| {
            let entered = (role == Role::Member).then_some(report.me);
            report.standing = Standing::of(role);
            report.entered = entered.into_iter().collect();
            true
        });
        self.maintenance.begin(&self.resources, role);
    }
}

/// If the log belongs to an epoch that has ended, executes its remaining blocks up to that epoch's
/// final block.
async fn finish_from_log(resources: &Arc<NodeResources>, log: OpenLog) -> Result<OpenLog, NodeError> {
    let lineage = &resources.state.identity().lineage;
    let Some(proof) = lineage.proofs().iter().find(|proof| proof.epoch() == Some(log.epoch)).cloned() else {
        return Ok(log);
    };
    let executed = ledger(resources, |ledger| Ok(ledger.executor().executed_id())).await;
    let (blocks, log) = blocking(resources, move |_| Ok((log.blocks_to(&proof, executed), log))).await?;
    for block in blocks.into_iter().flatten() {
        // Sending fails only if the node is stopping.
        let _ = resources.execution.send(ExecutionJob::Step(ToLedger::Ordered(block).into()));
    }
    Ok(log)
}

/// Runs `work` on the execution thread. If it fails, the node stops and this function never
/// returns.
pub(super) async fn ledger<T: Send + 'static>(
    resources: &NodeResources,
    work: impl FnOnce(&mut Ledger<LookupCallback>) -> Result<T, ExecutionError> + Send + 'static,
) -> T {
    match with_ledger(&resources.execution, work).await {
        Some(found) => found,
        None => std::future::pending().await,
    }
}

/// Runs disk I/O on a blocking thread. The data directory stays locked until `work` has finished.
pub(super) async fn blocking<T: Send + 'static>(
    resources: &Arc<NodeResources>,
    work: impl FnOnce(&NodeResources) -> Result<T, NodeError> + Send + 'static,
) -> Result<T, NodeError> {
    let resources = Arc::clone(resources);
    tokio::task::spawn_blocking(move || work(&resources)).await.unwrap_or(Err(NodeError::Panicked))
}
