//! One replica: `intake` verifies, the rules decide, `outgoing` persists, signs and sends.

use crate::action::Action;
use crate::counters::Counters;
use crate::event::Event;
use crate::frame::Frame;
use crate::gate::{Gate, Outgoing};
use crate::intake::{Arrival, Filter, Intake, UNKNOWN_JOB};
use crate::signer::Signer;
use crate::state_fetches::StateFetches;
use outvote_crypto::{Checker, Rejected, Scheme};
use outvote_protocol::{Config, Draft, Input, Note, Output, Recipients, Recovered, Status};
use outvote_types::{
    Data, Epoch, FromLedger, Instant, Message, Quorum, ReplicaId, Sequence, ToLedger, Verified, WallTime,
};
use std::collections::VecDeque;
use std::sync::Arc;

const NOT_ASKED: &str = "C10: nobody asked for this";

/// The time of a step.
#[derive(Clone, Copy)]
pub(crate) struct Moment {
    pub(crate) now: Instant,
    pub(crate) wall: WallTime,
}

/// A whole replica without its sockets, disk and threads: events in, actions out.
pub struct Replica {
    pub(crate) rules: outvote_protocol::Replica,
    pub(crate) intake: Intake,
    pub(crate) gate: Gate,
    pub(crate) signer: Signer,
    pub(crate) fetches: StateFetches,
    pub(crate) me: ReplicaId,
    pub(crate) quorum: Quorum,
    pub(crate) epoch: Epoch,
    /// Where that begins.
    base: Sequence,
    pub(crate) has_ended: bool,
    pub(crate) counters: Counters,
    /// Where short messages are written before they are shared out.
    pub(crate) scratch: Vec<u8>,
    /// What ring 1 wants and was not carried out yet. Empty after each step.
    pub(crate) work: VecDeque<Output>,
    has_stepped: bool,
    /// Whether the last step was a frame of no use.
    was_idle: bool,
}

impl Filter for (&outvote_protocol::Replica, &StateFetches, ReplicaId) {
    fn is_worth_verifying(&self, from: ReplicaId, message: &Message) -> bool {
        match message {
            Message::Data(data @ (Data::Manifest(_) | Data::Bucket { .. })) => {
                self.1.is_answer(from, data, self.2)
            }
            // It does not say what is gone, so it counts for both who may have asked.
            Message::Data(Data::Gone { .. }) if self.1.owes(from) => true,
            message => self.0.is_worth_verifying(from, message),
        }
    }
}

impl Replica {
    /// Starts a replica from what its disk holds. Nothing is sent before the whole log was read
    /// back (D11): that is the caller's `recovered`, and the actions are all that a restart may
    /// send.
    ///
    /// `scheme` holds this replica's key.
    #[must_use]
    pub fn recover(
        config: Config,
        recovered: Recovered,
        scheme: Arc<dyn Scheme>,
        now: Instant,
        wall: WallTime,
    ) -> (Self, Vec<Action>) {
        let (me, committee) = (config.me, config.committee.clone());
        let Ok(quorum) = committee.quorum() else {
            unreachable!("a committee is checked when it is loaded; this one is too small or too large");
        };
        assert!(
            committee.member(me).is_some_and(|member| member.consensus_key == scheme.public_key()),
            "the key is not the one that the committee lists for this replica"
        );
        let base = config.base.sequence;
        let checker = Checker::from_base(committee.clone(), config.base.clone(), Arc::clone(&scheme));
        let (rules, outputs) = outvote_protocol::Replica::recover(config, recovered, now, wall);
        let mut replica = Self {
            rules,
            intake: Intake::new(checker, Arc::clone(&scheme), quorum.n(), me),
            gate: Gate::default(),
            signer: Signer::new(scheme, committee.domain(), me),
            fetches: StateFetches::default(),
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
        replica.carry_out(Moment { now, wall }, &mut actions);
        (replica, actions)
    }

    /// One event. Never fails and never waits.
    #[must_use]
    pub fn step(&mut self, now: Instant, wall: WallTime, event: Event) -> Vec<Action> {
        self.step_into(now, wall, event, Vec::new())
    }

    /// The same for callers that take one step after the other: the actions come in `actions`, an
    /// empty list whose memory serves again.
    #[must_use]
    pub fn step_into(
        &mut self,
        now: Instant,
        wall: WallTime,
        event: Event,
        mut actions: Vec<Action>,
    ) -> Vec<Action> {
        debug_assert!(actions.is_empty(), "these actions are of another step");
        let at = Moment { now, wall };
        self.was_idle = false;
        match event {
            Event::Frame { from, bytes } => self.on_frame(at, from, Frame::Own(bytes), &mut actions),
            Event::Shared { from, frame } => self.on_frame(at, from, Frame::Shared(frame), &mut actions),
            Event::Requests(requests) => {
                requests.iter().for_each(|request| self.intake.remember(request));
                self.feed(at, Input::Requests(requests), &mut actions);
            }
            Event::Change(control) => self.feed(at, Input::Change(control), &mut actions),
            Event::Checked { job, verdicts } => match self.intake.checked(job, verdicts) {
                Some(from) => self.drain(at, from, &mut actions),
                None => ignore(self.me, UNKNOWN_JOB, &mut actions),
            },
            Event::Durable(ticket) => {
                // What waited leaves first.
                let free = self.gate.open(ticket).into_iter();
                self.work.extend(free.map(|Outgoing { to, draft }| Output::Send { to, draft, after: None }));
                // Ring 1 learns of it before that, so that it meets its own messages knowing that
                // they were allowed to go.
                self.feed(at, Input::Durable(ticket), &mut actions);
            }
            Event::FromLedger(told) => self.on_ledger(at, told, &mut actions),
            Event::Link { peer, up } => self.feed(at, Input::Link { peer, up }, &mut actions),
            Event::Disk { is_stuck } => self.feed(at, Input::Disk { is_stuck }, &mut actions),
            Event::Stopping => self.feed(at, Input::Stopping, &mut actions),
            Event::Tick => self.feed(at, Input::Tick, &mut actions),
        }
        self.has_stepped = true;
        self.counters.signatures_made = self.signer.made();
        actions
    }

    /// Uses the time until the disk has written: a COMMIT that alone waits for that is signed now,
    /// and leaves so much sooner then. For callers that have nothing else to do; a replica that is
    /// never told to does the same, a little later.
    pub fn sign_ahead(&mut self) {
        // D17, D18: not with a key that votes no more.
        let waits = self.gate.only_commit();
        if let Some(vote) = waits.filter(|vote| self.rules.may_sign(&Draft::Commit(*vote))) {
            self.signer.sign_ahead(vote);
            self.counters.signatures_made = self.signer.made();
        }
    }

    /// Whether the last step was a frame that the rules have no use for. Then all stands as it did
    /// after the step before: status, sizes, and when to wake it.
    #[must_use]
    pub const fn was_idle(&self) -> bool {
        self.was_idle
    }

    /// When the next [`Event::Tick`] is due, if any.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        self.rules.wake_at()
    }

    /// Where the replica stands, for people and tests.
    #[must_use]
    pub fn status(&self) -> Status {
        self.rules.status()
    }

    /// Whether clients may be given this replica's word on what it executes. It may change with
    /// each step.
    #[must_use]
    pub fn may_reply(&self) -> bool {
        self.rules.may_reply()
    }

    /// No final block that this replica has voted COMMIT for lies beyond this one. It may change
    /// with each step.
    #[must_use]
    pub fn locked(&self) -> outvote_types::Sequence {
        self.rules.locked()
    }

    /// Whether this replica's state is known to be wrong and not repaired yet. It may change with
    /// each step.
    #[must_use]
    pub const fn is_diverged(&self) -> bool {
        self.rules.is_diverged()
    }

    /// What other members last said of themselves in STATUS, in their order. Hints, never believed
    /// (C8).
    pub fn peer_statuses(&self) -> impl Iterator<Item = &outvote_types::Status> {
        self.rules.peer_statuses()
    }

    /// What it counted since the start.
    #[must_use]
    pub const fn counters(&self) -> &Counters {
        &self.counters
    }

    /// Bytes of this peer's frames that wait for signatures to be checked.
    #[must_use]
    pub fn waiting_bytes(&self, peer: ReplicaId) -> usize {
        self.intake.waiting_bytes(peer)
    }

    /// Whether one more frame of this peer would be looked at, and not only wait behind those whose
    /// signatures are being checked. All that wait there have their turn in the one step that
    /// brings the verdicts, so they are better kept outside (B3).
    #[must_use]
    pub fn looks_at_more(&self, peer: ReplicaId) -> bool {
        self.intake.looks_at_more(peer)
    }

    /// Signatures that this peer brought and that did not hold, since the start. A correct replica
    /// passes on what it has checked and nothing else, so the caller that hands in frames may let
    /// this peer wait (B3).
    #[must_use]
    pub fn bad_signatures(&self, peer: ReplicaId) -> u64 {
        self.intake.bad_signatures(peer)
    }

    /// Messages that wait for the disk.
    #[must_use]
    pub const fn withheld(&self) -> usize {
        self.gate.count()
    }

    /// Stops the program if a thing that must always hold does not. For tests, after any step.
    pub fn assert_invariants(&self) {
        self.rules.assert_invariants();
        self.intake.assert_invariants();
        self.gate.assert_invariants();
    }

    fn on_ledger(&mut self, at: Moment, told: FromLedger, actions: &mut Vec<Action>) {
        let input = match told {
            FromLedger::Executed { sequence, state_root, .. } => Input::Executed { sequence, state_root },
            FromLedger::PutOff { sequence, requests } => Input::PutOff { sequence, requests },
            FromLedger::CheckpointTaken { sequence, state_root } => {
                Input::CheckpointTaken { sequence, state_root }
            }
            FromLedger::StateInstalled { certificate, header } => {
                self.fetches.clear();
                Input::StateInstalled { certificate, header }
            }
            FromLedger::StateKept { header } => {
                self.fetches.clear();
                Input::StateKept { header }
            }
            FromLedger::FetchState { to, fetch } => {
                self.fetches.ask(to, fetch.clone());
                return self.send_to(at, to, Draft::Fetch(fetch), actions);
            }
            FromLedger::Served { to, mut data } => {
                // B3: a former committee's signatures would count against us as bad ones.
                if matches!(&data, Data::Manifest(snapshot) if snapshot.certificate.sequence < self.base) {
                    data = Data::Gone { oldest: Sequence(0) };
                }
                return self.send_to(at, to, Draft::Ready(Message::Data(data).into()), actions);
            }
        };
        self.feed(at, input, actions);
    }

    fn on_frame(&mut self, at: Moment, from: ReplicaId, frame: Frame, actions: &mut Vec<Action>) {
        self.counters.frames_in = self.counters.frames_in.saturating_add(1);
        // Before the first step there was none.
        self.was_idle = self.has_stepped;
        match self.intake.push(from, frame) {
            Ok(()) => self.drain(at, from, actions),
            Err(why) => ignore(from, why, actions),
        }
        if !actions.is_empty() || self.intake.waiting_bytes(from) > 0 {
            self.was_idle = false;
        }
    }

    /// Gives ring 1 everything of this peer that is ready.
    fn drain(&mut self, at: Moment, from: ReplicaId, actions: &mut Vec<Action>) {
        loop {
            let filter = (&self.rules, &self.fetches, self.me);
            let Some(arrival) = self.intake.next(from, &filter, &mut self.counters, actions) else {
                return;
            };
            self.on_arrival(at, from, arrival, actions);
        }
    }

    fn on_arrival(&mut self, at: Moment, from: ReplicaId, arrival: Arrival, actions: &mut Vec<Action>) {
        self.was_idle = false;
        match arrival {
            Ok(vouched) => {
                if let Some(message) = vouched.message {
                    self.counters.message_in(&message);
                    self.on_verified(at, from, message, actions);
                }
                // N8: after the header that names it, so that ring 1 knows whose fault it is.
                for digest in vouched.invalid_batches {
                    self.feed(at, Input::InvalidBatch { digest }, actions);
                }
            }
            Err(rejected) => {
                ignore(from, rejected.why, actions);
                if rejected.why == Rejected::INVALID_CHANGE {
                    self.feed(at, Input::InvalidChange { from }, actions);
                }
                // V4: what no rule allows, under its signer's own signature, is proof by itself.
                if let Some(evidence) = rejected.evidence {
                    let message = Checker::own(Message::Evidence(evidence));
                    self.feed(at, Input::Message { from, message }, actions);
                }
            }
        }
    }

    fn on_verified(
        &mut self,
        at: Moment,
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
                    ignore(from, NOT_ASKED, actions);
                }
            }
            Message::Data(Data::Range { .. } | Data::Block(_)) => {
                self.fetches.on_blocks(from);
                self.feed(at, Input::Message { from, message }, actions);
            }
            Message::Data(data @ Data::Gone { .. }) => {
                if self.fetches.gone(from) {
                    actions.push(Action::ToLedger(ToLedger::StateData { from, data: data.clone() }));
                }
                self.feed(at, Input::Message { from, message }, actions);
            }
            _ => self.feed(at, Input::Message { from, message }, actions),
        }
    }

    fn feed(&mut self, at: Moment, input: Input, actions: &mut Vec<Action>) {
        self.rules.step_into(at.now, at.wall, input, &mut self.work);
        self.carry_out(at, actions);
    }

    fn send_to(&mut self, at: Moment, to: ReplicaId, draft: Draft, actions: &mut Vec<Action>) {
        self.work.push_back(Output::Send { to: Recipients::One(to), draft, after: None });
        self.carry_out(at, actions);
    }
}

pub(crate) fn ignore(from: ReplicaId, why: &'static str, actions: &mut Vec<Action>) {
    actions.push(Action::Note(Note::Ignored { from, why }));
}
