//! Checks that no honest replica signs two conflicting messages for one slot or view, even across
//! restarts.

use super::CheckResult;
use crate::digest_tables::id_of;
use outvote_types::{Certificate, Digest, Message, Phase, ReplicaId, Sequence, Signable, View, Vote};
use std::collections::BTreeMap;

/// Identifies a vote: its view, sequence number, phase and voter.
pub(super) type Slot = (View, Sequence, Phase, ReplicaId);
/// A vote within a slot: its phase, its voter and the block's ID.
type CastVote = (Phase, ReplicaId, Digest);

#[derive(Default)]
pub(super) struct VoteChecker {
    /// The votes, sorted by slot. Most lookups concern recent slots, so searches start from the
    /// end.
    votes: Vec<((View, Sequence), Vec<CastVote>)>,
    headers: BTreeMap<(ReplicaId, View, Sequence), Digest>,
    openings: BTreeMap<(ReplicaId, View), Digest>,
    /// The lock in each VIEWCHANGE. A later one for the same view must not claim a lower lock.
    claims: BTreeMap<(ReplicaId, View), (View, Sequence)>,
    /// The view and lease that each replica found on its disk when it last restarted: D7 forbids it
    /// to prepare there.
    barred: BTreeMap<ReplicaId, (View, Sequence)>,
}

impl VoteChecker {
    pub(super) fn cast(&self, (view, sequence, phase, voter): Slot) -> Option<Digest> {
        let (place, votes) = self.votes.get(self.index_of((view, sequence)))?;
        if *place == (view, sequence) { find(votes, phase, voter) } else { None }
    }

    /// Returns true if an honest replica has prepared this block.
    pub(super) fn is_prepared(&self, place: (View, Sequence), id: Digest) -> bool {
        let is_it = |(phase, _, of): &CastVote| (*phase, *of) == (Phase::Prepare, id);
        let held = self.votes.get(self.index_of(place)).filter(|(held, _)| *held == place);
        held.is_some_and(|(_, votes)| votes.iter().any(is_it))
    }

    /// Returns the index at which this slot's votes are stored, or should be inserted.
    fn index_of(&self, place: (View, Sequence)) -> usize {
        self.votes.iter().rposition(|(held, _)| *held < place).map_or(0, |before| before + 1)
    }

    /// Records the view and lease with which a replica restarts.
    pub(super) fn on_restart(&mut self, replica: ReplicaId, view: View, lease: Sequence) {
        self.barred.insert(replica, (view, lease));
    }

    pub(super) fn on_message(&mut self, from: ReplicaId, message: &Message) -> CheckResult {
        match message {
            Message::Propose(propose) => {
                let header = &propose.header.body;
                if header.leader == from {
                    let key = (from, header.view, header.sequence);
                    let id = id_of(header);
                    let known = *self.headers.entry(key).or_insert(id);
                    if known != id {
                        return Err(("equivocation", format!("{from} proposes two blocks: {key:?}")));
                    }
                }
                self.on_vote(from, &propose.prepare.body)
            }
            Message::Prepare(prepare) => {
                if id_of(&prepare.header.body) != prepare.vote.body.id {
                    return Err(("equivocation", format!("{from} echoes another header than it votes for")));
                }
                self.on_parent(from, &prepare.header.body)?;
                self.on_vote(from, &prepare.vote.body)
            }
            Message::Commit(vote) => self.on_vote(from, &vote.body),
            Message::NewView(opened) if opened.signed.body.leader == from => {
                let digest = opened.signed.body.digest();
                let key = (from, opened.signed.body.view);
                if *self.openings.entry(key).or_insert(digest) != digest {
                    return Err(("equivocation", format!("{from} opens {} twice", key.1)));
                }
                Ok(())
            }
            Message::ViewChange(change) if change.head.body.replica == from => {
                let head = &change.head.body;
                // Compare plain tuples, because the ordering of `Rank` is itself under test.
                let rank = (head.rank.view, head.rank.sequence);
                let claim = self.claims.entry((from, head.view)).or_insert(rank);
                if rank < *claim {
                    return Err(("monotone", format!("{from} claims {rank:?} after {claim:?}")));
                }
                *claim = rank;
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// N19: in crash-tolerant mode, a leader may count its own COMMIT before sending it, and it
    /// sends only the highest one. Such votes are recorded from the certificate.
    pub(super) fn on_certificate(&mut self, from: ReplicaId, certificate: &Certificate) -> CheckResult {
        let is_cast = |voter: ReplicaId| voter == from || self.has_proposed_and_committed(voter, certificate);
        let cast: Vec<ReplicaId> =
            certificate.votes.iter().map(|(voter, _)| *voter).filter(|voter| is_cast(*voter)).collect();
        cast.into_iter().try_for_each(|voter| self.on_vote(voter, &certificate.vote_of(voter)))
    }

    /// Whether this replica has proposed the block, and sent a COMMIT for a later one of the view.
    fn has_proposed_and_committed(&self, voter: ReplicaId, certificate: &Certificate) -> bool {
        let view = certificate.view;
        let sequence = certificate.sequence;
        let later = self.votes.iter().rev().take_while(|(place, _)| *place > (view, sequence));
        let mut of_view = later.filter(|(place, _)| place.0 == view);
        self.headers.get(&(voter, view, sequence)) == Some(&certificate.id)
            && of_view.any(|(_, votes)| find(votes, Phase::Commit, voter).is_some())
    }

    /// N6: a replica that prepared the previous slot in this view may prepare only that block's
    /// child.
    fn on_parent(&self, from: ReplicaId, header: &outvote_types::Header) -> CheckResult {
        let before = (header.view, Sequence(header.sequence.0.saturating_sub(1)), Phase::Prepare, from);
        if self.cast(before).is_some_and(|id| id != header.parent) {
            return Err((
                "chain",
                format!("{from} prepares {} on another parent than it prepared", header.sequence),
            ));
        }
        Ok(())
    }

    fn on_vote(&mut self, from: ReplicaId, vote: &Vote) -> CheckResult {
        if vote.replica != from {
            // The replica is forwarding another replica's vote.
            return Ok(());
        }
        let barred =
            self.barred.get(&from).is_some_and(|(view, lease)| vote.view == *view && vote.sequence <= *lease);
        if vote.phase == Phase::Prepare && barred {
            return Err(("restart-rule", format!("{from} restarted and prepares {} again", vote.sequence)));
        }
        let place = (vote.view, vote.sequence);
        let index = self.index_of(place);
        if self.votes.get(index).is_none_or(|(held, _)| *held != place) {
            self.votes.insert(index, (place, Vec::new()));
        }
        let votes = &mut self.votes[index].1;
        let Some(known) = find(votes, vote.phase, from) else {
            votes.push((vote.phase, from, vote.id));
            return Ok(());
        };
        if known != vote.id {
            let slot: Slot = (vote.view, vote.sequence, vote.phase, from);
            return Err(("equivocation", format!("two votes: {slot:?}")));
        }
        Ok(())
    }
}

fn find(votes: &[CastVote], phase: Phase, voter: ReplicaId) -> Option<Digest> {
    votes.iter().find(|(cast, by, _)| (*cast, *by) == (phase, voter)).map(|(.., id)| *id)
}
