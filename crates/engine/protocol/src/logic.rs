//! Keeps a replica in consensus while its program lacks the active logic, or while it stops (E24 to
//! E27).
//!
//! These rules only ensure progress. The ledger alone decides which blocks it executes (E23).

use crate::limits::STATUS_INTERVAL_US;
use crate::output::Recipients;
use crate::replica::Replica;
use alloc::collections::BTreeMap;
use alloc::vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::logic::{Declaration, LogicReport, needs_logic};
use outvote_types::{Block, BoundedVec, Instant, Message, ReplicaId, Request, Sequence};

/// What consensus knows about the application's logic.
#[derive(Debug, Default)]
pub(crate) struct LogicState {
    report: LogicReport,
    /// The skipped block from which on the replica wants a checkpoint (E26).
    pub(crate) wants_state_from: Option<Sequence>,
    /// Whether the process waits for its last blocks before it announces its shutdown (E27).
    is_finishing: bool,
    /// When each peer's declaration was last added to the pool.
    adopted_at: BTreeMap<ReplicaId, Instant>,
}

impl LogicState {
    fn orders_only_declarations(&self) -> bool {
        self.is_finishing
            || (self.report.orders_only_declarations
                && !injected_bugs::is_on(Bug::WaitingReplicaOrdersRequests))
    }

    /// E25: returns true if this replica may prepare `block`.
    pub(crate) fn allows(&self, block: &Block) -> bool {
        !self.orders_only_declarations() || !needs_logic(block)
    }

    /// E25: returns true if `request` may enter the pool. Otherwise its client sends it again.
    pub(crate) fn admits(&self, request: &Request) -> bool {
        !self.orders_only_declarations() || Declaration::of(&request.body).is_some()
    }
}

impl Replica {
    pub(crate) fn on_logic_report(&mut self, report: LogicReport) {
        self.change_logic_state(|logic| logic.report = report);
    }

    /// E25: empties the pool when the replica stops ordering requests, so that it neither proposes
    /// them nor blames a leader for skipping them.
    fn change_logic_state(&mut self, change: impl FnOnce(&mut LogicState)) {
        let was_ordering = !self.logic.orders_only_declarations();
        change(&mut self.logic);
        if was_ordering && self.logic.orders_only_declarations() {
            let declarations = self.pool.waiting(|request| Declaration::of(&request.body).is_some());
            self.drop_pending_requests();
            for declaration in declarations {
                self.on_own_request(declaration);
            }
        }
    }

    /// E26: treats a skipped block as executed, so that the replica keeps up with the voting.
    pub(crate) fn on_skipped(&mut self, sequence: Sequence, wants_state: bool) {
        self.on_executed(sequence, None);
        if wants_state {
            self.logic.wants_state_from.get_or_insert(sequence);
            self.endorse_checkpoints();
            self.maybe_fetch_state();
        }
    }

    /// E24: submits this replica's declaration, and sends it to all peers, so that they notice if
    /// the leader skips it.
    pub(crate) fn on_own_declaration(&mut self, request: Request) {
        if self.logic.report.is_named && !injected_bugs::is_on(Bug::DeclarationOnlyToLeader) {
            let relay = Message::Relay(BoundedVec::truncated(vec![request.clone()]));
            self.send_ready(Recipients::Others, relay);
        }
        self.on_own_request(request);
    }

    /// Returns true if a follower has a use for relayed requests, which may be declarations.
    pub(crate) const fn adopts_declarations(&self) -> bool {
        self.logic.report.orders_only_declarations
    }

    /// E24: takes on a peer's own declaration as if a client had sent it. A replica that still
    /// orders requests need not, because it replaces a leader whose blocks get too few votes.
    pub(crate) fn try_adopt_declaration(&mut self, from: ReplicaId, requests: &[Request]) {
        let [request] = requests else { return };
        if !self.adopts_declarations() || self.is_leader() || Declaration::of(&request.body).is_none() {
            return;
        }
        let member = self.config.committee.member(from);
        let is_own = member.is_some_and(|member| member.consensus_key == request.body.session);
        // B3: a liar must not make this replica forward many requests for it.
        let last = self.logic.adopted_at.get(&from);
        let is_due = last.is_none_or(|at| self.now.since(*at) >= STATUS_INTERVAL_US / 2);
        if is_own && is_due && !self.pool.has_waiting(&request.body.session) {
            self.logic.adopted_at.insert(from, self.now);
            self.on_own_request(request.clone());
        }
    }

    /// E27: begins a clean stop. The next program may be unable to execute the blocks that this
    /// replica has voted for, so they are committed first.
    pub(crate) fn begin_stopping(&mut self) {
        if self.logic.report.is_named && !injected_bugs::is_on(Bug::StopsWithPendingBlocks) {
            self.change_logic_state(|logic| logic.is_finishing = true);
        } else {
            self.on_stopping();
        }
    }

    pub(crate) fn try_finish_stopping(&mut self) {
        if !self.logic.is_finishing || self.is_leaving {
            return;
        }
        let voted = self.current.voted.map_or(Sequence(0), |tip| tip.sequence);
        if voted.max(self.lock.rank.sequence) <= self.chain.committed {
            self.on_stopping();
        }
    }

    /// Returns true once the replica has told its peers that it is shutting down (D10, E27).
    #[must_use]
    pub const fn has_announced_shutdown(&self) -> bool {
        self.is_leaving
    }
}
