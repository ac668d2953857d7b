//! Moves a node from one epoch to the next. A node always enters an epoch by starting from its data
//! on disk, whether or not it has crashed, and [`entry`] decides what it must do (H13).

use super::copying::{Copier, durable_state};
use super::evidence_files;
use super::logs::{OpenLog, executed_in};
use super::roster::{Away, identity_in, save_present};
use super::stint::{Seat, Stint};
use super::upkeep::Upkeep;
use crate::execution::{Asker, ExecutionJob, with_ledger};
use crate::ordering::{CoreEvent, EpochEvent};
use crate::process::{EvidenceReport, Identity, NO_PLACE, NodeError, Report};
use crate::serving::Standing;
use outvote_ledger::{ExecutionError, Ledger};
use outvote_replica::{Entry, Found, Record, entry};
use outvote_types::{Epoch, ToLedger};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

/// How often time-based maintenance runs.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// The pause after a wakeup by gossip, which limits the work that peers can cause (B3).
const PAUSE: Duration = Duration::from_millis(2);

/// A node's role relative to the current committee.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Member,
    /// A member that still lacks the state at the start of its epoch, or the proofs of membership
    /// changes.
    Behind,
    Newcomer,
    Former,
}

impl Role {
    /// Returns the role of a node whose consensus core is not running.
    fn outside(seat: &Seat, identity: &Identity) -> Self {
        match identity.me {
            NO_PLACE if identity.lineage.base().former_keys.contains(&seat.own().consensus_key) => {
                Self::Former
            }
            NO_PLACE => Self::Newcomer,
            _ => Self::Behind,
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Member => "member",
            Self::Behind => "behind",
            Self::Newcomer => "newcomer",
            Self::Former => "former",
        }
    }
}

/// The task that stops and starts the per-epoch runtimes (stints).
pub(super) struct Epochs {
    seat: Arc<Seat>,
    /// The newest log, while the log thread does not own it.
    log: Option<OpenLog>,
    /// Events from the current stint.
    events: mpsc::UnboundedReceiver<EpochEvent>,
    upkeep: Upkeep,
    /// The lying behaviour of a demo replica, which is carried over to the next epoch.
    behaviour: Option<String>,
}

impl Epochs {
    pub(super) fn new(seat: Seat, log: OpenLog, away: Away) -> Self {
        let (seat, events) = (Arc::new(seat), mpsc::unbounded_channel().1);
        Self { upkeep: Upkeep::new(&seat, away), seat, log: Some(log), events, behaviour: None }
    }

    /// Supervises each stint and starts the next one, until the node stops.
    pub(super) async fn run(mut self) {
        let error = loop {
            if let Err(error) = self.next_stint().await {
                break error;
            }
        };
        self.seat.ends.fail(error);
    }

    async fn next_stint(&mut self) -> Result<(), NodeError> {
        let later = self.until_stint_ends().await?;
        let seat = Arc::clone(&self.seat);
        if let Some((identity, names)) = later.clone() {
            // Save the proof first, because a restart relies on it. This also gives the replica
            // time to send its last messages.
            blocking(&seat, move |seat| {
                seat.logs.folder.raise_version()?;
                save_present(&seat.home, &identity, &names)
            })
            .await?;
        }
        self.stop_stint().await?;
        if let Some((identity, _)) = later {
            tracing::info!(epoch = identity.lineage.epoch().0, "the members have changed");
            let standing = Role::outside(&seat, &identity).name();
            let evidence = self.carry_evidence_over(&identity).await?;
            let report = Report { standing, evidence, ..Report::initial(&identity.committee, identity.me) };
            // Publish the identity before the report, so that a task woken by the report sees the
            // new committee.
            seat.state.identities.push(identity);
            seat.state.status.change(|old| {
                *old = report;
                true
            });
        }
        self.begin_stint(false).await
    }

    /// X4: saves the evidence in a log whose epoch has ended, before that log can be deleted.
    /// Returns all earlier evidence against the members of `identity`'s committee.
    async fn carry_evidence_over(&mut self, identity: &Identity) -> Result<Vec<EvidenceReport>, NodeError> {
        let lineage = Arc::clone(&identity.lineage);
        let ended =
            self.log.as_ref().map(|log| evidence_files::of_ended_log(log, &lineage)).unwrap_or_default();
        blocking(&self.seat, move |seat| evidence_files::carry_over(seat, &lineage, &ended)).await?;
        Ok(self.seat.state.past_evidence.against_members(identity))
    }

    /// Runs maintenance until the current stint must end. If a new epoch begins, returns the node's
    /// next identity and the members' machine names. Returns `None` if the node has caught up
    /// within the same epoch.
    async fn until_stint_ends(&mut self) -> Result<Option<(Arc<Identity>, Vec<String>)>, NodeError> {
        let seat = Arc::clone(&self.seat);
        let (board, epoch) = (&seat.state.changes, seat.state.identity().lineage.epoch());
        let (mut versions, mut hearings) = (board.versions(), board.hearings());
        loop {
            let mut wait = LOOK_EVERY;
            {
                let mut known = board.known();
                if known.lineage.epoch() > epoch {
                    wait = known.follows_at.saturating_duration_since(std::time::Instant::now());
                    if wait.is_zero() {
                        known.followed = known.lineage.epoch();
                        let (key, handovers) =
                            (seat.own().consensus_key, seat.state.identity().handovers.clone());
                        let names = known.addresses.file_of(known.lineage.present()).1;
                        return Ok(Some((Arc::new(identity_in(&known, &key, handovers, &seat.home)), names)));
                    }
                }
            }
            self.upkeep.look(&seat).await?;
            tokio::select! {
                biased;
                Some(event) = self.events.recv() => match event {
                    EpochEvent::Ended(proof) => board.on_ended(&proof),
                    EpochEvent::Stable(certificate) => board.on_stable(epoch, certificate),
                    EpochEvent::CaughtUp => return Ok(None),
                },
                _ = versions.changed() => {}
                _ = hearings.changed() => tokio::time::sleep(PAUSE).await,
                () = tokio::time::sleep(wait) => {}
            }
        }
    }

    /// H13: stops the current stint. No message of the old epoch is sent after this.
    async fn stop_stint(&mut self) -> Result<(), NodeError> {
        let Seat { state, ends, .. } = &*self.seat;
        let log = match ends.take_stint() {
            Some(stint) => stint.stop().await,
            None => None,
        };
        state.policy.rest();
        state.changes.known().own.entered = None;
        if self.log.is_none() {
            // Without a log, the log thread has failed and the node is stopping.
            let Some(log) = log else { return std::future::pending().await };
            let (epoch, recovered) = (state.identity().lineage.epoch(), log.legacy()?);
            self.log = Some(OpenLog { epoch, log, recovered });
            let own = |report: &Report| {
                report.replicas.get(usize::from(report.me)).map(|own| own.behaviour.clone())
            };
            self.behaviour = state.status.read(own).filter(|behaviour| behaviour != "honest");
            self.upkeep.note_absences(&self.seat);
        }
        Ok(())
    }

    /// Starts the first stint of this process.
    pub(super) async fn start(&mut self) -> Result<(), NodeError> {
        let identity = Arc::clone(self.seat.state.identity());
        let evidence = self.carry_evidence_over(&identity).await?;
        self.seat.state.status.change(|report| {
            report.evidence = evidence;
            true
        });
        self.begin_stint(true).await
    }

    /// Starts the next stint, either as a member or without a consensus core.
    async fn begin_stint(&mut self, is_first: bool) -> Result<(), NodeError> {
        let (seat, Some(log)) = (Arc::clone(&self.seat), self.log.take()) else { return Ok(()) };
        let lineage = Arc::clone(&seat.state.identity().lineage);
        let (epoch, base, key) = (lineage.epoch(), lineage.base(), seat.own().consensus_key);
        if is_first {
            let newest = log.epoch;
            blocking(&seat, move |seat| seat.logs.close_before(newest)).await?;
        }
        let mut log = finish_from_log(&seat, log).await?;
        let border = base.clone();
        let (state, executed) = ledger(&seat, move |ledger| {
            Ok((durable_state(ledger, &border)?, executed_in(ledger.executor())))
        })
        .await;
        let (events, told) = mpsc::unbounded_channel();
        self.events = told;
        let mut stint = Stint::default();
        let started = loop {
            let found = Found { state, log: Some(log.epoch), may_vote: log.may_vote() };
            match entry(lineage.present(), &base, &key, found) {
                Entry::Enter { promise, .. } => {
                    let executed = executed.clone();
                    log =
                        blocking(&seat, move |seat| seat.logs.enter(log, (epoch, promise), executed)).await?;
                }
                // Copying has advanced the state since the log was read, so read the log again.
                Entry::Run { .. }
                    if !is_first && log.recovered.executed != (executed.sequence, executed.id) =>
                {
                    let executed = executed.clone();
                    log = blocking(&seat, move |seat| seat.logs.read_again(log, executed)).await?;
                }
                Entry::Run { .. } => break self.run_replica(&mut stint, log, events),
                other => {
                    break self.stay_outside(
                        &mut stint,
                        log,
                        (other != Entry::LacksProofs).then_some(events),
                    );
                }
            }
        };
        // Register the stint even if it started only partly, so that it stops with the node.
        seat.ends.set_stint(stint);
        started
    }

    fn run_replica(
        &mut self,
        stint: &mut Stint,
        log: OpenLog,
        events: mpsc::UnboundedSender<EpochEvent>,
    ) -> Result<(), NodeError> {
        for record in &log.recovered.records {
            if let Record::Stable(certificate) | Record::Installed { certificate, .. } = record {
                self.seat.state.changes.on_stable(log.epoch, certificate.clone());
            }
        }
        self.take_role(Role::Member, log.may_vote(), Some(log.epoch));
        self.seat.start_replica(stint, log, events)?;
        if let Some((behaviour, core)) = self.behaviour.take().zip(stint.core()) {
            core.send(CoreEvent::Behave { behaviour, answer: Box::new(drop) });
        }
        Ok(())
    }

    /// Starts a stint without a consensus core. If `events` is `None`, the node copies nothing,
    /// because its state may be ahead of the proofs that it has.
    fn stay_outside(
        &mut self,
        stint: &mut Stint,
        log: OpenLog,
        events: Option<mpsc::UnboundedSender<EpochEvent>>,
    ) -> Result<(), NodeError> {
        let seat = Arc::clone(&self.seat);
        let role = if events.is_some() { Role::outside(&seat, seat.state.identity()) } else { Role::Behind };
        match role {
            Role::Former => {
                tracing::info!(
                    "this replica is no longer a member, and serves the others until they have the state"
                );
            }
            Role::Newcomer if !log.may_vote() => tracing::error!(
                "this machine can never become a member, because the voting state that `outvote init` wrote to its data/ directory \
                 is lost. Put the original files back, or run `outvote init` with a new directory and have that identity proposed"
            ),
            Role::Newcomer => tracing::info!(
                code = crate::serving::newcomer_code(&seat.own()),
                "this machine is not a member yet: a member must propose it with `outvote committee add` \
                 or `replace`"
            ),
            _ => tracing::info!(
                "the committee changed while this replica was behind; fetching the missing blocks"
            ),
        }
        let may_vote = log.may_vote();
        self.log = Some(log);
        self.take_role(role, may_vote, None);
        let Some(events) = events.filter(|_| role != Role::Former) else {
            return seat.start_outside(stint, None);
        };
        let (copier, told) = mpsc::unbounded_channel();
        seat.start_outside(stint, Some(copier))?;
        stint.add_task(&seat.ends, Copier::new(Arc::clone(&seat), told).run(events));
        Ok(())
    }

    fn take_role(&mut self, role: Role, may_vote: bool, entered: Option<Epoch>) {
        self.seat.state.changes.known().own = Standing { may_vote, entered };
        self.seat.state.status.change(|report| {
            (report.standing, report.entered) =
                (role.name(), entered.map(|_| report.me).into_iter().collect());
            true
        });
        self.upkeep.begin(&self.seat, role);
    }
}

/// If the log belongs to an epoch that has ended, executes its remaining blocks up to that epoch's
/// final block.
async fn finish_from_log(seat: &Arc<Seat>, log: OpenLog) -> Result<OpenLog, NodeError> {
    let lineage = &seat.state.identity().lineage;
    let Some(proof) = lineage.proofs().iter().find(|proof| proof.epoch() == Some(log.epoch)).cloned() else {
        return Ok(log);
    };
    let executed = ledger(seat, |ledger| Ok(ledger.executor().executed_id())).await;
    let (blocks, log) = blocking(seat, move |_| Ok((log.blocks_to(&proof, executed), log))).await?;
    for block in blocks.into_iter().flatten() {
        // Sending fails only if the node is stopping.
        let _ = seat.execution.send(ExecutionJob::Step(ToLedger::Ordered(block).into()));
    }
    Ok(log)
}

/// Runs `work` on the execution thread. If it fails, the node stops and this function never
/// returns.
pub(super) async fn ledger<T: Send + 'static>(
    seat: &Seat,
    work: impl FnOnce(&mut Ledger<Asker>) -> Result<T, ExecutionError> + Send + 'static,
) -> T {
    match with_ledger(&seat.execution, work).await {
        Some(found) => found,
        None => std::future::pending().await,
    }
}

/// Runs disk I/O on a blocking thread. The data directory stays locked until `work` has finished.
pub(super) async fn blocking<T: Send + 'static>(
    seat: &Arc<Seat>,
    work: impl FnOnce(&Seat) -> Result<T, NodeError> + Send + 'static,
) -> Result<T, NodeError> {
    let seat = Arc::clone(seat);
    tokio::task::spawn_blocking(move || work(&seat)).await.unwrap_or(Err(NodeError::Panicked))
}
