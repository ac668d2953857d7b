//! Evidence from earlier epochs (X4).
//!
//! The protocol forgets its evidence when an epoch ends (H15), but operators still need it. Replica
//! numbers can change between epochs, so these proofs are attributed by consensus key.

use super::status::FormerEvidence;
use super::{EvidenceStatus, Identity};
use outvote_crypto::{Checker, CommitteeChain, Scheme};
use outvote_types::evidence::Charge;
use outvote_types::{Digest, Epoch, Evidence, PublicKey, encode};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The size limit for each of the two reported lists, in hexadecimal digits. The status report must
/// fit into one message and leave room for evidence of the current epoch. The shortest proofs are
/// listed first. A proof usually takes a few KiB at most, but a liar can pad one to about 66 KiB.
///
/// A liar can therefore inflate the proofs against itself to crowd another proof out of the report.
/// The omitted proof stays on disk.
const REPORTED_DIGITS_MAX: usize = 192 * 1024;

/// A proof whose signatures were verified against the committee of its epoch.
#[derive(Clone, Debug)]
pub(crate) struct PastProof {
    pub(crate) epoch: Epoch,
    pub(crate) evidence: Evidence,
    pub(crate) accused_key: PublicKey,
    charge: Charge,
    id: Digest,
    digits: String,
}

impl PastProof {
    /// Returns `None` unless the evidence convicts a member of an epoch that has ended.
    pub(crate) fn verify(
        lineage: &CommitteeChain,
        scheme: &Arc<dyn Scheme>,
        evidence: Evidence,
    ) -> Option<Self> {
        let (epoch, accused_key, charge) = (0..lineage.epoch().0).rev().map(Epoch).find_map(|epoch| {
            let committee = lineage.committee(epoch)?;
            let charge = Checker::new(committee.clone(), Arc::clone(scheme)).check_evidence(&evidence)?;
            Some((epoch, committee.member(charge.accused)?.consensus_key, charge))
        })?;
        let id = evidence.id();
        let digits = hex::encode(encode(&evidence));
        Some(Self { epoch, evidence, accused_key, charge, id, digits })
    }
}

#[derive(Debug, Default)]
struct Proofs {
    /// The shortest first, so that one huge proof cannot keep the others out of a report.
    all: Vec<PastProof>,
    unsaved: Vec<PastProof>,
}

/// All verified proofs from earlier epochs.
#[derive(Debug, Default)]
pub(crate) struct PastEvidence(Mutex<Proofs>);

impl PastEvidence {
    fn proofs(&self) -> MutexGuard<'_, Proofs> {
        // A proof is always inserted whole, so a panic elsewhere leaves the lists valid.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds a proof that was read from this replica's disk.
    pub(crate) fn add_saved(&self, proof: PastProof) {
        let all = &mut self.proofs().all;
        if all.iter().all(|held| held.id != proof.id) {
            all.insert(all.partition_point(|held| held.digits.len() <= proof.digits.len()), proof);
        }
    }

    /// Adds a proof from another member. A liar can produce any number of proofs against itself, so
    /// only one is kept for each epoch, key and rule.
    pub(crate) fn add_fetched(&self, proof: PastProof) {
        let kind = |proof: &PastProof| (proof.epoch, proof.accused_key, proof.charge.rule);
        if self.proofs().all.iter().all(|held| kind(held) != kind(&proof)) {
            self.proofs().unsaved.push(proof.clone());
            self.add_saved(proof);
        }
    }

    /// Returns the fetched proofs that the caller must now write to disk.
    pub(crate) fn take_unsaved(&self) -> Vec<PastProof> {
        std::mem::take(&mut self.proofs().unsaved)
    }

    /// The proofs against current members, each under the number that the member has now.
    pub(crate) fn against_members(&self, identity: &Identity) -> Vec<EvidenceStatus> {
        self.reported(|proof| {
            Some(EvidenceStatus {
                accused: identity.place_of(&proof.accused_key)?.0,
                id: proof.id,
                rule: proof.charge.rule.describe().into(),
                view: proof.charge.view.0,
                sequence: proof.charge.sequence.0,
                proof: proof.digits.clone(),
            })
        })
    }

    /// Replaces the proofs from earlier epochs in a report's list. Appending them instead would let
    /// a liar exceed the size limit by providing ever shorter proofs.
    pub(crate) fn refresh(&self, identity: &Identity, listed: &mut Vec<EvidenceStatus>) {
        listed.retain(|entry| self.proofs().all.iter().all(|past| past.id != entry.id));
        listed.extend(self.against_members(identity));
    }

    /// The proofs against replicas that have left the committee.
    pub(crate) fn against_former_members(&self, identity: &Identity) -> Vec<FormerEvidence> {
        self.reported(|proof| {
            identity.place_of(&proof.accused_key).is_none().then(|| FormerEvidence {
                id: proof.id,
                epoch: proof.epoch.0,
                accused_key: proof.accused_key,
                proof: proof.digits.clone(),
            })
        })
    }

    fn reported<T>(&self, entry: impl Fn(&PastProof) -> Option<T>) -> Vec<T> {
        let proofs = self.proofs();
        let mut digits = 0;
        let entries = proofs.all.iter().filter_map(|proof| Some((proof.digits.len(), entry(proof)?)));
        let fitting = entries.take_while(|(length, _)| {
            digits += length;
            digits <= REPORTED_DIGITS_MAX
        });
        fitting.map(|(_, entry)| entry).collect()
    }
}
