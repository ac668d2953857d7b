//! Checkpoints: votes, stability and divergence (C1 to C4).

use crate::agreement::SequentialMap;
use crate::limits::{CHECKPOINT_VOTES_PER_PEER, RETAINED_INTERVALS};
use crate::output::{Draft, Note, Output, Recipients};
use crate::record::{Justification, Record};
use crate::replica::Replica;
use crate::sizes::Sizes;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use outvote_types::{
    BoundedVec, CheckpointCertificate, CheckpointVote, Digest, Instant, Message, ReplicaId, Sequence,
    Signature, Signed,
};

/// What is known of checkpoints.
#[derive(Debug, Default)]
pub(crate) struct Checkpoints {
    /// The latest stable one.
    pub(super) stable: Option<CheckpointCertificate>,
    /// Where the latest stable ones lie, this one included, oldest first; one more than
    /// [`RETAINED_INTERVALS`] at most.
    ends: Vec<Sequence>,
    /// The latest votes of each member, at its index; of each at most
    /// [`CHECKPOINT_VOTES_PER_PEER`].
    votes: Vec<SequentialMap<Sequence, Signed<CheckpointVote>>>,
    /// Our own states' roots at the latest checkpoints.
    pub(super) own: BTreeMap<Sequence, Digest>,
    /// Whether a quorum's root contradicts ours: nothing is answered until the state is repaired
    /// (C4).
    pub(crate) diverged: bool,
    /// Whether a state is being fetched, and if so, whether because ours is wrong.
    pub(super) fetching: Option<bool>,
    /// How far behind a checkpoint this replica may be before it fetches another state, where that
    /// is more than usual.
    pub(super) may_lag: u64,
    /// A state could not be had to its end, so it is the blocks' turn until then (C11); 0 if it is
    /// not.
    pub(super) blocks_until: Instant,
}

impl Checkpoints {
    pub(crate) const fn stable(&self) -> Option<&CheckpointCertificate> {
        self.stable.as_ref()
    }

    /// Whether a state is on its way here.
    pub(crate) const fn is_fetching(&self) -> bool {
        self.fetching.is_some()
    }

    /// Takes a checkpoint as the latest stable one.
    pub(crate) fn set_stable(&mut self, certificate: CheckpointCertificate) {
        self.ends.push(certificate.sequence);
        if self.ends.len() > RETAINED_INTERVALS.saturating_add(1) {
            self.ends.remove(0);
        }
        self.stable = Some(certificate);
    }

    /// The end of what is no longer kept for laggards, if as many checkpoints are known as are
    /// kept. Where many bytes come together there are more checkpoints than one per interval, and
    /// fewer blocks are kept.
    fn retained_above(&self) -> Option<Sequence> {
        self.ends.first().copied().filter(|_| self.ends.len() > RETAINED_INTERVALS)
    }

    pub(crate) fn stable_sequence(&self) -> Sequence {
        self.stable.as_ref().map_or(Sequence(0), |stable| stable.sequence)
    }

    /// A sender's votes that are not covered by a stable checkpoint yet (T6).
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

    /// Keeps the vote of a member.
    fn keep(&mut self, vote: Signed<CheckpointVote>) {
        let at = vote.body.replica.index();
        if self.votes.len() <= at {
            self.votes.resize_with(at.saturating_add(1), SequentialMap::default);
        }
        let Some(places) = self.votes.get_mut(at) else { return };
        // N16: the first vote of a sender for a sequence. B2: a few of the latest per sender.
        places.get_or_insert_with(vote.body.sequence, || vote);
        while places.len() > CHECKPOINT_VOTES_PER_PEER {
            places.pop_first();
        }
    }

    /// The votes for this sequence, by signer.
    fn votes_at(&self, sequence: Sequence) -> impl Iterator<Item = &Signed<CheckpointVote>> {
        self.votes.iter().filter_map(move |places| places.get(sequence))
    }

    /// Who says this of this sequence, and under which signature.
    fn who_says(
        &self,
        sequence: Sequence,
        said: (Digest, Digest),
    ) -> impl Iterator<Item = (ReplicaId, Signature)> {
        let equal = self.votes_at(sequence).filter(move |vote| claim(&vote.body) == said);
        equal.map(|vote| (vote.body.replica, vote.signature))
    }
}

impl Replica {
    /// Blocks between two checkpoints at most.
    pub(crate) fn checkpoint_interval(&self) -> u64 {
        self.config.committee.parameters.checkpoint_interval.max(1)
    }

    /// Blocks below a stable checkpoint that are kept for laggards at most.
    pub(super) fn retained_blocks(&self) -> u64 {
        let intervals = u64::try_from(RETAINED_INTERVALS).unwrap_or(u64::MAX);
        self.checkpoint_interval().saturating_mul(intervals)
    }

    /// The application executed a block.
    pub(crate) fn on_executed(&mut self, sequence: Sequence, state_root: Option<Digest>) {
        // Only what was handed out comes back; anything else belongs to a state that was replaced.
        if sequence > self.chain.committed || sequence <= self.chain.executed {
            return;
        }
        self.chain.executed = sequence;
        self.shorten_backlog(sequence);
        // C1: where a checkpoint is due the executor knows, which counts the agreed blocks and
        // their bytes.
        if let Some(root) = state_root {
            self.keep_root(sequence, root);
        }
        self.on_execution_room();
    }

    /// C4: a state that others contradict is known for wrong at once, however long the disk takes.
    fn keep_root(&mut self, sequence: Sequence, state_root: Digest) {
        self.checkpoints.own.insert(sequence, state_root);
        while self.checkpoints.own.len() > CHECKPOINT_VOTES_PER_PEER {
            self.checkpoints.own.pop_first();
        }
        self.check_divergence(sequence);
    }

    /// D5: now it may be voted for. Also after a restart, since the process may have ended before
    /// it could.
    pub(crate) fn on_checkpoint_taken(&mut self, sequence: Sequence, state_root: Digest) {
        let id = self.chain.ids.get(sequence).copied();
        // What was not executed belongs to a state that was replaced.
        let Some(id) = id.filter(|_| sequence <= self.chain.executed) else { return };
        // H17: the checkpoint of a border is for the next committee to vote for.
        let is_ours = sequence >= self.config.base.sequence
            && self.chain.border.as_ref().is_none_or(|border| sequence < border.sequence);
        if self.may_vote() && is_ours && sequence > self.checkpoints.stable_sequence() {
            let vote = CheckpointVote { sequence, id, state_root, replica: self.config.me };
            self.send(Recipients::Others, Draft::Checkpoint(vote), None);
        }
        self.keep_root(sequence, state_root);
    }

    pub(crate) fn on_checkpoint(&mut self, vote: Signed<CheckpointVote>) {
        let sequence = vote.body.sequence;
        // A vote where none is due fills one of its sender's own places, and no correct replica
        // ever joins it.
        if sequence.0 == 0 || !self.quorum.has(vote.body.replica) {
            return;
        }
        if sequence > self.checkpoints.stable_sequence() {
            let said = claim(&vote.body);
            self.checkpoints.keep(vote);
            // Nothing else that is said can have become a quorum's word just now.
            if self.checkpoints.who_says(sequence, said).count() >= self.quorum.quorum() {
                let votes = BoundedVec::truncated(self.checkpoints.who_says(sequence, said).collect());
                let (id, state_root) = said;
                self.on_stable(CheckpointCertificate { sequence, id, state_root, votes });
            }
        }
        self.check_divergence(sequence);
    }

    /// C4: f + 1 others agree on a root that is not ours.
    fn check_divergence(&mut self, sequence: Sequence) {
        let Some(own) = self.checkpoints.own.get(&sequence).copied() else { return };
        let (overruling, me) = (self.quorum.overruling(), self.config.me);
        let voted = self.checkpoints.votes_at(sequence).any(|vote| {
            let said = claim(&vote.body);
            // What we said ourselves of a state that has been replaced since is no word of another
            // one.
            let others = self.checkpoints.who_says(sequence, said).filter(|(replica, _)| *replica != me);
            said.1 != own && others.count() >= overruling
        });
        let stable = self.checkpoints.stable.as_ref();
        let proven = stable.is_some_and(|stable| stable.sequence == sequence && stable.state_root != own);
        if (voted || proven) && !self.checkpoints.diverged {
            self.checkpoints.diverged = true;
            self.note(Note::Diverged { sequence });
        }
        self.maybe_fetch_state();
    }

    /// C1: a quorum has this state.
    pub(crate) fn on_stable(&mut self, certificate: CheckpointCertificate) {
        let sequence = certificate.sequence;
        if sequence <= self.checkpoints.stable_sequence() || !certificate.is_well_formed(self.quorum) {
            return;
        }
        self.checkpoints.set_stable(certificate.clone());
        // C11: each voter has its state.
        self.checkpoints.blocks_until = Instant(0);
        self.persist_again(certificate.clone());
        // C2: two intervals stay for laggards; C3: nothing above the stable checkpoint is ever
        // dropped.
        let most = Sequence(sequence.0.saturating_sub(self.retained_blocks()));
        let below = self.checkpoints.retained_above().map_or(most, |end| end.max(most));
        // A laggard still needs what it has not executed, and its lock.
        let low = below.min(self.chain.executed).min(Sequence(self.lock.rank.sequence.0.saturating_sub(1)));
        let retain_from = low.next();
        self.out.push_back(Output::Stable { certificate, retain_from });
        for places in &mut self.checkpoints.votes {
            places.retain(|at| at >= sequence);
        }
        self.check_divergence(sequence);
        self.maybe_fetch_state();
    }

    /// C3: what must never be dropped is written again, so that the log may lose its beginning.
    fn persist_again(&mut self, stable: CheckpointCertificate) {
        let mut records = alloc::vec![Record::Stable(stable)];
        records.extend(self.charges.records());
        records.extend(self.own_statements.retired.then_some(Record::Retired));
        records.extend(self.lock.certificate.clone().map(Record::Certificate));
        records.extend(self.chain.last_commit.clone().map(Record::Certificate));
        // X5: the opening as well, where another thing let us in.
        let opening = self.current.new_view.clone().map(|opening| Justification::NewView(opening.into()));
        records.extend(
            opening.filter(|opening| *opening != self.current.justification).map(Record::Justification),
        );
        records.push(Record::Justification(self.current.justification.clone()));
        let lease = self.next_lease();
        self.persist_promise(records, lease);
    }
}

/// What a vote says: the block, and the state's root after it.
const fn claim(vote: &CheckpointVote) -> (Digest, Digest) {
    (vote.id, vote.state_root)
}
