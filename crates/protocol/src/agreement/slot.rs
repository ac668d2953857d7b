//! Votes per slot: one place per signer and round.

use crate::agreement::current_view::CurrentView;
use crate::agreement::sequential_map::SequentialMap;
use crate::limits::{SLOTS_AHEAD, SLOTS_BEHIND};
use alloc::boxed::Box;
use alloc::vec::Vec;
use outvote_types::{
    BoundedVec, Certificate, Digest, Instant, Phase, Prepare, Quorum, Rank, ReplicaId, Sequence, Signature,
    Signed, SignedHeader, View, Vote,
};

/// The first vote of each signer in one round, by signer: a handful in one piece of memory.
#[derive(Debug, Default)]
pub(crate) struct Votes(Vec<(ReplicaId, (Digest, Signature))>);

impl Votes {
    /// Where the signer's vote is, or belongs.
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

/// What is known of one (view, sequence).
#[derive(Debug, Default)]
pub(crate) struct Slot {
    /// The first leader-signed header and its identity.
    pub(crate) first: Option<(Digest, SignedHeader)>,
    pub(crate) prepares: Votes,
    pub(crate) commits: Votes,
    /// Whether the certificates were formed.
    pub(crate) is_prepared: bool,
    pub(crate) is_committed: bool,
    /// Our own votes as they went out, for sending again (T6).
    pub(crate) my_prepare: Option<Box<Prepare>>,
    pub(crate) my_commit: Option<Signed<Vote>>,
    /// N12: whether that vote comes after one for a later slot. It may still wait for the disk.
    pub(crate) is_committed_late: bool,
    /// N12: the certificate of its PREPAREs, if that was complete before the block was here. Taken
    /// out when it takes effect.
    pub(crate) early: Option<Box<Certificate>>,
    /// N14: the same of its COMMITs.
    pub(crate) early_commit: Option<Box<Certificate>>,
    /// W7: its certificate while its time is doubted.
    pub(crate) doubted: Option<Box<Certificate>>,
    /// When we prepared it.
    pub(crate) voted_at: Option<Instant>,
}

/// What a vote did.
pub(crate) enum Counted {
    /// It is the signer's first for this slot and completes no certificate.
    New,
    /// It completes this certificate.
    Completes(Certificate),
    /// The signer's first vote, which differs: both together are evidence.
    Contradicts(Signed<Vote>),
    /// Nothing new.
    Known,
}

impl Slot {
    /// As new, but for the memory of its votes.
    fn clear(&mut self) {
        let (mut prepares, mut commits) =
            (core::mem::take(&mut self.prepares), core::mem::take(&mut self.commits));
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

    /// N16: counts the first vote of a signer for the slot.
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
        // N18: where members trust each other, the leader's own PREPARE is enough, and no other is.
        let is_alone = body.phase == Phase::Prepare && quorum.prepares_alone();
        if *done || (is_alone && body.replica != quorum.leader(body.view)) {
            return Counted::New;
        }
        let counts = |(replica, (id, _)): &(&ReplicaId, &(Digest, Signature))| {
            *id == body.id && (!is_alone || **replica == body.replica)
        };
        // Q4: q votes of different members over the same words.
        let count = votes.iter().filter(counts).count();
        if count < quorum.quorum() && !is_alone {
            return Counted::New;
        }
        let mut equal = Vec::with_capacity(count);
        let those = votes.iter().filter(counts);
        equal.extend(those.map(|(replica, (_, signature))| (*replica, *signature)));
        *done = true;
        Counted::Completes(Certificate {
            phase: body.phase,
            view: body.view,
            sequence: body.sequence,
            id: body.id,
            votes: BoundedVec::truncated(equal),
        })
    }

    /// Who prepared this block.
    pub(crate) fn preparers(&self, id: Digest) -> Vec<ReplicaId> {
        self.prepares.iter().filter(|(_, (voted, _))| *voted == id).map(|(replica, _)| *replica).collect()
    }
}

/// The slots near the committed one, of the last, this and the next view.
#[derive(Debug, Default)]
pub(crate) struct Slots {
    table: SequentialMap<Rank, Box<Slot>>,
    /// The last one that was dropped, cleared. As a rule one comes for each that goes, and takes
    /// over its memory while that is at hand.
    spare: Option<Box<Slot>>,
}

impl Slots {
    /// B2: whether headers and votes of this slot are kept.
    pub(crate) fn is_kept(rank: Rank, current: &CurrentView, committed: Sequence) -> bool {
        let Rank { view, sequence } = rank;
        let is_near = sequence.0 > 0
            && sequence.0.saturating_add(SLOTS_BEHIND) > committed.0
            && sequence.since(committed) <= SLOTS_AHEAD;
        // N7: only a block on top of the view's base commits what lies below, and each view that
        // fails may leave one block more there.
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

    /// N12, N14: keeps a certificate whose block is not here yet. B2: only where votes for its slot
    /// are kept.
    pub(crate) fn keep_early(&mut self, certificate: &Certificate) {
        let Some(slot) = self.table.get_mut(certificate.rank()) else { return };
        let place = match certificate.phase {
            Phase::Prepare => &mut slot.early,
            Phase::Commit => &mut slot.early_commit,
        };
        *place = Some(Box::new(certificate.clone()));
    }

    /// Drops what lies too far behind.
    pub(crate) fn forget(&mut self, current: &CurrentView, committed: Sequence) {
        let last = View(current.view.0.saturating_sub(1));
        let stays = |rank: Rank| rank.view >= last && Self::is_kept(rank, current, committed);
        while let Some(mut slot) = self.table.pop_first_if(|rank| !stays(rank)) {
            slot.clear();
            self.spare = Some(slot);
        }
        self.table.retain(stays);
    }

    /// The slots of a view above `sequence`, lowest first.
    pub(crate) fn above(&self, view: View, sequence: Sequence) -> impl Iterator<Item = &Slot> {
        let last = Rank { view, sequence: Sequence(u64::MAX) };
        let above = self.table.onwards(Rank { view, sequence: sequence.next() });
        above.take_while(move |(rank, _)| *rank <= last).map(|(_, slot)| &**slot)
    }
}
