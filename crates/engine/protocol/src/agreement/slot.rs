//! Vote counting: collects the votes for each slot until they form a certificate.
//!
//! A slot is a pair of view and sequence number. Each replica counts once per slot and round, so a
//! liar cannot reach a quorum by voting repeatedly.

use crate::agreement::current_view::CurrentView;
use crate::agreement::sequential_map::SequentialMap;
use crate::limits::{SLOTS_AHEAD, SLOTS_BEHIND};
use alloc::boxed::Box;
use alloc::vec::Vec;
use outvote_types::{
    BoundedVec, Certificate, Digest, Instant, Phase, Prepare, Quorum, Rank, ReplicaId, Sequence, Signature,
    Signed, SignedHeader, View, Vote,
};

/// Each signer's first vote in one round, sorted by signer. There are few, so a `Vec` suffices.
#[derive(Debug, Default)]
pub(crate) struct Votes(Vec<(ReplicaId, (Digest, Signature))>);

impl Votes {
    /// Returns the index of the signer's vote, or in `Err` the index at which to insert it.
    fn find(&self, signer: ReplicaId) -> Result<usize, usize> {
        self.0.binary_search_by_key(&signer, |(known, _)| *known)
    }

    pub(crate) fn get(&self, signer: &ReplicaId) -> Option<&(Digest, Signature)> {
        self.0.get(self.find(*signer).ok()?).map(|(_, vote)| vote)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&ReplicaId, &(Digest, Signature))> {
        self.0.iter().map(|(signer, vote)| (signer, vote))
    }
}

/// The header and votes received for one slot (view and sequence number).
#[derive(Debug, Default)]
pub(crate) struct Slot {
    /// The block ID and the first leader-signed header received for this slot.
    pub(crate) first: Option<(Digest, SignedHeader)>,
    pub(crate) prepares: Votes,
    pub(crate) commits: Votes,
    /// Whether the prepare certificate has been formed. `is_committed` is the same for COMMIT.
    pub(crate) is_prepared: bool,
    pub(crate) is_committed: bool,
    /// This replica's own signed votes, kept for retransmission (T6).
    pub(crate) my_prepare: Option<Box<Prepare>>,
    pub(crate) my_commit: Option<Signed<Vote>>,
    /// N12: whether this replica queued its COMMIT here after one for a later slot. The vote may
    /// still be waiting for the disk.
    pub(crate) is_committed_late: bool,
    /// N12: the prepare certificate, if it was complete before the block arrived. It is removed
    /// when it takes effect.
    pub(crate) early: Option<Box<Certificate>>,
    /// N14: the commit certificate, if it was complete before the block arrived.
    pub(crate) early_commit: Option<Box<Certificate>>,
    /// W7: the prepare certificate, while it is held back because the block's timestamp is
    /// doubtful.
    pub(crate) doubted: Option<Box<Certificate>>,
    /// When this replica voted for the slot.
    pub(crate) voted_at: Option<Instant>,
}

/// The result of counting a vote.
pub(crate) enum Counted {
    /// The vote is the signer's first for this slot, and completes no certificate.
    New,
    /// The vote completes this certificate.
    Completes(Certificate),
    /// The vote contradicts this earlier vote by the same signer. The pair is evidence of a lie.
    Contradicts(Signed<Vote>),
    /// The vote is a duplicate.
    Known,
}

impl Slot {
    /// Resets the slot but keeps the allocations for its votes.
    fn clear(&mut self) {
        let mut prepares = core::mem::take(&mut self.prepares);
        let mut commits = core::mem::take(&mut self.commits);
        prepares.0.clear();
        commits.0.clear();
        *self = Self { prepares, commits, ..Self::default() };
    }

    pub(crate) fn votes(&self, phase: Phase) -> &Votes {
        match phase {
            Phase::Prepare => &self.prepares,
            Phase::Commit => &self.commits,
        }
    }

    /// N16: counts a vote. Only a signer's first vote for the slot counts.
    pub(crate) fn count(&mut self, vote: &Signed<Vote>, quorum: Quorum) -> Counted {
        let body = vote.body;
        let (votes, done) = match body.phase {
            Phase::Prepare => (&mut self.prepares, &mut self.is_prepared),
            Phase::Commit => (&mut self.commits, &mut self.is_committed),
        };
        match votes.find(body.replica) {
            Ok(place) => {
                let (_, (id, signature)) = &mut votes.0[place];
                if *id == body.id {
                    return Counted::Known;
                }
                return Counted::Contradicts(Signed::new(Vote { id: *id, ..body }, *signature));
            }
            Err(place) => votes.0.insert(place, (body.replica, (body.id, vote.signature))),
        }
        // N18: in crash-tolerant mode, the leader's PREPARE alone is the certificate, and no other
        // PREPARE counts.
        let is_alone = body.phase == Phase::Prepare && quorum.prepares_alone();
        if *done || (is_alone && body.replica != quorum.leader(body.view)) {
            return Counted::New;
        }
        let counts = |(replica, (id, _)): &(&ReplicaId, &(Digest, Signature))| {
            *id == body.id && (!is_alone || **replica == body.replica)
        };
        // Q4: a certificate needs q votes from different replicas for the same block.
        let count = votes.iter().filter(counts).count();
        if count < quorum.quorum() && !is_alone {
            return Counted::New;
        }
        let mut equal = Vec::with_capacity(count);
        let matching = votes.iter().filter(counts);
        equal.extend(matching.map(|(replica, (_, signature))| (*replica, *signature)));
        *done = true;
        Counted::Completes(Certificate {
            phase: body.phase,
            view: body.view,
            sequence: body.sequence,
            id: body.id,
            votes: BoundedVec::truncated(equal),
        })
    }

    /// Returns the replicas that voted PREPARE for block `id`.
    pub(crate) fn preparers(&self, id: Digest) -> Vec<ReplicaId> {
        self.prepares.iter().filter(|(_, (voted, _))| *voted == id).map(|(replica, _)| *replica).collect()
    }
}

/// The slots near the committed block, in the previous, current and next view.
#[derive(Debug, Default)]
pub(crate) struct Slots {
    table: SequentialMap<Rank, Box<Slot>>,
    /// The most recently discarded slot, cleared for reuse. Usually one slot is created for each
    /// one discarded, so this avoids an allocation.
    spare: Option<Box<Slot>>,
}

impl Slots {
    /// B2: returns true if headers and votes for this slot should be stored.
    pub(crate) fn is_kept(rank: Rank, current: &CurrentView, committed: Sequence) -> bool {
        let Rank { view, sequence } = rank;
        let is_near = sequence.0 > 0
            && sequence.0.saturating_add(SLOTS_BEHIND) > committed.0
            && sequence.since(committed) <= SLOTS_AHEAD;
        // N7: always keep the slot above the view's base, because only its block can commit the
        // earlier ones. Each failed view can move the base one block further from the committed
        // block.
        let is_on_top = view == current.view && current.base <= sequence && sequence <= current.base.next();
        is_near || (is_on_top && sequence > committed)
    }

    pub(crate) fn len(&self) -> usize {
        self.table.len()
    }

    pub(crate) fn get(&self, rank: Rank) -> Option<&Slot> {
        self.table.get(rank).map(|slot| &**slot)
    }

    pub(crate) fn at(&mut self, rank: Rank) -> &mut Slot {
        let spare = &mut self.spare;
        self.table.get_or_insert_with(rank, || spare.take().unwrap_or_default())
    }

    /// N12, N14: stores a certificate whose block has not arrived yet. B2: only slots that are
    /// already tracked get one.
    pub(crate) fn keep_early(&mut self, certificate: &Certificate) {
        let Some(slot) = self.table.get_mut(certificate.rank()) else { return };
        let place = match certificate.phase {
            Phase::Prepare => &mut slot.early,
            Phase::Commit => &mut slot.early_commit,
        };
        *place = Some(Box::new(certificate.clone()));
    }

    /// Discards the slots that are too old.
    pub(crate) fn forget(&mut self, current: &CurrentView, committed: Sequence) {
        let last = View(current.view.0.saturating_sub(1));
        let keep = |rank: Rank| rank.view >= last && Self::is_kept(rank, current, committed);
        while let Some(mut slot) = self.table.pop_first_if(|rank| !keep(rank)) {
            slot.clear();
            self.spare = Some(slot);
        }
        self.table.retain(keep);
    }

    /// Iterates over the slots of `view` above `sequence`, lowest first.
    pub(crate) fn above(&self, view: View, sequence: Sequence) -> impl Iterator<Item = &Slot> {
        let last = Rank { view, sequence: Sequence(u64::MAX) };
        let above = self.table.onwards(Rank { view, sequence: sequence.next() });
        above.take_while(move |(rank, _)| *rank <= last).map(|(_, slot)| &**slot)
    }
}
