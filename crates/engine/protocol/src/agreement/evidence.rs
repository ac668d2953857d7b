//! Catching liars: checks, stores and forwards evidence of misbehaviour (X rules).
//!
//! Two contradictory signed messages, such as two proposals for one slot, prove that their signer
//! lied. Anybody can verify that from the signatures alone. Safety does not depend on evidence, but
//! evidence lets replicas replace a lying leader without waiting for a timeout.

use crate::output::{Output, Recipients};
use crate::record::Record;
use crate::replica::Replica;
use crate::suspicion::Suspicion;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use outvote_types::{Evidence, Message, ReplicaId, Rule};

/// The evidence collected so far, by accused replica and broken rule.
#[derive(Debug, Default)]
pub(crate) struct EvidenceStore {
    /// Holds at most one entry for each combination of replica and rule.
    known: BTreeMap<(ReplicaId, Rule), Evidence>,
}

impl EvidenceStore {
    pub(crate) fn is_convicted(&self, replica: ReplicaId) -> bool {
        self.known.keys().any(|(accused, _)| *accused == replica)
    }

    pub(crate) fn is_known(&self, accused: ReplicaId, rule: Rule) -> bool {
        self.known.contains_key(&(accused, rule))
    }

    pub(crate) fn len(&self) -> usize {
        self.known.len()
    }

    /// Stores the evidence. Returns false if evidence for this replica and rule is already stored.
    pub(crate) fn learn(&mut self, accused: ReplicaId, rule: Rule, evidence: &Evidence) -> bool {
        let is_new = !self.is_known(accused, rule);
        if is_new {
            self.known.insert((accused, rule), evidence.clone());
        }
        is_new
    }

    /// Returns the evidence against every replica except `peer`.
    fn of_others(&self, peer: ReplicaId) -> Vec<Evidence> {
        let others = self.known.iter().filter(|((accused, _), _)| *accused != peer);
        others.map(|(_, evidence)| evidence.clone()).collect()
    }

    /// Returns all evidence as log records, to be rewritten before old log segments are deleted.
    pub(crate) fn records(&self) -> Vec<Record> {
        self.known.values().map(|evidence| Record::Evidence(evidence.clone().into())).collect()
    }
}

impl Replica {
    pub(crate) fn on_evidence(&mut self, evidence: Evidence) {
        self.convict(evidence);
    }

    /// X4: sends the stored evidence to a peer that may have been offline when it was found.
    /// Evidence against the peer itself is omitted, because a REMINDER shows it its own votes
    /// (D22).
    pub(crate) fn show_evidence(&mut self, peer: ReplicaId) {
        for evidence in self.charges.of_others(peer) {
            self.send_ready(Recipients::One(peer), Message::Evidence(evidence.into()));
        }
    }

    /// X2, X3: checks evidence using only the signed bytes and the committee, and acts on it if it
    /// is valid.
    pub(crate) fn convict(&mut self, evidence: Evidence) {
        let Some(charge) = evidence.charge(self.quorum, self.config.committee.epoch()) else {
            return;
        };
        let me = self.config.me;
        if charge.accused == me {
            // This key contradicted itself, so this replica's disk was lost or copied (D17).
            return self.retire("D18 this key signed two conflicting messages");
        }
        // X4: store and broadcast one piece of evidence per accused replica and rule.
        if self.charges.learn(charge.accused, charge.rule, &evidence) {
            self.persist(alloc::vec![Record::Evidence(evidence.clone().into())]);
            self.out.push_back(Output::Accuse(evidence.clone().into()));
            self.send_ready(Recipients::Others, Message::Evidence(evidence.into()));
        }
        if charge.accused == self.leader() {
            // V4: the current leader is a proven liar, so replace it.
            self.suspect(Suspicion::LeaderMisbehaved);
        }
    }
}
