//! The core thread, which owns the replica's state machine. It feeds in events and performs the
//! resulting actions, but does no disk I/O or bulk cryptography.

use super::EpochEvent;
use super::core_report::CoreReport;
use super::frame_queue::PeerFeedback;
use super::inbox::{CoreEvent, CoreSender, Inbox, Round};
use super::log_queue::LogQueue;
use super::logs::last_replayed;
use super::operator_log;
use super::reachability::Reachability;
use crate::execution::{ExecutionJob, FetchQueues, PeerFetch};
use crate::process::{BlockClock, Clock, DemoBehaviour, DiskWatch, NodeError, RetentionHold, Workers};
use crate::serving::{DispatcherJob, DispatcherSender, Recorder, SharedAdmission};
use outvote_admission::Load;
use outvote_crypto::Scheme;
use outvote_ledger::Input;
use outvote_replica::{
    Action, Config, Event, InProgress, Note, Recipients, Recovered, Replica, Space, Tunables, is_perishable,
};
use outvote_transport::PeerSender;
use outvote_types::{Fetch, Instant, Quorum, ReplicaId, Sequence, ToLedger};
use std::pin::pin;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::Duration;
use std::vec::IntoIter;
use tokio::sync::mpsc::UnboundedSender;

/// The minimum interval between updates of the status report, in microseconds.
const REPORT_EVERY_US: u64 = 100_000;
/// The maximum time that the thread sleeps when no timer is due.
const LONGEST_SLEEP: Duration = Duration::from_millis(500);
/// The time slice for one peer's frames, in microseconds. The frame in progress when it expires is
/// still completed.
const TURN_US: u64 = 1_000;
/// The time budget for all peers' frames in one round, in microseconds. Client requests and network
/// I/O are served between rounds.
const ROUND_US: u64 = 2_000;

/// The channels through which the core performs the replica's actions.
pub(crate) struct CoreOutputs {
    pub(crate) log: LogQueue,
    pub(crate) execution: Sender<ExecutionJob>,
    pub(crate) fetches: Arc<FetchQueues>,
    pub(crate) dispatcher: DispatcherSender,
    pub(crate) links: PeerSender,
    /// True if an urgent frame was queued and the connection tasks have not run since.
    pub(crate) has_urgent: bool,
    pub(crate) workers: Workers,
    /// The channel on which the verification workers return results to this thread.
    pub(crate) core: CoreSender,
    pub(crate) epoch: UnboundedSender<EpochEvent>,
    pub(crate) retention: Arc<RetentionHold>,
    pub(crate) admission: Arc<SharedAdmission>,
}

impl CoreOutputs {
    fn send_to_ledger(&self, mut message: ToLedger) {
        if let ToLedger::Stable { certificate, retain_from } = &mut message {
            *retain_from = self.retention.on_stable(*retain_from);
            drop(self.epoch.send(EpochEvent::Stable(certificate.clone())));
        }
        if let ToLedger::Ordered(ordered) = &message {
            self.admission.note_committed(ordered);
        }
        match message {
            // B3: peers' block requests go to the answer thread, so that they and block execution
            // do not delay each other. State requests go to the executor, which knows the available
            // checkpoints.
            ToLedger::Serve { to, fetch }
                if !matches!(fetch, Fetch::Manifest { .. } | Fetch::Bucket { .. }) =>
            {
                self.fetches.ask(to, PeerFetch::Blocks(fetch));
            }
            message => drop(self.execution.send(ExecutionJob::Step(Input::FromOrdering(message)))),
        }
    }
}

/// The replica's state machine and the resources needed to perform its actions.
pub(crate) struct CoreThread {
    replica: Replica,
    lies: DemoBehaviour,
    sinks: CoreOutputs,
    report: CoreReport,
    /// In a demo cluster, records the messages that this replica receives.
    recorder: Option<Arc<Recorder>>,
    disk: Arc<DiskWatch>,
    /// True if the disk was stuck at the last check.
    is_disk_stuck: bool,
    /// True if the disk was stuck or full at the last check.
    is_disk_unusable: bool,
    /// The level of the disk space at the last check.
    space: Space,
    /// True if a new view has begun and clients must be notified.
    has_news_for_clients: bool,
    /// The last block that is replayed from the log.
    replay_until: Sequence,
    /// The caller that waits for the peers to be told of the shutdown (D10, E27).
    leaving: Option<tokio::sync::oneshot::Sender<()>>,
    clock: Clock,
    block_clock: BlockClock,
    reachability: Reachability,
}

/// The dependencies of a `CoreThread`, apart from the replica itself.
pub(crate) struct CoreParts {
    pub(crate) sinks: CoreOutputs,
    pub(crate) report: CoreReport,
    pub(crate) recorder: Option<Arc<Recorder>>,
    pub(crate) disk: Arc<DiskWatch>,
    pub(crate) clock: Clock,
    pub(crate) block_clock: BlockClock,
}

impl CoreThread {
    /// Recovers the replica from its log, and returns it with its initial actions.
    pub(crate) fn recover(
        tunables: Tunables,
        recovered: Recovered,
        scheme: &Arc<dyn Scheme>,
        parts: CoreParts,
    ) -> (Self, Vec<Action>) {
        let CoreParts { sinks, report, recorder, disk, clock, block_clock } = parts;
        report.show_proofs(&recovered.records);
        let committee = report.identity.committee.committee.clone();
        let me = report.identity.me;
        let reachability = Reachability::new(me, committee.members.len());
        let config = Config { committee, base: report.identity.lineage.base(), me, tunables };
        let replay_until = last_replayed(&recovered);
        let now = clock.now();
        let (replica, first) =
            Replica::recover(config, recovered, Arc::clone(scheme), now, block_clock.wall(now));
        // Set the reply policy now, because the lookup thread may start before the core and is not
        // notified later that it may reply.
        report.policy.update_from(&replica);
        let lies = DemoBehaviour::new(&report.identity, scheme);
        let core = Self {
            replica,
            lies,
            sinks,
            report,
            recorder,
            disk,
            is_disk_stuck: false,
            is_disk_unusable: false,
            space: Space::Enough,
            has_news_for_clients: false,
            leaving: None,
            clock,
            block_clock,
            reachability,
            replay_until,
        };
        (core, first)
    }

    /// Performs the initial actions. They queue the log's committed blocks for replay. Those that
    /// do not fit into the execution queue (E10) follow later, so queries must wait for them.
    pub(crate) fn begin(&mut self, first: Vec<Action>) {
        // Sending fails only if the node is stopping.
        let _ = self.sinks.execution.send(ExecutionJob::Replay(self.replay_until));
        self.act(self.clock.now(), first);
        self.renew_report();
    }

    /// Runs until told to stop. The connections that share this thread perform their I/O between
    /// rounds.
    pub(super) async fn run(mut self, mut inbox: Inbox) -> Result<(), NodeError> {
        let mut reported_at = Instant(0);
        let mut round = Round::default();
        let mut alarm = pin!(tokio::time::sleep(LONGEST_SLEEP));
        loop {
            let due = tokio::time::Instant::now() + self.sleep(&inbox);
            // Reset the timer only if it has fired or must fire earlier. An occasional spurious
            // wakeup is cheaper than a reset for every vote.
            if due < alarm.deadline() || alarm.is_elapsed() {
                alarm.as_mut().reset(due);
            }
            let mut has_fired = false;
            tokio::select! {
                biased;
                is_notified = inbox.fill(&mut round) => if !is_notified { return Ok(()) },
                () = alarm.as_mut() => has_fired = true,
            }
            if !self.ingest(&mut round, &mut inbox)? {
                return Ok(());
            }
            self.round(&mut round, &mut inbox).await;
            if let Some(result) = self.leaving.take_if(|_| self.replica.has_announced_shutdown()) {
                // The caller may have stopped waiting.
                let _ = result.send(());
            }
            let now = self.clock.now();
            let has_news = std::mem::take(&mut self.has_news_for_clients);
            if has_news || now.since(reported_at) >= REPORT_EVERY_US {
                reported_at = now;
                self.check_disk();
                self.check_peers(now);
                self.renew_report();
            }
            if has_news {
                let _ = self.sinks.dispatcher.send(DispatcherJob::Entered);
            }
            // Yield to the connection tasks on this thread. If the loop is about to wait for input,
            // they will run anyway.
            if has_fired || !inbox.is_empty() {
                tokio::task::yield_now().await;
            }
        }
    }

    fn sleep(&self, inbox: &Inbox) -> Duration {
        let due = [self.replica.wake_at(), self.lies.wake_at(), self.sinks.log.due(), inbox.frames.wake_at()];
        let due = due.into_iter().flatten().min();
        due.map_or(LONGEST_SLEEP, |at| self.clock.until(at).min(LONGEST_SLEEP))
    }

    /// Logs changes in the peers' reachability, and redials the silent ones.
    fn check_peers(&mut self, now: Instant) {
        for (peer, presence) in self.reachability.poll(now) {
            operator_log::log_reachability(peer, presence);
        }
        while let Some(peer) = self.reachability.next_redial() {
            // A simulated partition discards frames that the connection did deliver.
            if !self.report.is_cut_off(peer) {
                self.sinks.links.redial(peer);
            }
        }
    }

    fn renew_report(&self) {
        self.report.renew(&self.replica, self.lies.name(), &self.reachability);
    }

    /// Handles the events from this node's other threads, and puts peers' frames into the fair
    /// queue. Returns false if the core must stop.
    fn ingest(&mut self, round: &mut Round, inbox: &mut Inbox) -> Result<bool, NodeError> {
        for event in round.events.drain(..) {
            match event {
                CoreEvent::Replica(event) => {
                    self.step(*event);
                }
                CoreEvent::Frames { peer, .. } if self.report.is_cut_off(peer) => {}
                CoreEvent::Frames { peer, frames, hold } => {
                    self.reachability.on_message(peer);
                    // D29: to the protocol, a full disk is a loss of messages.
                    if !self.report.status.space.is_full() {
                        inbox.frames.push(peer, frames, hold);
                    }
                }
                CoreEvent::Link { peer, up } => {
                    if !up {
                        inbox.frames.forget(peer);
                    }
                    self.reachability.on_link(peer, up);
                    let is_reachable = self.reachability.reaches(peer);
                    self.report.status.change_entry(peer, |entry| entry.reachable = is_reachable);
                    self.step(Event::Link { peer, up });
                }
                CoreEvent::Duplicate(peer) => self.report.record_duplicate(peer),
                CoreEvent::Younger { shown_by, earlier_us } => {
                    return Err(NodeError::RunsTwice { shown_by, earlier_s: earlier_us / 1_000_000 });
                }
                CoreEvent::Behave { behaviour, answer } => {
                    let verdict = self.lies.switch(&behaviour);
                    if verdict.is_ok() {
                        let _ = self.sinks.dispatcher.send(DispatcherJob::Behave(behaviour.clone()));
                        tracing::warn!(behaviour, "this replica's demo behaviour was changed");
                        self.renew_report();
                    }
                    answer(verdict);
                }
                CoreEvent::Leave(result) => {
                    self.step(Event::Stopping);
                    self.leaving = Some(result);
                }
                CoreEvent::Stop => return Ok(false),
            }
        }
        Ok(true)
    }

    /// Runs one round: processes peers' frames, clients' requests and due timers.
    async fn round(&mut self, round: &mut Round, inbox: &mut Inbox) {
        if inbox.frames.has_turns() {
            self.yield_now().await;
        }
        self.process_peer_frames(inbox);
        if !round.held.is_empty() {
            let held = round.held.drain(..).map(|(since, request)| (self.clock.time_of(since), request));
            self.step(Event::HeldRequests(held.collect()));
        }
        if !round.requests.is_empty() {
            self.yield_now().await;
            // Submit the requests together, so that they share one proposal and one pass through
            // the protocol's rules.
            self.step(Event::Requests(std::mem::take(&mut round.requests)));
        }
        let now = self.clock.now();
        if self.replica.wake_at().is_some_and(|at| at <= now)
            || self.lies.wake_at().is_some_and(|at| at <= now)
        {
            self.step(Event::Tick);
        }
        if self.sinks.log.due().is_some_and(|at| at <= now) {
            self.sinks.log.hand_over();
        }
        if !self.sinks.has_urgent {
            self.replica.sign_ahead();
        }
        let InProgress { pooled, pooled_bytes, unexecuted, operations, pooled_max } =
            self.replica.requests_in_progress();
        let relay_after_us = self.replica.request_hold_us();
        let commit_us = self.replica.commit_time_us();
        let load =
            Load { pooled, pooled_bytes, unexecuted, operations, pooled_max, relay_after_us, commit_us };
        self.sinks.admission.note_load(load);
        round.done.clear();
        // All queued frames are transmitted before the next round starts.
        self.sinks.has_urgent = false;
    }

    /// If an urgent frame is queued, yields so that it is transmitted before more input is
    /// processed. A vote can reach a peer in less time than one signature check takes here.
    async fn yield_now(&mut self) {
        if std::mem::take(&mut self.sinks.has_urgent) {
            tokio::task::yield_now().await;
        }
    }

    /// B3: processes peers' frames round-robin within a time budget, so that no peer can delay
    /// other work for long.
    fn process_peer_frames(&mut self, inbox: &mut Inbox) {
        let started = self.clock.now();
        inbox.frames.wake(started);
        loop {
            let now = self.clock.now();
            if self.sinks.has_urgent
                || now.since(started) >= ROUND_US
                || !inbox.frames.serve(now, |from, frames| self.process_time_slice(now, from, frames))
            {
                return;
            }
        }
    }

    /// Processes one peer's frames for one time slice. With no frames, it only returns the peer's
    /// status.
    fn process_time_slice(
        &mut self,
        started: Instant,
        from: ReplicaId,
        frames: &mut IntoIter<Vec<u8>>,
    ) -> PeerFeedback {
        let mut now = started;
        while !self.sinks.has_urgent
            && now.since(started) < TURN_US
            && self.replica.accepts_more(from)
            && let Some(bytes) = frames.next()
        {
            now = self.step(Event::Frame { from, bytes });
        }
        let bad = self.replica.bad_signatures(from);
        let is_full = !self.replica.accepts_more(from);
        PeerFeedback { bad, is_full }
    }

    /// D28, D29: a replica whose disk is stuck or full does not lead.
    fn check_disk(&mut self) {
        self.report_stuck_disk();
        let space = self.report.status.space.level();
        if std::mem::replace(&mut self.space, space) != space {
            self.step(Event::Space(space));
        }
        let is_unusable = self.is_disk_stuck || self.report.status.space.is_full();
        if std::mem::replace(&mut self.is_disk_unusable, is_unusable) != is_unusable {
            self.step(Event::Disk { is_stuck: is_unusable });
        }
    }

    fn report_stuck_disk(&mut self) {
        let stuck = self.disk.stuck();
        if stuck.is_some() == self.is_disk_stuck {
            return;
        }
        self.is_disk_stuck = stuck.is_some();
        match stuck {
            Some((writer, waits)) => tracing::error!(
                file = writer.file(),
                seconds = waits.as_secs(),
                "a disk write is stalled: until it finishes, this replica does not lead, and holds back \
                 the messages, such as votes, that must be written to disk before they are sent"
            ),
            None => tracing::warn!("the stalled disk write has finished; this replica is resuming"),
        }
        let is_stuck = self.is_disk_stuck;
        self.report.status.change_entry(self.report.identity.me, |own| own.disk_stuck = is_stuck);
    }

    /// Passes one event to the replica and performs the resulting actions. Returns the time at
    /// which the step began.
    fn step(&mut self, event: Event) -> Instant {
        let now = self.clock.now();
        if let Some(recorder) = &self.recorder
            && let Event::Frame { from, bytes } = &event
        {
            recorder.record_frame(Clock::wall(), self.report.identity.me, *from, bytes);
        }
        let actions = match self.lies.on_event(now, event) {
            Some(event) => self.replica.step(now, self.block_clock.wall(now), event),
            None => Vec::new(),
        };
        self.act(now, actions);
        now
    }

    fn act(&mut self, now: Instant, actions: Vec<Action>) {
        // Update the reply policy first, because the actions may deliver a block that clients are
        // waiting for.
        self.report.policy.update_from(&self.replica);
        for action in self.lies.distort(now, actions) {
            self.perform(now, action);
        }
        // The replica is withholding messages until a write is durable, and that write may still be
        // buffered in the log queue.
        if self.replica.withheld() > 0 {
            self.sinks.log.hand_over();
        }
    }

    fn perform(&mut self, now: Instant, action: Action) {
        let out = &mut self.sinks;
        // Send errors are ignored, because a closed channel means that the node is stopping.
        match action {
            Action::Write { ticket, records } => out.log.write(now, ticket, records),
            Action::Send { to, urgent, frame } => {
                out.has_urgent |= urgent;
                match to {
                    Recipients::Others if is_perishable(&frame) => out.links.send_perishable(None, &frame),
                    Recipients::One(peer) if is_perishable(&frame) => {
                        out.links.send_perishable(Some(peer), &frame)
                    }
                    Recipients::Others => out.links.send_to_others(urgent, &frame),
                    Recipients::One(peer) => out.links.send(peer, urgent, frame),
                    Recipients::Myself => {}
                }
            }
            Action::Verify { job, from, checks } => {
                let core = out.core.clone();
                let on_verdicts = move |verdicts| {
                    let _ = core.send(CoreEvent::replica(Event::Checked { job, verdicts }));
                };
                out.workers.verify_of_members(from, checks, Box::new(on_verdicts));
            }
            Action::ToLedger(message) => out.send_to_ledger(message),
            Action::Ended(proof) => drop(out.epoch.send(EpochEvent::Ended(proof))),
            Action::Refuse { session, nonce, busy } => {
                drop(out.dispatcher.send(DispatcherJob::Refuse { session, nonce, busy }));
            }
            Action::Accuse { evidence, charge } => {
                tracing::warn!(
                    accused = charge.accused.0,
                    rule = charge.rule.describe(),
                    view = charge.view.0,
                    sequence = charge.sequence.0,
                    "proof of misbehaviour"
                );
                self.report.accuse(&evidence, &charge);
            }
            Action::Note(note) => {
                // R8: if one reply suffices, clients talk only to the leader, so they must be told
                // explicitly about a new leader.
                let committee = &self.report.identity.committee.committee;
                self.has_news_for_clients |= matches!(note, Note::Entered { .. })
                    && committee.quorum().is_ok_and(Quorum::one_answer_suffices);
                self.report.record_note(&note);
                operator_log::log_note(&note);
                if let Some(recorder) = &self.recorder {
                    recorder.note(Clock::wall(), self.report.identity.me, &note);
                }
            }
        }
    }
}
