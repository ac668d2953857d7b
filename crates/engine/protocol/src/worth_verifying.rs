//! A cheap filter that drops useless messages before their signatures are verified (N16, Q7, B3).

use crate::replica::Replica;
use outvote_types::{
    Batch, Certificate, Data, Digest, Hashed, Message, Phase, ReplicaId, Signable, SignedHeader, Vote,
};

impl Replica {
    /// Returns true if a message from `from` could still affect this replica.
    ///
    /// Dropping the others is safe, because they are duplicates or belong to an old view, and
    /// [`Replica::step`] would ignore them too. The exception is a certificate below the lock,
    /// whose votes still arrive individually (N12).
    #[must_use]
    pub fn is_worth_verifying(&self, from: ReplicaId, message: &Message) -> bool {
        if from != self.config.me && self.may_vote() && self.reveals_rollback(message) {
            // D18: a peer claims a signature by this key that this replica has forgotten.
            return true;
        }
        let view = self.current.view;
        match message {
            Message::Propose(propose) => self.is_near(propose.header.body.view),
            Message::Prepare(prepare) => self.is_vote_useful(&prepare.vote.body),
            Message::Commit(vote) => self.is_vote_useful(&vote.body),
            Message::Certificate(certificate) => self.is_certificate_useful(certificate),
            // P11: a repeated SUSPECT is new information, because it shows that the suspicion
            // persists.
            Message::Suspect(suspect) => {
                let is_again = suspect.body.view == view && suspect.body.replica == from;
                is_again || self.view_change.is_new(&suspect.body, view)
            }
            Message::Timeout(timeout) => timeout.view >= view || self.current.lacks_timeout(timeout),
            Message::ViewChange(change) => {
                let head = &change.head.body;
                let held = self.view_change.received.get(&head.replica).map(|held| held.head.body);
                let is_higher = held.is_none_or(|held| (held.view, held.rank) < (head.view, head.rank));
                let is_mine = self.quorum.leader(head.view) == self.config.me;
                let is_right = change.timeout.view >= view || self.current.lacks_timeout(&change.timeout);
                is_right || (head.view >= view && is_mine && is_higher)
            }
            Message::NewView(new_view) => {
                let held = self.current.new_view.as_ref().map(|held| &held.signed.body);
                let body = &new_view.signed.body;
                body.view > view || (body.view == view && held != Some(body))
            }
            Message::Heartbeat(heartbeat) => heartbeat.body.view == view && heartbeat.body.replica == from,
            Message::Pace(_) => self.config.tunables.idle_after_us.is_some(),
            Message::Status(status) => status.body.replica == from,
            Message::Checkpoint(vote) => vote.body.sequence > self.checkpoints.stable_sequence(),
            Message::Stable(certificate) => certificate.sequence > self.checkpoints.stable_sequence(),
            Message::Evidence(evidence) => evidence
                .charge(self.quorum, self.config.committee.epoch())
                .is_some_and(|charge| !self.charges.is_known(charge.accused, charge.rule)),
            Message::Relay(_) => self.takes_relays() || self.adopts_declarations(),
            Message::Fetch(fetch) => fetch.body.signer() == from,
            Message::Data(data) => self.is_data_awaited(from, data),
            // D22: the check above found nothing forgotten in this reminder.
            Message::Reminder(_) => false,
        }
    }

    /// N16: returns true if a vote is worth verifying. Once a slot has q votes, only a conflicting
    /// vote is, because it may be evidence.
    fn is_vote_useful(&self, vote: &Vote) -> bool {
        if !self.is_near(vote.view) || !self.keeps(vote.rank()) {
            return false;
        }
        let Some(slot) = self.slots.get(vote.rank()) else { return true };
        let votes = slot.votes(vote.phase);
        let is_decided = match vote.phase {
            Phase::Prepare => slot.is_prepared,
            Phase::Commit => slot.is_committed,
        };
        match votes.get(&vote.replica) {
            // X1: a second, different vote is evidence, but a duplicate is useless.
            Some((id, _)) => *id != vote.id,
            None => !is_decided || votes.iter().all(|(_, (id, _))| *id != vote.id),
        }
    }

    /// Q7: returns true if a certificate is worth verifying. One that ranks no higher than the
    /// stored certificates usually is not.
    fn is_certificate_useful(&self, certificate: &Certificate) -> bool {
        let raises = certificate.rank() > self.lock.rank || self.lock.lacks(certificate);
        if certificate.view > self.current.view || raises {
            return true;
        }
        match certificate.phase {
            Phase::Prepare => false,
            Phase::Commit if certificate.sequence > self.chain.committed => true,
            // H10: after a restart, the epoch's final block may be executed but lack its proof.
            Phase::Commit
                if self.chain.final_block.is_some() && certificate.id == self.chain.committed_id =>
            {
                true
            }
            Phase::Commit => {
                // X5: an old certificate matters if it reveals a fork. It also shortens the
                // receipts of a block that has no certificate of its own.
                let held = self.chain.ids.get(certificate.sequence);
                let cached = self.chain.cache.get(certificate.sequence);
                held.is_some_and(|id| *id != certificate.id)
                    || cached.is_some_and(|(block, _)| block.certificate.is_none())
            }
        }
    }

    fn is_data_awaited(&self, from: ReplicaId, data: &Data) -> bool {
        // C10: drop responses that were not requested.
        match data {
            Data::Batches(batches) => self.are_batches_awaited(batches),
            Data::Block(block) => self.catch_up.is_needed(&block.header.body.id()),
            Data::Range { .. } => self.awaits_range(from),
            Data::Gone { .. } => !self.catch_up.needs.is_empty(),
            // The state transfer code checks these itself.
            Data::Manifest(_) | Data::Bucket { .. } => true,
        }
    }

    /// B3: returns true if at least one batch is missing and known headers list all of them. The
    /// check is strict because a batch can contain thousands of signatures.
    fn are_batches_awaited(&self, batches: &[Hashed<Batch>]) -> bool {
        let entries = || self.chain.entries.values();
        let is_missing = |digest: Digest| entries().any(|entry| entry.missing().contains(&digest));
        let names = |header: &SignedHeader, digest: Digest| {
            header.body.batches.iter().any(|named| named.digest == digest)
        };
        // A requested batch may have arrived from elsewhere since, and its block may be committed.
        let is_named = |digest: Digest| {
            entries().any(|entry| names(&entry.header, digest))
                || self.chain.cache.values().any(|(block, _)| names(&block.block.header, digest))
        };
        batches.iter().any(|batch| is_missing(batch.digest()))
            && batches.iter().all(|batch| is_named(batch.digest()))
    }
}
