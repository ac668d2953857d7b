//! Checks proposals, sends PREPAREs, and counts all votes (N5 to N10, N16).

use crate::agreement::current_view::{Mode, Tip};
use crate::agreement::slot::Counted;
use crate::limits::UNCERTIFIED_BYTES_MAX;
use crate::output::{Draft, Recipients};
use crate::replica::Replica;
use alloc::boxed::Box;
use outvote_types::planted::{self, Bug};
use outvote_types::{
    Digest, Evidence, Message, Phase, Prepare, Propose, Rank, ReplicaId, Sequence, Signed, Vote,
};

impl Replica {
    pub(crate) fn on_propose(&mut self, from: ReplicaId, propose: Box<Propose>) {
        let id = propose.prepare.body.id;
        let is_kept = self.on_header(id, &propose.header);
        if is_kept {
            if let Some(entry) = self.chain.entries.get_mut(&id) {
                // M8: a leader that is trusted has compared them.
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
        // N4: a header counts the same from the leader and from any PREPARE.
        let is_kept = self.on_header(prepare.vote.body.id, &prepare.header);
        let vote = prepare.vote.clone();
        let mine = self.is_own(from, &vote.body).then_some(prepare);
        self.on_vote_with_header(from, vote, is_kept, mine);
    }

    /// A PREPARE, whose header was taken note of, and is kept or not; `mine` is the message, if it
    /// is our own one.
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
        // N9: a replica that prepared a block holds its batches. That matters while any block lacks
        // some.
        if is_kept
            && self.chain.has_incomplete()
            && let Some(entry) = self.chain.entries.get_mut(&vote.body.id)
        {
            entry.echoers.insert(vote.body.replica);
        }
        if mine.is_some() {
            // T6: kept for sending again, without the batches.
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

    /// Whether this is our own vote coming back, and still of use.
    fn is_own(&self, from: ReplicaId, vote: &Vote) -> bool {
        from == self.config.me
            && vote.replica == self.config.me
            && self.is_near(vote.view)
            && self.keeps(vote.rank())
    }

    /// N16: counts a vote; acts on the certificate that it may complete.
    fn count(&mut self, vote: Signed<Vote>) {
        let Vote { phase, view, sequence, id, replica } = vote.body;
        if !self.quorum.has(replica) || !self.is_near(view) || !self.keeps(vote.body.rank()) {
            return self.ignore(replica, "B2 vote outside the window");
        }
        let slot = self.slots.at(vote.body.rank());
        let counted = slot.count(&vote, self.quorum);
        let voted_at = slot.voted_at;
        let is_known = slot.first.as_ref().is_some_and(|(first, _)| *first == id);
        let is_news = phase == Phase::Commit && slot.first.is_some() && !is_known;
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
            Counted::Completes(certificate) if self.doubts_time(&certificate) => {
                let rank = certificate.rank();
                self.slots.at(rank).doubted = Some(Box::new(certificate));
            }
            Counted::Completes(certificate) => self.on_certificate(certificate, None),
            Counted::Contradicts(first) => self.convict(Evidence::Votes(first, vote)),
            Counted::New if is_news && self.quorum.prepares_alone() => {
                self.show_header(vote.body.rank(), replica);
            }
            Counted::New if !is_known => {
                self.pull_if_weak_quorum(vote.body.rank(), id);
                self.note_unseen(&vote.body);
            }
            Counted::New | Counted::Known => {}
        }
    }

    /// N18: a peer has voted for another block than the one that is here. No PREPARE of its own has
    /// shown which, so it is shown ours: two headers under one signature name the leader (X1).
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

    /// C9, Q2: f + 1 PREPAREs for a block whose header is unknown: one honest replica at least
    /// holds it, so it is pulled from them.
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

    /// Prepares the children of the last prepared header as far as the rules allow; if a
    /// certificate has overtaken us, only those up to its slot. Of a leader that equivocates they
    /// may be other blocks than the certified ones: none of them is ever certified.
    pub(crate) fn try_prepare(&mut self, certified: Option<Sequence>) {
        if self.quorum.prepares_alone() {
            // N18: nobody prepares but the leader, by its proposal.
            return;
        }
        let is_meant = |tip: &Tip| certified.is_none_or(|last| tip.sequence <= last);
        while let Some(tip) = self.next_to_prepare().filter(is_meant) {
            let Some(entry) = self.chain.entries.get(&tip.id) else { return };
            let header = Box::new(entry.header.clone());
            // C9: each voter can be asked for the block; it may have come before its view.
            self.write_block(tip.id);
            // D3: under a durable lease of this view; the vote itself needs no flush.
            let gate = self.lease_gate(tip.sequence);
            // N10: from here on nothing else is prepared in this slot.
            self.current.voted = Some(tip);
            let rank = header.body.rank();
            if certified.is_none() {
                // N13: a late vote starts no clock (V3) and measures no replica (P11).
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

    /// The child of the last prepared header, if every condition of a PREPARE holds for it.
    fn next_to_prepare(&mut self) -> Option<Tip> {
        // N5, D7, D17: only in normal mode, while not sitting out, with intact promises.
        if self.current.mode != Mode::Normal || self.current.sitting_out || !self.may_vote() {
            return None;
        }
        let last = self.current.voted?;
        let sequence = last.sequence.next();
        // As a rule there is none yet.
        let (id, _) = self.slots.get(Rank { view: self.current.view, sequence })?.first.as_ref()?;
        // N7: above the window it waits; no fault of the leader.
        if sequence > self.slots_end() {
            return None;
        }
        let entry = self.chain.entries.get(id)?;
        let header = &entry.header.body;
        // N6: the child of the last header that was prepared here. N9: with every batch held, and
        // valid (N8).
        if (header.parent != last.id && !planted::is_on(Bug::ParentUnchecked))
            || entry.invalid
            || entry.block.is_none()
        {
            return None;
        }
        // N7: views that fail would otherwise fill all memory with a liar's blocks.
        if !header.batches.is_empty() && self.is_laden(&last, UNCERTIFIED_BYTES_MAX) {
            return None;
        }
        // H8: above a change only an empty block, the first of its view.
        let above = last.above.after(header)?;
        let (tip, received) = (Tip { sequence, id: *id, time: header.time, above }, entry.received_wall);
        // W5: an untimely header is not prepared, and nothing else follows from that.
        if !self.is_timely(tip.time, last.time, received) {
            self.note_untimely(tip.time, last.time, received);
            return None;
        }
        Some(tip)
    }

    /// A vote for a slot shows that the leader works (V1).
    fn on_new_slot(&mut self, sequence: Sequence) {
        if sequence > self.current.highest_slot {
            self.current.highest_slot = sequence;
            self.on_leader_alive();
        }
    }
}
