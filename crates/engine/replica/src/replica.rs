//! The replica's event loop: `intake` verifies, the protocol (`rules`) decides, and `outgoing`
//! persists, signs and sends.

use crate::action::Action;
use crate::counters::Counters;
use crate::declarer::Declarer;
use crate::delegation::Delegation;
use crate::event::Event;
use crate::frame::Frame;
use crate::gate::{Gate, Outgoing};
use crate::intake::{Arrival, Intake, UNKNOWN_JOB};
use crate::signer::Signer;
use crate::state_fetches::{Refusal, StateFetches};
use crate::ticker::Ticker;
use outvote_crypto::{Checker, Rejected, Scheme};
use outvote_protocol::{Config, Draft, InProgress, Input, Note, Output, Recipients, Recovered, Status};
use outvote_types::checkpoint::{FIRST_CHECKPOINT_REQUEST_NONCE, FIRST_TICK_NONCE};
use outvote_types::logic::Made;
use outvote_types::{
    Data, Domain, Epoch, FromLedger, Instant, Message, Quorum, ReplicaId, Sequence, ToLedger, Verified,
    WallTime,
};
use std::collections::VecDeque;
use std::sync::Arc;

const NOT_REQUESTED: &str = "C10: the data was not requested";

/// The monotonic and wall-clock time of a step.
#[derive(Clone, Copy)]
pub(crate) struct StepTime {
    pub(crate) now: Instant,
    pub(crate) wall: WallTime,
}

/// A complete replica without sockets, disk or threads, which turns events into actions.
pub struct Replica {
    pub(crate) rules: outvote_protocol::Replica,
    pub(crate) intake: Intake,
    pub(crate) gate: Gate,
    pub(crate) signer: Signer,
    pub(crate) fetches: StateFetches,
    ticker: Ticker,
    declarer: Declarer,
    /// A checkpoint request that the ledger has asked for, and that is not submitted yet.
    owes_checkpoint_request: bool,
    /// The signing domain for requests.
    clients: Domain,
    pub(crate) me: ReplicaId,
    pub(crate) quorum: Quorum,
    pub(crate) epoch: Epoch,
    /// The sequence number at which the current epoch starts.
    base: Sequence,
    pub(crate) has_ended: bool,
    pub(crate) counters: Counters,
    /// A reusable buffer for encoding small messages.
    pub(crate) scratch: Vec<u8>,
    /// The protocol's outputs that have not been processed yet. Empty after each step.
    pub(crate) work: VecDeque<Output>,
    has_stepped: bool,
    /// Whether the last step only discarded a useless frame.
    was_idle: bool,
}

impl Replica {
    /// Starts a replica from the data on its disk, and returns it with its initial actions.
    /// `recovered` must cover the whole log, because nothing may be sent before that has been read
    /// (D11).
    ///
    /// `scheme` holds this replica's signing key.
    #[must_use]
    pub fn recover(
        config: Config,
        recovered: Recovered,
        scheme: Arc<dyn Scheme>,
        now: Instant,
        wall: WallTime,
    ) -> (Self, Vec<Action>) {
        let me = config.me;
        let committee = config.committee.clone();
        let Ok(quorum) = committee.quorum() else {
            unreachable!("the committee is too small or too large, which loading it should have detected");
        };
        assert!(
            committee.member(me).is_some_and(|member| member.consensus_key == scheme.public_key()),
            "the key is not the one that the committee lists for this replica"
        );
        let base = config.base.sequence;
        let checker = Checker::from_base(committee.clone(), config.base.clone(), Arc::clone(&scheme));
        let delegation = Delegation::new(&config.tunables, quorum.n());
        let (rules, outputs) = outvote_protocol::Replica::recover(config, recovered, now, wall);
        let mut replica = Self {
            rules,
            intake: Intake::new(checker, Arc::clone(&scheme), delegation, me),
            gate: Gate::default(),
            signer: Signer::new(scheme, committee.domain(), me),
            fetches: StateFetches::default(),
            ticker: Ticker::default(),
            declarer: Declarer::default(),
            owes_checkpoint_request: false,
            clients: Domain::clients(&committee.cluster_id()),
            me,
            quorum,
            epoch: committee.epoch(),
            base,
            has_ended: false,
            counters: Counters::default(),
            scratch: Vec::new(),
            work: VecDeque::from(outputs),
            has_stepped: false,
            was_idle: false,
        };
        let mut actions = Vec::new();
        replica.process_outputs(StepTime { now, wall }, &mut actions);
        (replica, actions)
    }

    /// Processes one event and returns the resulting actions. It never fails or blocks.
    #[must_use]
    pub fn step(&mut self, now: Instant, wall: WallTime, event: Event) -> Vec<Action> {
        self.step_into(now, wall, event, Vec::new())
    }

    /// Like `step`, but reuses the allocation of `actions`, which must be empty.
    #[must_use]
    pub fn step_into(
        &mut self,
        now: Instant,
        wall: WallTime,
        event: Event,
        mut actions: Vec<Action>,
    ) -> Vec<Action> {
        debug_assert!(actions.is_empty(), "these actions belong to another step");
        let at = StepTime { now, wall };
        self.was_idle = false;
        self.intake.now = now;
        match event {
            Event::Frame { from, bytes } => self.on_frame(at, from, Frame::Own(bytes), &mut actions),
            Event::Shared { from, frame } => self.on_frame(at, from, Frame::Shared(frame), &mut actions),
            Event::Requests(requests) => {
                requests.iter().for_each(|request| self.intake.remember(request));
                self.feed(at, Input::Requests(requests), &mut actions);
            }
            Event::HeldRequests(requests) => {
                requests.iter().for_each(|(_, request)| self.intake.remember(request));
                self.feed(at, Input::HeldRequests(requests), &mut actions);
            }
            Event::Change(control) => self.feed(at, Input::Change(control), &mut actions),
            Event::Checked { job, verdicts } if self.intake.deferred.has_job(job) => {
                self.on_deferred_checked(at, job, &verdicts, &mut actions);
            }
            Event::Checked { job, verdicts } => match self.intake.checked(job, verdicts, &self.rules) {
                Some(from) => self.drain(at, from, &mut actions),
                None => ignore(self.me, UNKNOWN_JOB, &mut actions),
            },
            Event::Durable(ticket) => {
                // Queue the released messages ahead of any new outputs.
                let free = self.gate.open(ticket).into_iter();
                self.work.extend(free.map(|Outgoing { to, draft }| Output::Send { to, draft, after: None }));
                // Tell the protocol that the write is durable before those messages are looped back
                // to it.
                self.feed(at, Input::Durable(ticket), &mut actions);
            }
            Event::FromLedger(message) => self.on_ledger(at, message, &mut actions),
            Event::Link { peer, up } => self.feed(at, Input::Link { peer, up }, &mut actions),
            Event::Disk { is_stuck } => self.feed(at, Input::Disk { is_stuck }, &mut actions),
            Event::Space(space) => self.feed(at, Input::Space(space), &mut actions),
            Event::Stopping => self.feed(at, Input::Stopping, &mut actions),
            Event::Tick => {
                self.feed(at, Input::Tick, &mut actions);
                self.try_tick(at, &mut actions);
                self.try_declare(at, &mut actions);
                self.verify_overdue(at, &mut actions);
            }
        }
        self.try_request_checkpoint(at, &mut actions);
        self.has_stepped = true;
        self.counters.signatures_made = self.signer.signature_count();
        actions
    }

    /// Signs a COMMIT in advance if it is the only message waiting for the disk, so that it can be
    /// sent sooner afterwards. This is an optional optimisation for a caller that is otherwise
    /// idle.
    pub fn sign_ahead(&mut self) {
        // D17, D18: an observer must not sign votes.
        let waits = self.gate.only_commit();
        if let Some(vote) = waits.filter(|vote| self.rules.may_sign(&Draft::Commit(*vote))) {
            self.signer.sign_ahead(vote);
            self.counters.signatures_made = self.signer.signature_count();
        }
    }

    /// Returns true if the last step only discarded a useless frame. The status, the sizes and the
    /// wake-up time are then unchanged.
    #[must_use]
    pub const fn was_idle(&self) -> bool {
        self.was_idle
    }

    /// Returns when the next [`Event::Tick`] is due, if any.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        let own = [self.ticker.wake_at, self.declarer.wake_at, self.deferred_due()];
        own.into_iter().flatten().chain(self.rules.wake_at()).min()
    }

    /// Returns a summary of the replica's state for monitoring and tests.
    #[must_use]
    pub fn status(&self) -> Status {
        self.rules.status()
    }

    /// Returns true if this replica may send clients signed replies. This can change with each
    /// step.
    #[must_use]
    pub fn may_reply(&self) -> bool {
        self.rules.may_reply()
    }

    /// Returns an upper bound on the sequence numbers of the committed blocks for which this
    /// replica has voted COMMIT. This can change with each step.
    #[must_use]
    pub fn locked(&self) -> outvote_types::Sequence {
        self.rules.locked()
    }

    /// Returns true if the state is known to be wrong and is not repaired yet. This can change with
    /// each step.
    #[must_use]
    pub const fn is_diverged(&self) -> bool {
        self.rules.is_diverged()
    }

    /// Returns true once the replica has told its peers that it is shutting down. That can take a
    /// few steps after [`Event::Stopping`] (E27).
    #[must_use]
    pub const fn has_announced_shutdown(&self) -> bool {
        self.rules.has_announced_shutdown()
    }

    /// Returns true if the replica has slowed down because the cluster is idle (T9).
    #[must_use]
    pub fn is_quiet(&self) -> bool {
        self.rules.is_quiet()
    }

    /// Returns how long the caller may hold back a client's request, in microseconds (P16).
    #[must_use]
    pub fn request_hold_us(&self) -> u64 {
        self.rules.request_hold_us()
    }

    /// P14: returns the work that waits for consensus or for execution.
    #[must_use]
    pub const fn requests_in_progress(&self) -> InProgress {
        self.rules.requests_in_progress()
    }

    /// Returns the average time from a block's proposal to its commit, or 0 before the first one.
    #[must_use]
    pub const fn commit_time_us(&self) -> u64 {
        self.rules.commit_time_us()
    }

    /// Iterates over the peers' latest STATUS messages in replica order. They are unproven hints
    /// (C8).
    pub fn peer_statuses(&self) -> impl Iterator<Item = &outvote_types::Status> {
        self.rules.peer_statuses()
    }

    /// Returns the statistics collected since startup.
    #[must_use]
    pub const fn counters(&self) -> &Counters {
        &self.counters
    }

    /// Returns the total size of this peer's frames that are waiting for verification.
    #[must_use]
    pub fn waiting_bytes(&self, peer: ReplicaId) -> usize {
        self.intake.waiting_bytes(peer)
    }

    /// Returns true if another frame from this peer would be processed right away instead of only
    /// being queued. Otherwise the caller should keep the frame, because all queued frames are
    /// handled in a single step, which would delay other peers (B3).
    #[must_use]
    pub fn accepts_more(&self, peer: ReplicaId) -> bool {
        self.intake.accepts_more(peer)
    }

    /// Returns how many invalid signatures this peer has sent since startup. An honest replica
    /// forwards only verified messages, so the caller may throttle a peer that sends any (B3).
    #[must_use]
    pub fn bad_signatures(&self, peer: ReplicaId) -> u64 {
        self.intake.bad_signatures(peer)
    }

    /// Returns the number of outgoing messages that are waiting for the disk.
    #[must_use]
    pub const fn withheld(&self) -> usize {
        self.gate.count()
    }

    /// Panics if an internal invariant is violated. Tests can call this after any step.
    pub fn assert_invariants(&self) {
        self.rules.assert_invariants();
        self.intake.assert_invariants();
        self.gate.assert_invariants();
    }

    /// E15: submits a tick if one of the application's timers is due.
    fn try_tick(&mut self, at: StepTime, actions: &mut Vec<Action>) {
        if self.ticker.wake_at.is_none_or(|wake_at| wake_at > at.now) {
            return;
        }
        let status = self.rules.status();
        if self.ticker.poll(at, &status, status.leader == self.me) && !self.has_ended {
            let tick = self.signer.sign_tick(&self.clients, FIRST_TICK_NONCE, status.committed);
            self.feed(at, Input::OwnRequest(tick), actions);
        }
    }

    /// E24: submits the declaration of the program's logic if it is due.
    fn try_declare(&mut self, at: StepTime, actions: &mut Vec<Action>) {
        if self.declarer.wake_at.is_none_or(|wake_at| wake_at > at.now) {
            return;
        }
        let status = self.rules.status();
        // During a state transfer, the stable checkpoint may be far ahead of the committed block.
        let committed = status.committed.max(status.stable);
        if let Some(declaration) = self.declarer.poll(at.now, committed).filter(|_| !self.has_ended) {
            let made = Made { after: committed, at: at.wall.max(status.committed_time) };
            let request = self.signer.sign_declaration(&self.clients, declaration, made);
            self.feed(at, Input::OwnDeclaration(request), actions);
        }
    }

    /// C27: submits the checkpoint request that the ledger has asked for, as soon as this replica
    /// may submit ticks.
    fn try_request_checkpoint(&mut self, at: StepTime, actions: &mut Vec<Action>) {
        if !self.owes_checkpoint_request || self.has_ended {
            return;
        }
        let status = self.rules.status();
        if status.observer || status.diverged {
            return;
        }
        self.owes_checkpoint_request = false;
        self.was_idle = false;
        let request = self.signer.sign_tick(&self.clients, FIRST_CHECKPOINT_REQUEST_NONCE, status.committed);
        self.feed(at, Input::OwnRequest(request), actions);
    }

    fn on_ledger(&mut self, at: StepTime, message: FromLedger, actions: &mut Vec<Action>) {
        match message {
            FromLedger::Executed { .. }
            | FromLedger::PutOff { .. }
            | FromLedger::Debts(_)
            | FromLedger::Resubmit(_)
            | FromLedger::Previewed { .. }
            | FromLedger::Skipped { .. }
            | FromLedger::CheckpointTaken { .. } => {}
            FromLedger::NextTimer(due) => self.ticker = Ticker::new(due, at.now),
            FromLedger::Logic(report) => self.declarer.set_wanted(report.declaration, at.now),
            FromLedger::RequestCheckpoint => self.owes_checkpoint_request = true,
            FromLedger::StateInstalled { .. } | FromLedger::StateKept { .. } => self.fetches.clear(),
            FromLedger::FetchState { to, fetch } => {
                self.fetches.ask(to, fetch.clone());
                return self.send_to(at, to, Draft::Fetch(fetch), actions);
            }
            FromLedger::Served { to, mut data } => {
                // B3: do not serve a checkpoint signed by an earlier committee, because the peer
                // would hold its signatures against this replica as invalid.
                if matches!(&data, Data::Manifest(snapshot) if snapshot.certificate.sequence < self.base) {
                    data = Data::Gone { oldest: Sequence(0) };
                }
                return self.send_to(at, to, Draft::Ready(Message::Data(data).into()), actions);
            }
        }
        self.feed(at, Input::Ledger(message), actions);
    }

    fn on_frame(&mut self, at: StepTime, from: ReplicaId, frame: Frame, actions: &mut Vec<Action>) {
        self.counters.frames_in = self.counters.frames_in.saturating_add(1);
        // The first step never counts as idle, because there is no earlier state to compare with.
        self.was_idle = self.has_stepped;
        match self.intake.push(from, frame) {
            Ok(()) => self.drain(at, from, actions),
            Err(reason) => ignore(from, reason, actions),
        }
        if !actions.is_empty() || self.intake.waiting_bytes(from) > 0 {
            self.was_idle = false;
        }
    }

    /// Passes all of this peer's verified messages to the protocol.
    fn drain(&mut self, at: StepTime, from: ReplicaId, actions: &mut Vec<Action>) {
        loop {
            let filter = (&self.rules, &self.fetches, self.me);
            let Some(arrival) = self.intake.next(from, &filter, &mut self.counters, actions) else {
                return;
            };
            // C9: a proposal's batches go first if they are already endorsed. The leader's PREPARE
            // could otherwise complete a certificate, whose block would then be fetched.
            self.release_endorsed(at, actions);
            self.on_arrival(at, from, arrival, actions);
            self.update_deferred(at, actions);
        }
    }

    pub(crate) fn on_arrival(
        &mut self,
        at: StepTime,
        from: ReplicaId,
        arrival: Arrival,
        actions: &mut Vec<Action>,
    ) {
        self.was_idle = false;
        match arrival {
            Ok(checked) => {
                if let Some(message) = checked.message {
                    self.counters.message_in(&message);
                    self.on_verified(at, from, message, actions);
                }
                // N8: report invalid batches after their header, so that the protocol can blame the
                // leader.
                for digest in checked.invalid_batches {
                    self.feed(at, Input::InvalidBatch { digest }, actions);
                }
            }
            Err(rejected) => {
                ignore(from, rejected.why, actions);
                if rejected.why == Rejected::INVALID_CHANGE {
                    self.feed(at, Input::InvalidChange { from }, actions);
                }
                // V4: a validly signed message that breaks the rules is evidence against its
                // signer.
                if let Some(evidence) = rejected.evidence {
                    let message = Checker::own(Message::Evidence(evidence));
                    self.feed(at, Input::Message { from, message }, actions);
                }
            }
        }
    }

    fn on_verified(
        &mut self,
        at: StepTime,
        from: ReplicaId,
        message: Verified<Message>,
        actions: &mut Vec<Action>,
    ) {
        match &*message {
            Message::Data(data @ (Data::Manifest(_) | Data::Bucket { .. })) => {
                if self.fetches.close(from, data, self.me) {
                    if let Message::Data(data) = message.into_inner() {
                        actions.push(Action::ToLedger(ToLedger::StateData { from, data }));
                    }
                } else {
                    ignore(from, NOT_REQUESTED, actions);
                }
            }
            Message::Data(Data::Range { .. } | Data::Block(_)) => {
                self.fetches.on_blocks(from);
                self.feed(at, Input::Message { from, message }, actions);
            }
            Message::Data(data @ Data::Gone { .. }) => {
                match self.fetches.gone(from) {
                    Refusal::Unrelated => {}
                    Refusal::OfState => {
                        actions.push(Action::ToLedger(ToLedger::StateData { from, data: data.clone() }));
                    }
                    Refusal::Ambiguous(fetch) => self.send_to(at, from, Draft::Fetch(fetch), actions),
                }
                self.feed(at, Input::Message { from, message }, actions);
            }
            _ => self.feed(at, Input::Message { from, message }, actions),
        }
    }

    pub(crate) fn feed(&mut self, at: StepTime, input: Input, actions: &mut Vec<Action>) {
        self.rules.step_into(at.now, at.wall, input, &mut self.work);
        self.process_outputs(at, actions);
    }

    fn send_to(&mut self, at: StepTime, to: ReplicaId, draft: Draft, actions: &mut Vec<Action>) {
        self.work.push_back(Output::Send { to: Recipients::One(to), draft, after: None });
        self.process_outputs(at, actions);
    }
}

pub(crate) fn ignore(from: ReplicaId, why: &'static str, actions: &mut Vec<Action>) {
    actions.push(Action::Note(Note::Ignored { from, why }));
}
