//! Proof of misbehaviour: judged from signed bytes alone, kept once per accused and kind (X rules).

use crate::output::{Output, Recipients};
use crate::record::Record;
use crate::replica::Replica;
use crate::suspicion::Suspicion;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use outvote_types::{Evidence, Message, ReplicaId, Rule};

/// Who was convicted of what.
#[derive(Debug, Default)]
pub(crate) struct Charges {
    /// Bounded by members times rules.
    known: BTreeMap<(ReplicaId, Rule), Evidence>,
}

impl Charges {
    pub(crate) fn is_convicted(&self, replica: ReplicaId) -> bool {
        self.known.keys().any(|(accused, _)| *accused == replica)
    }

    pub(crate) fn is_known(&self, accused: ReplicaId, rule: Rule) -> bool {
        self.known.contains_key(&(accused, rule))
    }

    pub(crate) fn len(&self) -> usize {
        self.known.len()
    }

    /// Takes note; false if there is a piece for this already.
    pub(crate) fn learn(&mut self, accused: ReplicaId, rule: Rule, evidence: &Evidence) -> bool {
        let is_new = !self.is_known(accused, rule);
        if is_new {
            self.known.insert((accused, rule), evidence.clone());
        }
        is_new
    }

    /// What the others are accused of.
    fn of_others(&self, peer: ReplicaId) -> Vec<Evidence> {
        let others = self.known.iter().filter(|((accused, _), _)| *accused != peer);
        others.map(|(_, evidence)| evidence.clone()).collect()
    }

    /// All of it, to be written again when the log drops its beginning.
    pub(crate) fn records(&self) -> Vec<Record> {
        self.known.values().map(|evidence| Record::Evidence(evidence.clone().into())).collect()
    }
}

impl Replica {
    pub(crate) fn on_evidence(&mut self, evidence: Evidence) {
        self.convict(evidence);
    }

    /// X4: this peer may have been away when it was found. What it has signed itself it is shown as
    /// a reminder (D22).
    pub(crate) fn show_evidence(&mut self, peer: ReplicaId) {
        for evidence in self.charges.of_others(peer) {
            self.send_ready(Recipients::One(peer), Message::Evidence(evidence.into()));
        }
    }

    /// X2, X3: judged from the signed bytes and the committee alone.
    pub(crate) fn convict(&mut self, evidence: Evidence) {
        let Some(charge) = evidence.charge(self.quorum, self.config.committee.epoch()) else {
            return;
        };
        let me = self.config.me;
        if charge.accused == me {
            // Two lives of one key: our disk was lost or copied (D17).
            return self.retire("D18 this key signed two things that exclude each other");
        }
        // X4: kept once per accused and kind, and passed on.
        if self.charges.learn(charge.accused, charge.rule, &evidence) {
            self.persist(alloc::vec![Record::Evidence(evidence.clone().into())]);
            self.out.push_back(Output::Accuse(evidence.clone().into()));
            self.send_ready(Recipients::Others, Message::Evidence(evidence.into()));
        }
        if charge.accused == self.leader() {
            // V4: the leader of the current view is a proven liar.
            self.suspect(Suspicion::LeaderMisbehaved);
        }
    }
}
