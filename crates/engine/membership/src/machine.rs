//! The state machine, which combines the membership state with gossip, copying and the decisions
//! about the current epoch.

use crate::copy::Copier;
use crate::gossip::Gossip;
use crate::interface::{Channel, Completion, Input, Outbox, Outcome, Output};
use crate::state::NodeStatus;
use crate::{LedgerStatus, MembershipState, SavedAddress};
use outvote_crypto::{CommitteeChain, Scheme, check_signed_change};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Instant, Member, PublicKey, Sequence, SignedChange, Verified};
use std::sync::Arc;

/// H18: blocks are kept from this many checkpoint intervals below a replica's position, because a
/// restart takes that replica back to a checkpoint (C15).
const RESTART_INTERVALS: u64 = 2;

/// A node's role relative to the current committee.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// A member whose consensus core is running.
    Member,
    /// A member that still lacks the state at the start of its epoch, or the proofs of membership
    /// changes.
    Behind,
    /// A machine that has never been a member.
    Newcomer,
    /// A machine that has left the committee.
    Former,
}

impl Role {
    /// Returns the role of the node with this consensus key while its consensus core is not
    /// running.
    #[must_use]
    pub fn outside(lineage: &CommitteeChain, key: &PublicKey) -> Self {
        if lineage.present().members.iter().any(|member| member.consensus_key == *key) {
            Self::Behind
        } else if lineage.base().former_keys.contains(key) {
            Self::Former
        } else {
            Self::Newcomer
        }
    }
}

/// This node's identity and settings.
#[derive(Clone)]
pub struct LocalNode {
    /// The node's public keys.
    pub member: Member,
    /// Signs with the node's consensus key.
    pub key: Arc<dyn Scheme>,
    /// The number of recent blocks that the node keeps, or 0 if it keeps all.
    pub retain_blocks: u64,
    /// H25: the address that `outvote init` wrote to the replica directory.
    pub address: Option<SavedAddress>,
}

/// Describes how the node runs until its role or its epoch changes.
pub struct Runtime {
    /// The node's identity and settings.
    pub node: LocalNode,
    /// The committees up to the epoch in which the node runs.
    pub lineage: Arc<CommitteeChain>,
    /// The node's role in that epoch.
    pub role: Role,
    /// Whether the node's voting state is intact.
    pub may_vote: bool,
}

/// Says whether the current runtime must end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transition {
    /// The runtime continues.
    None,
    /// H20: a later epoch is proven, but a conflicting proof may still arrive until this time.
    WaitUntil(Instant),
    /// H13: the node has copied the state at the start of its epoch, and can enter that epoch.
    CaughtUp,
    /// The node must save the lineage, and continue in its latest epoch.
    NextEpoch,
}

/// The work that follows from the membership state for the rest of the node.
pub struct Duties {
    /// H6: set if the consensus core needs an update. The inner value is the change to order, or
    /// `None` if the change that the core has is no longer ready.
    pub submit: Option<Option<Verified<SignedChange>>>,
    /// H18: the lowest block that a member must keep for the replicas of the next committee.
    pub keep_blocks_from: Option<Sequence>,
    /// True once per runtime, when the previous epoch is no longer needed. A member then deletes
    /// its old logs (H17), and a former member deletes its consensus key (H21).
    pub retires_previous_epoch: bool,
}

/// One node's coordination of membership changes.
///
/// The driver sets the time with [`MembershipState::set_time`] before every use. It calls
/// [`poll`](Self::poll) after each input, when the state's version changes, and at
/// [`wake_at`](Self::wake_at). It calls [`transition`](Self::transition) and
/// [`maintain`](Self::maintain) when the version or [`revision`](Self::revision) changes, and at
/// least once per second.
pub struct Membership {
    /// The node's verified knowledge. Incoming gossip and operators' commands update it directly.
    pub state: MembershipState,
    /// The latest runtime. It stays set between two runtimes, because gossip continues.
    runtime: Option<Runtime>,
    gossip: Gossip,
    copier: Option<Copier>,
    outbox: Outbox,
    /// The change that was last passed to the consensus core.
    submitted: Option<SignedChange>,
    /// H18: the position of the replica for which blocks have been kept since the last maintenance.
    slowest: Option<Sequence>,
    has_retired_previous_epoch: bool,
    revision: u64,
}

impl Membership {
    /// Creates a state machine that sends nothing until its first runtime starts.
    #[must_use]
    pub fn new(state: MembershipState) -> Self {
        Self {
            state,
            runtime: None,
            gossip: Gossip::default(),
            copier: None,
            outbox: Outbox::default(),
            submitted: None,
            slowest: None,
            has_retired_previous_epoch: false,
            revision: 0,
        }
    }

    /// Starts a runtime. The previous one must have been stopped.
    pub fn start_runtime(&mut self, runtime: Runtime) {
        let entered = (runtime.role == Role::Member).then(|| runtime.lineage.epoch());
        self.state.own = NodeStatus { may_vote: runtime.may_vote, entered };
        self.state.is_newcomer = runtime.role == Role::Newcomer;
        self.runtime = Some(runtime);
        self.submitted = None;
        self.has_retired_previous_epoch = false;
        self.slowest = None;
    }

    /// H18: starts to copy blocks and state from the members, until the runtime stops. The ledger
    /// must be ready for the runtime's epoch.
    pub fn start_copying(&mut self) {
        self.copier = self.runtime.as_ref().map(|runtime| Copier::new(runtime, &self.state));
    }

    /// Stops the runtime. No output for the ledger follows until the next runtime starts.
    pub fn stop_runtime(&mut self) {
        self.state.own.entered = None;
        self.copier = None;
        self.outbox.outputs.retain(|output| matches!(output, Output::Request(_) | Output::Close(_)));
        self.outbox.close(|channel| matches!(channel, Channel::Copy(_)));
    }

    /// Processes an input. [`poll`](Self::poll) returns the resulting outputs.
    pub fn handle(&mut self, input: Input) {
        match input {
            Input::Completed(Completion(outcome)) => self.on_outcome(*outcome),
            Input::EpochEnded(proof) => self.state.on_ended(&proof),
            Input::Stable(epoch, certificate) => self.state.on_stable(epoch, certificate),
            Input::BecameObserver => self.state.own.may_vote = false,
            Input::FromLedger(message) => {
                if let Some(copier) = &mut self.copier {
                    copier.on_ledger_message(*message);
                }
            }
        }
    }

    fn on_outcome(&mut self, outcome: Outcome) {
        let Self { state, outbox, runtime: Some(runtime), .. } = self else { return };
        match (outcome, &mut self.copier) {
            (Outcome::Response { channel, id, .. }, _) if !outbox.is_awaited(channel, id) => {}
            (Outcome::Response { channel: Channel::Gossip(peer), answer, .. }, _) => {
                self.gossip.on_answer(state, outbox, &runtime.node.member, peer, answer);
                self.revision += 1;
            }
            (Outcome::Response { channel: Channel::Copy(member), answer, .. }, Some(copier)) => {
                copier.on_answer(state, outbox, member, answer);
            }
            (Outcome::Ledger { id, answer }, Some(copier)) => {
                copier.on_ledger_answer(state, outbox, id, answer);
                self.revision += u64::from(copier.is_done());
            }
            (Outcome::Confirmed(query), Some(copier)) => copier.on_confirmed(state, outbox, query),
            (_, None) => {}
        }
    }

    /// Does the work that is due, and returns the outputs. `executed` is the node's last executed
    /// block, and `is_linked` says whether its consensus core is connected to the member with a
    /// given consensus key.
    pub fn poll(&mut self, executed: Sequence, is_linked: impl Fn(&PublicKey) -> bool) -> Vec<Output> {
        let Self { state, outbox, runtime: Some(runtime), .. } = self else { return Vec::new() };
        if let Some(copier) = &mut self.copier {
            copier.poll(state, outbox);
        }
        self.gossip.poll(state, outbox, &runtime.node.member, executed, is_linked);
        std::mem::take(&mut outbox.outputs)
    }

    /// Returns the time at which [`poll`](Self::poll) has work, unless an input arrives first.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        let copier = self.copier.as_ref().and_then(Copier::wake_at);
        self.gossip.wake_at(self.state.version()).into_iter().chain(copier).min()
    }

    /// Returns a number that grows whenever a peer was contacted or the copy is complete.
    #[must_use]
    pub const fn revision(&self) -> u64 {
        self.revision
    }

    /// Decides whether the runtime must end. After [`Transition::NextEpoch`], the node never
    /// returns to an earlier epoch.
    pub fn transition(&mut self) -> Transition {
        let state = &mut self.state;
        if self.runtime.as_ref().is_some_and(|runtime| state.lineage.epoch() > runtime.lineage.epoch()) {
            if state.now < state.follows_at {
                return Transition::WaitUntil(state.follows_at);
            }
            state.followed = state.lineage.epoch();
            return Transition::NextEpoch;
        }
        if self.copier.as_ref().is_some_and(Copier::is_done) {
            Transition::CaughtUp
        } else {
            Transition::None
        }
    }

    /// Removes expired data, signs a new machine's address (H25), and returns the node's duties.
    pub fn maintain(&mut self, ledger: LedgerStatus) -> Duties {
        self.state.is_repairing = ledger.is_repairing;
        if let Some(runtime) = &self.runtime {
            // H43: this comes first, so that the addresses of the new machines are not pruned.
            self.state.renew_removals(&*runtime.node.key);
        }
        self.state.prune();
        let mut duties = Duties { submit: None, keep_blocks_from: None, retires_previous_epoch: false };
        let Self { state, runtime: Some(Runtime { node, lineage, role, .. }), .. } = self else {
            return duties;
        };
        let is_current = state.lineage.epoch() == lineage.epoch();
        let stable = state.stable.as_ref().map_or(Sequence(0), |stable| stable.sequence);
        // H6: peers may have discarded the blocks below the stable checkpoint. A submitted change
        // is not withdrawn for this reason, because a liar could then keep restarting H7's timer.
        state.is_behind = *role == Role::Member
            && ledger.executed < stable
            && self.submitted.is_none()
            && !injected_bugs::is_on(Bug::LaggardCountsItself);
        if *role == Role::Member && node.retain_blocks > 0 {
            // H6: until the hold expires (H18), discarded blocks are below both the stable
            // checkpoint and the slowest replica.
            state.required_position = state.required_position.max(stable.min(self.slowest.unwrap_or(stable)));
            self.slowest = state.slowest_next_member();
            let margin = lineage.present().parameters.checkpoint_interval.saturating_mul(RESTART_INTERVALS);
            let margin = if injected_bugs::is_on(Bug::ChangeIgnoresDiscardedBlocks) { 0 } else { margin };
            duties.keep_blocks_from = self.slowest.map(|at| Sequence(at.0.saturating_sub(margin)).next());
        }
        if *role == Role::Member && !injected_bugs::is_on(Bug::ChangeForgetsEarlierGaps) {
            // H6: blocks may also be missing since before a restart, or after a state transfer.
            let missing_up_to = Sequence(ledger.oldest_block.0.saturating_sub(1));
            state.required_position = state.required_position.max(missing_up_to);
        }
        if *role == Role::Member {
            // H6, H7: every member passes the change on, so that all learn of it at the same time
            // as the leader.
            let ready = state.complete_change(&node.member.consensus_key).filter(|_| is_current);
            if ready != self.submitted {
                self.submitted.clone_from(&ready);
                let check = |change| {
                    check_signed_change(&*state.verifier, lineage.present(), &lineage.base(), change).ok()
                };
                duties.submit = Some(ready.and_then(check));
            }
        }
        if *role == Role::Newcomer {
            state.confirm_address(&*node.key, node.address.as_ref());
        }
        if lineage.epoch().0 > 0 && is_current && state.has_taken_over() {
            duties.retires_previous_epoch = !std::mem::replace(&mut self.has_retired_previous_epoch, true);
        }
        duties
    }
}
