//! Step 2, PREPARE: validates a proposal, casts the first vote, and counts the votes of both rounds
//! (N5 to N10, N16).
//!
//! This round stops a lying leader from getting two different blocks accepted for one slot. An
//! honest replica prepares only one block per slot, and any two quorums share an honest replica. At
//! most one block can therefore collect a quorum of PREPARE votes.

use crate::agreement::current_view::{AllowedChildren, Mode, Tip};
use crate::agreement::slot::Counted;
use crate::limits::UNCERTIFIED_BYTES_MAX;
use crate::output::{Draft, Recipients};
use crate::replica::Replica;
use alloc::boxed::Box;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{
    Digest, Evidence, Message, Phase, Prepare, Propose, Rank, ReplicaId, Sequence, Signed, Vote,
};

impl Replica {
    pub(crate) fn on_propose(&mut self, from: ReplicaId, propose: Box<Propose>) {
        let id = propose.prepare.body.id;
        let is_kept = self.on_header(id, &propose.header);
        if is_kept {
            if let Some(entry) = self.chain.entries.get_mut(&id) {
                // M8: in crash-tolerant mode, trust the leader that its header matches the batches.
                let is_trusted = self.quorum.takes_members_word() && from == propose.header.body.leader;
                entry.is_compared = from == self.config.me || is_trusted;
            }
            for batch in &propose.batches {
                self.fill(id, batch);
            }
            self.after_data(id);
        }
        let Propose { header, prepare: vote, .. } = *propose;
        let mine = self.is_own(from, &vote.body).then(|| Prepare { vote: vote.clone(), header }.into());
        self.on_vote_with_header(from, vote, is_kept, mine);
    }

    pub(crate) fn on_prepare(&mut self, from: ReplicaId, prepare: Box<Prepare>) {
        // N4: treat a header inside any PREPARE as if it came from the leader.
        let is_kept = self.on_header(prepare.vote.body.id, &prepare.header);
        let vote = prepare.vote.clone();
        let mine = self.is_own(from, &vote.body).then_some(prepare);
        self.on_vote_with_header(from, vote, is_kept, mine);
    }

    /// Handles a PREPARE after its header has been processed. `is_kept` says whether the header was
    /// stored, and `mine` holds the message if this replica sent it.
    fn on_vote_with_header(
        &mut self,
        from: ReplicaId,
        vote: Signed<Vote>,
        is_kept: bool,
        mine: Option<Box<Prepare>>,
    ) {
        if vote.body.phase != Phase::Prepare {
            return self.ignore(from, "N4 not a PREPARE");
        }
        // N9: a replica that prepared a block has its batches, so remember it as a source. Sources
        // are needed only while some block is incomplete.
        if is_kept
            && self.chain.has_incomplete()
            && let Some(entry) = self.chain.entries.get_mut(&vote.body.id)
        {
            entry.holders.insert(vote.body.replica);
        }
        if mine.is_some() {
            // T6: keep this replica's PREPARE, without the batches, for retransmission.
            self.slots.at(vote.body.rank()).my_prepare = mine;
        }
        self.count(vote);
    }

    pub(crate) fn on_commit(&mut self, from: ReplicaId, vote: Signed<Vote>) {
        if vote.body.phase != Phase::Commit {
            return self.ignore(from, "N11 not a COMMIT");
        }
        if self.is_own(from, &vote.body) {
            self.slots.at(vote.body.rank()).my_commit = Some(vote.clone());
            self.share_later(&vote);
        }
        self.count(vote);
    }

    /// Returns true if this is the replica's own vote, looped back after signing, for a slot that
    /// is still tracked.
    fn is_own(&self, from: ReplicaId, vote: &Vote) -> bool {
        from == self.config.me
            && vote.replica == self.config.me
            && self.is_near(vote.view)
            && self.keeps(vote.rank())
    }

    /// N16: counts a vote, and acts on the certificate if the vote completes one.
    fn count(&mut self, vote: Signed<Vote>) {
        let Vote { phase, view, sequence, id, replica } = vote.body;
        if !self.quorum.has(replica) || !self.is_near(view) || !self.keeps(vote.body.rank()) {
            return self.ignore(replica, "B2 vote outside the window");
        }
        let slot = self.slots.at(vote.body.rank());
        let counted = slot.count(&vote, self.quorum);
        let voted_at = slot.voted_at;
        let is_known = slot.first.as_ref().is_some_and(|(first, _)| *first == id);
        let is_new = phase == Phase::Commit && slot.first.is_some() && !is_known;
        if phase == Phase::Prepare && view == self.current.view {
            self.measure_prepare(&vote.body, voted_at);
            self.on_new_slot(sequence);
        } else if phase == Phase::Commit && view == self.current.view {
            self.measure_commit(&vote.body, voted_at);
        }
        if phase == Phase::Commit && self.quorum.doubts_leaders_clock() && replica != self.config.me {
            self.trust_time(vote.body.rank(), id);
        }
        match counted {
            Counted::Completes(certificate) if self.distrusts_time(&certificate) => {
                let rank = certificate.rank();
                self.slots.at(rank).doubted = Some(Box::new(certificate));
            }
            Counted::Completes(certificate) => self.on_certificate(certificate, None),
            Counted::Contradicts(first) => self.convict(Evidence::Votes(first, vote)),
            Counted::New if is_new && self.quorum.prepares_alone() => {
                self.show_header(vote.body.rank(), replica);
            }
            Counted::New if !is_known => {
                self.pull_if_weak_quorum(vote.body.rank(), id);
                self.note_unseen(&vote.body);
            }
            Counted::New | Counted::Known => {}
        }
    }

    /// N18: sends this replica's header to a peer that voted for a different block. In
    /// crash-tolerant mode the peer's vote includes no header, so only the peer can combine the two
    /// headers into evidence against the leader (X1).
    fn show_header(&mut self, rank: Rank, peer: ReplicaId) {
        let Some(slot) = self.slots.get(rank) else { return };
        let Some((id, header)) = &slot.first else { return };
        let leader = header.body.leader;
        let Some((_, signature)) = slot.prepares.get(&leader).filter(|(voted, _)| voted == id) else {
            return;
        };
        let vote = Vote {
            phase: Phase::Prepare,
            view: rank.view,
            sequence: rank.sequence,
            id: *id,
            replica: leader,
        };
        let shown = Prepare { vote: Signed::new(vote, *signature), header: header.clone() };
        self.send_ready(Recipients::One(peer), Message::Prepare(Box::new(shown)));
    }

    /// C9, Q2: fetches an unknown block from its voters once `f + 1` replicas have prepared it. At
    /// least one of them is honest and has the block.
    fn pull_if_weak_quorum(&mut self, rank: Rank, id: Digest) {
        if rank.view != self.current.view || rank.sequence <= self.chain.committed {
            return;
        }
        let Some(slot) = self.slots.get(rank) else { return };
        let preparers = slot.preparers(id);
        if preparers.len() >= self.quorum.weak() {
            self.need(id, rank.sequence, preparers);
        }
    }

    /// Votes PREPARE for successive children of the last prepared header, as far as the rules
    /// allow.
    ///
    /// If a certificate arrived first, `certified` limits the votes to its sequence number. With an
    /// equivocating leader these blocks may differ from the certified ones, which is harmless
    /// because they can never be certified.
    pub(crate) fn try_prepare(&mut self, certified: Option<Sequence>) {
        if self.quorum.prepares_alone() {
            // N18: in crash-tolerant mode only the leader prepares, as part of its proposal.
            return;
        }
        let is_selected = |tip: &Tip| certified.is_none_or(|last| tip.sequence <= last);
        while let Some(tip) = self.next_to_prepare().filter(is_selected) {
            let Some(entry) = self.chain.entries.get(&tip.id) else { return };
            let header = Box::new(entry.header.clone());
            let names_root = header.body.is_change() && self.certified_change_in(&tip.id).is_some();
            // C9: every voter must be able to serve the block. It may not be written yet if it
            // arrived before this view started.
            self.write_block(tip.id);
            // D3: the vote waits for a durable lease in this view, but is not itself written to
            // disk.
            let gate = self.lease_gate(tip.sequence);
            let gate = gate.max(names_root.then(|| self.final_state_gate()).flatten());
            // N10: this ensures that no other block is ever prepared in this slot.
            self.current.voted = Some(tip);
            let rank = header.body.rank();
            if certified.is_none() {
                // N13: a late vote must not start the commit timer (V3) or a speed measurement
                // (P11).
                self.slots.at(rank).voted_at = Some(self.now);
                self.on_ordered(tip.id);
            }
            let vote = self.vote(Phase::Prepare, rank, tip.id);
            self.send(Recipients::Others, Draft::Prepare { vote, header }, gate);
        }
    }

    pub(crate) const fn vote(&self, phase: Phase, rank: Rank, id: Digest) -> Vote {
        Vote { phase, view: rank.view, sequence: rank.sequence, id, replica: self.config.me }
    }

    /// Returns the child of the last prepared header, if it meets every condition for a PREPARE.
    fn next_to_prepare(&mut self) -> Option<Tip> {
        // N5, D7, D17: vote only in normal mode, when not abstaining, and with intact voting state.
        if self.current.mode != Mode::Normal || self.current.sitting_out || !self.may_vote() {
            return None;
        }
        let last = self.current.voted?;
        let sequence = last.sequence.next();
        // Usually the next header has not arrived yet.
        let (id, _) = self.slots.get(Rank { view: self.current.view, sequence })?.first.as_ref()?;
        // N7: a header that is too far ahead waits, and the leader is not blamed. A final block
        // with a state root waits for its parent's execution instead (H41).
        if sequence > self.slots_end() && self.certified_change_in(id).is_none() {
            return None;
        }
        let entry = self.chain.entries.get(id)?;
        let header = &entry.header.body;
        // N6: the block must extend the last prepared header. N9: all its batches must be stored,
        // and it must be valid (N8).
        if (header.parent != last.id && !injected_bugs::is_on(Bug::ParentUnchecked))
            || entry.invalid
            || entry.block.is_none()
        {
            return None;
        }
        // E25: a quorum of the voters must be able to execute the block.
        if !self.logic.allows(entry.block.as_ref()?) {
            return None;
        }
        // V27, D30, P23: the leader must not be able to fill the disk.
        let block = entry.block.as_ref()?;
        if !self.accepts_contents(block) || self.must_await_charges(block) {
            return None;
        }
        // N7: without this limit, repeated failed views could fill memory with a liar's blocks.
        if !header.batches.is_empty() && self.must_be_empty(&last, UNCERTIFIED_BYTES_MAX) {
            return None;
        }
        // H8: after a membership change, only an empty first block of a view is allowed.
        let above = last.above.after(header)?;
        let tip = Tip { sequence, id: *id, time: header.time, above };
        let received = entry.received_wall;
        // W5: the only consequence of a bad timestamp is that the block is not prepared.
        if !self.is_timely(tip.time, last.time, received) {
            self.note_untimely(tip.time, last.time, received);
            return None;
        }
        // H41: vote for a final block only if it names the state that it produces.
        (above == AllowedChildren::Anything || self.has_checked_final_state(tip.id)).then_some(tip)
    }

    /// Treats a vote for a new slot as a sign that the leader is alive (V1).
    fn on_new_slot(&mut self, sequence: Sequence) {
        if sequence > self.current.highest_slot {
            self.current.highest_slot = sequence;
            self.on_leader_alive();
        }
    }
}
