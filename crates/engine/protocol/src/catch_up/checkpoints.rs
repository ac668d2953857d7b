//! Checkpoints: replicas vote on their state roots at intervals (C1 to C4).
//!
//! A quorum of matching votes makes a checkpoint stable, which allows old blocks to be discarded.
//! The votes also reveal when this replica's state has diverged.

use crate::agreement::SequentialMap;
use crate::limits::{CHECKPOINT_VOTES_PER_PEER, RETAINED_INTERVALS};
use crate::output::{Draft, Note, Output, Recipients, WriteId};
use crate::record::{Justification, Record};
use crate::replica::Replica;
use crate::sizes::Sizes;
use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{
    BoundedVec, CheckpointCertificate, CheckpointVote, Digest, Instant, Message, ReplicaId, Sequence,
    Signature, Signed,
};

/// Checkpoint votes, stable checkpoints and the progress of state transfer.
#[derive(Debug, Default)]
pub(crate) struct Checkpoints {
    /// The certificate of the latest stable checkpoint.
    pub(super) stable: Option<CheckpointCertificate>,
    /// The sequence numbers of the latest stable checkpoints, oldest first. Holds at most one more
    /// than [`RETAINED_INTERVALS`].
    ends: Vec<Sequence>,
    /// The oldest stable checkpoint whose certificate is not durable yet, and the write that it is
    /// waiting for.
    unlogged: Option<(Sequence, WriteId)>,
    /// This replica's latest votes that wait for a log write (D5). They do not wait with the other
    /// outgoing messages, because those may be dropped, and a checkpoint is reported only once.
    unsent: VecDeque<(WriteId, CheckpointVote)>,
    /// Each replica's latest votes, indexed by replica, at most [`CHECKPOINT_VOTES_PER_PEER`] each.
    votes: Vec<SequentialMap<Sequence, Signed<CheckpointVote>>>,
    /// The latest checkpoint for which this replica has voted without having its state (E26).
    endorsed: Sequence,
    /// The peer's vote that this replica is about to endorse, and when it first considered it.
    pub(crate) candidate: Option<(CheckpointVote, Instant)>,
    /// This replica's own state roots at the latest checkpoints.
    pub(super) own: BTreeMap<Sequence, Digest>,
    /// Whether other replicas have contradicted this replica's state root. It then answers no
    /// clients until its state is repaired (C4).
    pub(crate) diverged: bool,
    /// `Some` during a state transfer, and `Some(true)` if the reason is that the local state is
    /// wrong.
    pub(super) fetching: Option<bool>,
    /// The checkpoint that the latest state transfer was started for. The transfer may install an
    /// older one (C14).
    pub(super) requested: Sequence,
    /// A raised limit on how far this replica may lag behind a checkpoint before it starts another
    /// state transfer.
    pub(super) may_lag: u64,
    /// After a failed state transfer, the replica fetches blocks instead until this time (C11).
    /// Otherwise 0.
    pub(super) blocks_until: Instant,
}

impl Checkpoints {
    pub(crate) const fn stable(&self) -> Option<&CheckpointCertificate> {
        self.stable.as_ref()
    }

    /// Returns true if a state transfer is in progress.
    pub(crate) const fn is_fetching(&self) -> bool {
        self.fetching.is_some()
    }

    /// Records a checkpoint as the latest stable one.
    pub(crate) fn set_stable(&mut self, certificate: CheckpointCertificate) {
        self.ends.push(certificate.sequence);
        if self.ends.len() > RETAINED_INTERVALS.saturating_add(1) {
            self.ends.remove(0);
        }
        self.stable = Some(certificate);
    }

    /// Returns the sequence number above which blocks are retained for lagging replicas, or `None`
    /// if too few checkpoints are known. Large blocks cause extra checkpoints, so fewer blocks are
    /// retained.
    fn retained_above(&self) -> Option<Sequence> {
        self.ends.first().copied().filter(|_| self.ends.len() > RETAINED_INTERVALS)
    }

    pub(crate) fn stable_sequence(&self) -> Sequence {
        self.stable.as_ref().map_or(Sequence(0), |stable| stable.sequence)
    }

    /// Returns a replica's votes above the stable checkpoint, for retransmission (T6).
    pub(crate) fn unstable_votes_of(&self, replica: ReplicaId) -> Vec<Message> {
        let stable = self.stable_sequence();
        let votes = self.votes.get(replica.index()).into_iter().flat_map(SequentialMap::values);
        let unstable = votes.filter(|vote| vote.body.sequence > stable).cloned();
        unstable.map(|vote| Message::Checkpoint(vote.into())).collect()
    }

    pub(crate) fn measure(&self, sizes: &mut Sizes) {
        sizes.checkpoint_votes = self.votes.iter().map(SequentialMap::len).max().unwrap_or(0);
        sizes.own_roots = self.own.len();
    }

    /// Stores a replica's checkpoint vote.
    fn keep(&mut self, vote: Signed<CheckpointVote>) {
        let at = vote.body.replica.index();
        if self.votes.len() <= at {
            self.votes.resize_with(at.saturating_add(1), SequentialMap::default);
        }
        let Some(places) = self.votes.get_mut(at) else { return };
        // N16: only a sender's first vote per sequence number counts. B2: keep only its latest few.
        places.get_or_insert_with(vote.body.sequence, || vote);
        while places.len() > CHECKPOINT_VOTES_PER_PEER {
            places.pop_first();
        }
    }

    /// Iterates over the votes for this sequence number, in signer order.
    fn votes_at(&self, sequence: Sequence) -> impl Iterator<Item = &Signed<CheckpointVote>> {
        self.votes.iter().filter_map(move |places| places.get(sequence))
    }

    /// Returns the signers and signatures of the votes for this sequence number that match
    /// `claimed`.
    fn matching_votes(
        &self,
        sequence: Sequence,
        claimed: (Digest, Digest),
    ) -> impl Iterator<Item = (ReplicaId, Signature)> {
        let equal = self.votes_at(sequence).filter(move |vote| claim(&vote.body) == claimed);
        equal.map(|vote| (vote.body.replica, vote.signature))
    }
}

impl Replica {
    /// Returns the maximum number of blocks between two checkpoints.
    pub(crate) fn checkpoint_interval(&self) -> u64 {
        self.config.committee.parameters.checkpoint_interval.max(1)
    }

    /// Returns the maximum number of blocks below a stable checkpoint that are retained for lagging
    /// replicas.
    pub(super) fn retained_blocks(&self) -> u64 {
        let intervals = u64::try_from(RETAINED_INTERVALS).unwrap_or(u64::MAX);
        self.checkpoint_interval().saturating_mul(intervals)
    }

    /// Handles the notification that the application has executed a block.
    pub(crate) fn on_executed(&mut self, sequence: Sequence, state_root: Option<Digest>) {
        // Ignore blocks that are not awaiting execution. They belong to a state that was replaced.
        if sequence > self.chain.committed || sequence <= self.chain.executed {
            return;
        }
        self.chain.executed = sequence;
        self.shorten_backlog(sequence);
        self.forwarding.on_executed(sequence);
        self.space.on_executed(sequence);
        // C1: the executor counts blocks and bytes, and supplies a root when a checkpoint is due.
        if let Some(root) = state_root {
            self.keep_root(sequence, root);
        }
        self.on_execution_room();
    }

    /// C4: records this replica's state root, so that divergence is detected without waiting for
    /// the disk.
    fn keep_root(&mut self, sequence: Sequence, state_root: Digest) {
        self.checkpoints.own.insert(sequence, state_root);
        while self.checkpoints.own.len() > CHECKPOINT_VOTES_PER_PEER {
            self.checkpoints.own.pop_first();
        }
        self.check_divergence(sequence);
    }

    /// D5: votes for a checkpoint now that its state is durable. This also runs after a restart,
    /// because the previous process may have stopped before voting.
    pub(crate) fn on_checkpoint_taken(&mut self, sequence: Sequence, state_root: Digest) {
        let id = self.chain.ids.get(sequence).copied();
        // A checkpoint above the executed block belongs to a state that was replaced.
        let Some(id) = id.filter(|_| sequence <= self.chain.executed) else { return };
        self.vote_for_checkpoint(CheckpointVote { sequence, id, state_root, replica: self.config.me });
        self.keep_root(sequence, state_root);
    }

    fn vote_for_checkpoint(&mut self, vote: CheckpointVote) {
        let sequence = vote.sequence;
        // H17: the next committee votes on the checkpoint at the epoch's final block.
        let is_ours = sequence >= self.config.base.sequence
            && self.chain.final_block.as_ref().is_none_or(|final_block| sequence < final_block.sequence);
        if self.may_vote() && is_ours && sequence > self.checkpoints.stable_sequence() {
            self.checkpoints.unsent.push_back((self.disk.last, vote));
            if self.checkpoints.unsent.len() > CHECKPOINT_VOTES_PER_PEER {
                self.checkpoints.unsent.pop_front();
            }
            self.send_checkpoint_votes();
        }
    }

    /// E26: votes for the latest checkpoint that `f + 1` peers have signed, if this replica cannot
    /// compute it. One of those peers is honest, so the state is right and can be fetched.
    pub(crate) fn endorse_checkpoints(&mut self) {
        let Some(first) = self.logic.wants_state_from else { return };
        let checkpoints = &self.checkpoints;
        let me = self.config.me;
        let is_vouched = |vote: &&CheckpointVote| {
            let signers = checkpoints.matching_votes(vote.sequence, claim(vote));
            signers.filter(|(replica, _)| *replica != me).count() >= self.quorum.weak()
        };
        let votes = checkpoints.votes.iter().flat_map(SequentialMap::values).map(|vote| &vote.body);
        let new = votes.filter(|vote| vote.sequence >= first && vote.sequence > checkpoints.endorsed);
        let latest = new.filter(is_vouched).max_by_key(|vote| vote.sequence).copied();
        let Some(latest) = latest.filter(|_| !injected_bugs::is_on(Bug::CheckpointNotEndorsed)) else {
            return;
        };
        // C4: in crash-tolerant mode, a single peer's state may be damaged, and a quorum would make
        // the healthy replicas copy it. They therefore get time to contradict it.
        let is_enough = self.quorum.weak() >= self.quorum.overruling();
        let (vote, since) = *self.checkpoints.candidate.get_or_insert((latest, self.now));
        if !is_enough && self.now.since(since) < self.config.tunables.timeout_base_us {
            return;
        }
        self.checkpoints.candidate = None;
        self.checkpoints.endorsed = vote.sequence;
        if is_enough
            || self.checkpoints.votes_at(vote.sequence).all(|other| claim(&other.body) == claim(&vote))
        {
            self.vote_for_checkpoint(CheckpointVote { replica: me, ..vote });
        }
    }

    /// D5: sends the votes whose commit certificates are durable. A restart from a savepoint (C15)
    /// could not reach the checkpoint again without its certificate.
    pub(crate) fn send_checkpoint_votes(&mut self) {
        let durable =
            if injected_bugs::is_on(Bug::CheckpointBeforeLog) { self.disk.last } else { self.disk.durable };
        while let Some(&(_, vote)) = self.checkpoints.unsent.front().filter(|(write, _)| *write <= durable) {
            self.checkpoints.unsent.pop_front();
            if self.may_vote() {
                self.send(Recipients::Others, Draft::Checkpoint(vote), None);
            }
        }
    }

    pub(crate) fn on_checkpoint(&mut self, vote: Signed<CheckpointVote>) {
        let sequence = vote.body.sequence;
        // A vote at which no checkpoint is due is harmless: it uses only its sender's quota, and no
        // honest replica matches it.
        if sequence.0 == 0 || !self.quorum.has(vote.body.replica) {
            return;
        }
        if sequence > self.checkpoints.stable_sequence() {
            let claimed = claim(&vote.body);
            self.checkpoints.keep(vote);
            // Only the claim in this vote can have reached a quorum just now.
            if self.checkpoints.matching_votes(sequence, claimed).count() >= self.quorum.quorum() {
                let votes =
                    BoundedVec::truncated(self.checkpoints.matching_votes(sequence, claimed).collect());
                let (id, state_root) = claimed;
                self.on_stable(CheckpointCertificate { sequence, id, state_root, votes });
            }
            self.endorse_checkpoints();
        }
        self.check_divergence(sequence);
    }

    /// C4: marks the local state as diverged if `f + 1` other replicas agree on a different root.
    fn check_divergence(&mut self, sequence: Sequence) {
        let Some(own) = self.checkpoints.own.get(&sequence).copied() else { return };
        let overruling = self.quorum.overruling();
        let me = self.config.me;
        let voted = self.checkpoints.votes_at(sequence).any(|vote| {
            let claimed = claim(&vote.body);
            // Exclude this replica's own vote, which may be for a state that was since replaced.
            let others =
                self.checkpoints.matching_votes(sequence, claimed).filter(|(replica, _)| *replica != me);
            claimed.1 != own && others.count() >= overruling
        });
        let stable = self.checkpoints.stable.as_ref();
        let proven = stable.is_some_and(|stable| stable.sequence == sequence && stable.state_root != own);
        if (voted || proven) && !self.checkpoints.diverged {
            self.checkpoints.diverged = true;
            self.note(Note::Diverged { sequence });
        }
        self.maybe_fetch_state();
    }

    /// C1: handles a stable checkpoint, which proves that a quorum has this state.
    pub(crate) fn on_stable(&mut self, certificate: CheckpointCertificate) {
        let sequence = certificate.sequence;
        if sequence <= self.checkpoints.stable_sequence() || !certificate.is_well_formed(self.quorum) {
            return;
        }
        self.checkpoints.set_stable(certificate.clone());
        // C11: every signer has this state, so a state transfer is worth trying again.
        self.checkpoints.blocks_until = Instant(0);
        self.persist_again(certificate.clone());
        self.checkpoints.unlogged.get_or_insert((sequence, self.disk.last));
        // C2: retain two intervals for lagging replicas. C3: never discard anything above the
        // stable checkpoint.
        let floor = Sequence(sequence.0.saturating_sub(self.retained_blocks()));
        let below = self.checkpoints.retained_above().map_or(floor, |end| end.max(floor));
        // If this replica lags, it still needs its unexecuted blocks and its locked block.
        let low = below.min(self.chain.executed).min(Sequence(self.lock.rank.sequence.0.saturating_sub(1)));
        let retain_from = low.next();
        self.out.push_back(Output::Stable { certificate, retain_from });
        for places in &mut self.checkpoints.votes {
            places.retain(|at| at >= sequence);
        }
        self.check_divergence(sequence);
        self.maybe_fetch_state();
    }

    /// C15: tells the ledger which stable checkpoints a restart would find in the log.
    pub(crate) fn report_logged_checkpoints(&mut self) {
        let stable = self.checkpoints.stable_sequence();
        let durable = self.disk.durable;
        while let Some((sequence, _)) = self.checkpoints.unlogged.take_if(|(_, write)| *write <= durable) {
            self.out.push_back(Output::StableLogged(sequence));
            self.checkpoints.unlogged = (stable > sequence).then_some((stable, self.disk.last));
        }
    }

    /// C3: rewrites the records that must never be lost, so that old log segments can be deleted.
    fn persist_again(&mut self, stable: CheckpointCertificate) {
        let mut records = alloc::vec![Record::Stable(stable)];
        records.extend(self.charges.records());
        records.extend(self.own_statements.retired.then_some(Record::Retired));
        records.extend(self.lock.certificate.clone().map(Record::Certificate));
        records.extend(self.chain.last_commit.clone().map(Record::Certificate));
        // X5: also keep the NEWVIEW, if the view was entered with a different justification.
        let opening = self.current.new_view.clone().map(|opening| Justification::NewView(opening.into()));
        records.extend(
            opening.filter(|opening| *opening != self.current.justification).map(Record::Justification),
        );
        records.push(Record::Justification(self.current.justification.clone()));
        let lease = self.next_lease();
        self.persist_voting_state(records, lease);
    }
}

/// Returns the block ID and state root that a vote claims.
const fn claim(vote: &CheckpointVote) -> (Digest, Digest) {
    (vote.id, vote.state_root)
}
