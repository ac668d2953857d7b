//! The replica's state, and the `step` function that dispatches every input.

use crate::agreement::{Chain, CurrentView, EpochEnd, EvidenceStore, Mode, Slots};
use crate::catch_up::{CatchUp, Checkpoints};
use crate::config::Config;
use crate::durable::{Disk, EpochEntry, Lock, OwnStatements};
use crate::input::Input;
use crate::leadership::{Pacing, Performance, Tenure, Timers, ViewChangeState};
use crate::logic::LogicState;
use crate::output::{Draft, Note, Output, Recipients, WriteId};
use crate::peer::Peer;
use crate::record::Voting;
use crate::requests::{
    BatchSize, DiskSpace, ExecutionBacklog, ExpectedSessions, ForwardingBudget, Pool, RecentRequests, Relays,
};
use crate::status::Status;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use outvote_types::{FromLedger, Instant, Message, Quorum, Rank, ReplicaId, Sequence, View, WallTime};

/// The consensus state machine of one replica.
#[derive(Debug)]
pub struct Replica {
    pub(crate) config: Config,
    pub(crate) quorum: Quorum,
    /// The monotonic time of the current step, which never decreases.
    pub(crate) now: Instant,
    /// The wall-clock time of the current step, which may jump in either direction.
    pub(crate) wall: WallTime,
    /// The outputs of the current step so far.
    pub(crate) out: VecDeque<Output>,
    /// Whether this key may still vote.
    pub(crate) voting: Voting,
    /// Bounds on what this key has signed, for rollback detection (D18).
    pub(crate) own_statements: OwnStatements,
    pub(crate) current: CurrentView,
    pub(crate) disk: Disk,
    pub(crate) lock: Lock,
    pub(crate) chain: Chain,
    pub(crate) slots: Slots,
    pub(crate) view_change: ViewChangeState,
    pub(crate) catch_up: CatchUp,
    pub(crate) pool: Pool,
    pub(crate) relays: Relays,
    pub(crate) forwarding: ForwardingBudget,
    pub(crate) space: DiskSpace,
    pub(crate) backlog: ExecutionBacklog,
    pub(crate) batch_size: BatchSize,
    pub(crate) returning: ExpectedSessions,
    pub(crate) recent_requests: RecentRequests,
    pub(crate) performance: Performance,
    pub(crate) tenure: Tenure,
    pub(crate) checkpoints: Checkpoints,
    pub(crate) charges: EvidenceStore,
    /// `Some` while the replica waits for its peers before its first vote in an epoch (H16).
    pub(crate) entering: Option<EpochEntry>,
    pub(crate) ending: EpochEnd,
    /// Per-peer state, indexed by replica. This replica's own entry is unused.
    pub(crate) peers: Vec<Peer>,
    /// The number of connected peers, cached because every step reads it.
    pub(crate) linked: usize,
    /// The time since which at least one peer has been connected.
    pub(crate) linked_since: Instant,
    pub(crate) timers: Timers,
    pub(crate) pacing: Pacing,
    pub(crate) logic: LogicState,
    /// Whether the process is shutting down, in which case it stops leading (D10).
    pub(crate) is_leaving: bool,
    /// Whether the disk is stuck, in which case the replica does not lead until it recovers (D28).
    pub(crate) is_disk_stuck: bool,
}

impl Replica {
    /// Processes one input and returns the resulting actions. It never fails or blocks.
    #[must_use]
    pub fn step(&mut self, now: Instant, wall: WallTime, input: Input) -> Vec<Output> {
        self.on_input(now, wall, input);
        core::mem::take(&mut self.out).into()
    }

    /// Like `step`, but appends the outputs to `work`, which avoids an allocation per step.
    pub fn step_into(&mut self, now: Instant, wall: WallTime, input: Input, work: &mut VecDeque<Output>) {
        // Swap the buffers, so that outputs are written directly into `work`.
        core::mem::swap(&mut self.out, work);
        self.on_input(now, wall, input);
        core::mem::swap(&mut self.out, work);
    }

    fn on_input(&mut self, now: Instant, wall: WallTime, input: Input) {
        self.notice_own_pause(now);
        // T7: never let the monotonic time go backwards.
        self.now = self.now.max(now);
        self.wall = wall;
        match input {
            Input::Message { from, message } => self.on_message(from, message.into_inner()),
            Input::Requests(requests) => {
                requests.into_iter().for_each(|request| self.on_request(request.into_inner()));
            }
            Input::HeldRequests(requests) => {
                for (since, request) in requests {
                    self.on_held_request(since, request.into_inner());
                }
            }
            Input::OwnRequest(request) => self.on_own_request(request),
            Input::OwnDeclaration(request) => self.on_own_declaration(request),
            Input::InvalidBatch { digest } => self.on_invalid_batch(digest),
            Input::BatchesDeferred { id, is_deferred } => self.on_batches_deferred(&id, is_deferred),
            Input::Change(control) => self.on_change(control.as_deref()),
            Input::InvalidChange { from } => self.on_invalid_change(from),
            Input::Durable(ticket) => {
                self.disk.on_durable(ticket);
                self.report_logged_checkpoints();
                self.send_checkpoint_votes();
            }
            Input::Ledger(event) => self.on_ledger(event),
            Input::Link { peer, up } => self.on_link(peer, up),
            Input::Stopping => self.begin_stopping(),
            Input::Disk { is_stuck } => self.on_disk(is_stuck),
            Input::Space(space) => self.on_space(space),
            Input::Tick => {}
        }
        self.settle();
        if cfg!(debug_assertions) {
            self.assert_invariants();
        }
    }

    fn on_ledger(&mut self, event: FromLedger) {
        match event {
            FromLedger::Executed { sequence, state_root, .. } => self.on_executed(sequence, state_root),
            FromLedger::PutOff { sequence, requests } => {
                requests.iter().for_each(|name| self.pool.put_off(name, sequence));
            }
            FromLedger::Debts(debts) => self.on_debts(debts),
            FromLedger::Resubmit(requests) => self.on_resubmit(requests),
            FromLedger::CheckpointTaken { sequence, state_root } => {
                self.on_checkpoint_taken(sequence, state_root)
            }
            FromLedger::Previewed { block, state_root } => self.ending.preview.on_result(block, state_root),
            FromLedger::StateInstalled { certificate, header } => {
                self.on_state_installed(certificate, header)
            }
            FromLedger::StateKept { header } => self.on_state_kept(header.as_deref()),
            FromLedger::Logic(report) => self.on_logic_report(report),
            FromLedger::Skipped { sequence, wants_state } => self.on_skipped(sequence, wants_state),
            FromLedger::FetchState { .. }
            | FromLedger::Served { .. }
            | FromLedger::NextTimer(_)
            | FromLedger::RequestCheckpoint => {}
        }
    }

    /// Runs after every input: casts the votes and makes the proposals that are now possible, and
    /// handles expired timers.
    pub(crate) fn settle(&mut self) {
        self.try_finish_stopping();
        if self.checkpoints.candidate.is_some() {
            self.endorse_checkpoints();
        }
        if self.entering.is_some() {
            self.try_enter();
            if self.entering.is_some() {
                return self.status_on_time();
            }
        }
        self.try_prepare(None);
        self.update_reachability();
        self.try_propose();
        self.on_time();
    }

    fn on_message(&mut self, from: ReplicaId, message: Message) {
        if from != self.config.me {
            if !self.quorum.has(from) {
                return self.ignore(from, "M4 stranger");
            }
            // D18: a forgotten signature of this replica's own key proves that its disk is an old
            // copy.
            self.notice_own_signatures(&message);
            self.remember_statements(&message);
            self.on_heard(from, &message);
            if let Some(entering) = &mut self.entering
                && !matches!(message, Message::Status(_) | Message::Reminder(_))
            {
                return entering.put_off(from, message);
            }
        } else {
            self.own_statements.add(&message);
        }
        self.act_on(from, message);
    }

    pub(crate) fn act_on(&mut self, from: ReplicaId, message: Message) {
        // M8, B4: all signatures are verified. A hostile message can only be ignored, counted, or
        // used as evidence against its signer.
        match message {
            Message::Propose(propose) => self.on_propose(from, propose),
            Message::Prepare(prepare) => self.on_prepare(from, prepare),
            Message::Commit(vote) => self.on_commit(from, vote),
            Message::Certificate(certificate) => self.on_certificate(certificate, Some(from)),
            Message::Suspect(suspect) => self.on_suspect(from, suspect),
            Message::Timeout(timeout) => self.on_timeout(timeout),
            Message::ViewChange(change) => self.on_view_change(from, *change),
            Message::NewView(new_view) => self.on_new_view(from, *new_view),
            Message::Heartbeat(_) => {}
            Message::Pace(pace) => self.on_pace(from, pace),
            Message::Status(status) => self.on_status(from, status.body),
            Message::Checkpoint(vote) => self.on_checkpoint(*vote),
            Message::Stable(certificate) => self.on_stable(certificate),
            Message::Evidence(evidence) => self.on_evidence(*evidence),
            Message::Relay(requests) => self.on_relay(from, requests.into_inner()),
            Message::Fetch(fetch) => self.on_fetch(from, fetch.body),
            Message::Data(data) => self.on_data(from, data),
            // D22: `notice_own_signatures` has already handled the reminder.
            Message::Reminder(_) => {}
        }
    }

    /// Returns when the replica needs an [`Input::Tick`] if no other input arrives first.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        self.next_deadline()
    }

    /// Returns a summary of the replica's state for monitoring and tests.
    #[must_use]
    pub fn status(&self) -> Status {
        Status {
            view: self.current.view,
            leader: self.leader(),
            normal: self.current.mode == Mode::Normal,
            sitting_out: self.current.sitting_out,
            observer: !self.may_vote(),
            entering: self.entering.is_some(),
            high_rank: self.lock.rank,
            voted: self.current.voted.map_or(self.chain.committed, |tip| tip.sequence),
            committed: self.chain.committed,
            committed_id: self.chain.committed_id,
            committed_time: self.chain.committed_time,
            executed: self.chain.executed,
            stable: self.checkpoints.stable_sequence(),
            timeout_us: self.view_timeout_us(),
            pending: self.pending(),
            view_changes: self.view_change.views_entered,
            diverged: self.checkpoints.diverged,
        }
    }

    /// P2: returns the number of pending requests. A follower excludes those that peers relayed to
    /// it, because one liar could otherwise make the view look stalled.
    pub(crate) fn pending(&self) -> usize {
        self.pool.len().saturating_sub(if self.is_leader() { 0 } else { self.pool.relayed() })
    }

    /// Iterates over the peers' latest STATUS messages in replica order. They are unproven hints
    /// (C8).
    pub fn peer_statuses(&self) -> impl Iterator<Item = &outvote_types::Status> {
        self.peers.iter().filter_map(|peer| peer.status.as_ref())
    }

    /// Returns true if the draft may still be signed. The replica may have become an observer while
    /// the draft was waiting for the disk.
    #[must_use]
    pub fn may_sign(&self, draft: &Draft) -> bool {
        // D17, D18: these messages need no right to vote, so observers send them too.
        let is_free = matches!(draft, Draft::Status(_) | Draft::Fetch(_) | Draft::Ready(_));
        is_free || self.may_vote()
    }

    /// Returns true if this replica may send clients signed replies for the blocks that it
    /// executes.
    #[must_use]
    pub fn may_reply(&self) -> bool {
        // C4, D17: neither a diverged replica nor an observer may reply.
        !self.checkpoints.diverged && self.may_vote()
    }

    /// R9: returns an upper bound on the sequence numbers of the committed blocks for which this
    /// replica has voted COMMIT.
    #[must_use]
    pub fn locked(&self) -> outvote_types::Sequence {
        self.lock.rank.sequence.max(self.chain.committed)
    }

    /// Returns true if the state is known to be wrong and is not repaired yet. The replica must
    /// then not answer queries either (C4).
    #[must_use]
    pub const fn is_diverged(&self) -> bool {
        self.checkpoints.diverged
    }

    /// Returns the leader of the current view.
    pub(crate) const fn leader(&self) -> ReplicaId {
        self.current.leader
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.leader() == self.config.me
    }

    pub(crate) fn may_vote(&self) -> bool {
        self.voting == Voting::Allowed
    }

    /// Returns the highest sequence number allowed above the stable checkpoint (N7).
    pub(crate) fn window_end(&self) -> Sequence {
        let window = self.checkpoint_interval().saturating_mul(crate::limits::WINDOW_INTERVALS);
        // H15: until this epoch has a stable checkpoint, count from the epoch's starting block.
        self.checkpoints.stable_sequence().max(self.config.base.sequence).plus(window)
    }

    /// Returns the highest sequence number that may be proposed or prepared before the next commit
    /// (N1, N7).
    pub(crate) fn slots_end(&self) -> Sequence {
        let max = self.config.tunables.in_flight_max.max(1);
        let end = self.chain.committed.plus(max).min(self.window_end());
        // Always allow one block above the view's base, which may already be K slots ahead. Old
        // blocks are never voted for again (N10), so only a new block on top can commit them.
        end.max(self.current.base.next())
    }

    /// Returns true if messages of `view` are kept: the current view, the previous one for late
    /// votes, or the next one (N15).
    pub(crate) fn is_near(&self, view: View) -> bool {
        view.0.saturating_add(1) >= self.current.view.0 && view <= self.current.view.next()
    }

    /// B2: returns true if headers and votes for this slot should be stored.
    pub(crate) fn keeps(&self, rank: Rank) -> bool {
        Slots::is_kept(rank, &self.current, self.chain.committed)
    }

    pub(crate) fn send(&mut self, to: Recipients, draft: Draft, after: Option<WriteId>) {
        self.out.push_back(Output::Send { to, draft, after });
    }

    pub(crate) fn send_ready(&mut self, to: Recipients, message: Message) {
        self.send(to, Draft::Ready(message.into()), None);
    }

    pub(crate) fn note(&mut self, note: Note) {
        self.out.push_back(Output::Note(note));
    }

    pub(crate) fn ignore(&mut self, from: ReplicaId, why: &'static str) {
        self.note(Note::Ignored { from, why });
    }
}
