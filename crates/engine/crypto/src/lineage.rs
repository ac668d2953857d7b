//! The chain of a cluster's committees since genesis, each proven by its predecessor.

use crate::epoch_change::check_epoch_change_after;
use crate::scheme::Verify;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{
    ChangeError, Committee, Epoch, EpochBase, EpochChangeError, EpochChangeProof, Header, Member, Sequence,
};

/// A verified chain of committees: the genesis committee, and each later committee with the epoch
/// change proof that introduced it. The chain only ever grows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommitteeChain {
    /// One committee per epoch. Never empty.
    committees: Vec<Committee>,
    /// One proof per ended epoch.
    proofs: Vec<EpochChangeProof>,
}

impl CommitteeChain {
    /// Starts a chain at the genesis committee `first`, which must have passed
    /// [`crate::check_committee`].
    ///
    /// # Errors
    /// Fails if `first` is not a genesis committee or has an invalid size.
    pub fn new(first: Committee) -> Result<Self, EpochChangeError> {
        // H12: a later committee cannot be trusted on its own, because anyone can create one that
        // claims any cluster ID.
        if first.epoch() != Epoch(0) {
            return Err(EpochChangeError::NotFirst(first.epoch()));
        }
        first.quorum().map_err(ChangeError::from)?;
        Ok(Self { committees: vec![first], proofs: Vec::new() })
    }

    /// Builds a chain from the genesis committee and stored proofs, which must all be valid and in
    /// epoch order.
    ///
    /// # Errors
    /// Fails at the first invalid proof.
    pub fn of<V: Verify + ?Sized>(
        verifier: &V,
        first: Committee,
        proofs: impl IntoIterator<Item = EpochChangeProof>,
    ) -> Result<Self, EpochChangeError> {
        let mut lineage = Self::new(first)?;
        for proof in proofs {
            let next = lineage.verify_proof(verifier, lineage.epoch(), &proof)?;
            lineage.push(proof, next);
        }
        Ok(lineage)
    }

    /// Returns the genesis committee, whose digest is the cluster ID.
    #[must_use]
    pub fn first(&self) -> &Committee {
        &self.committees[0]
    }

    /// Returns the latest proven committee.
    #[must_use]
    pub fn present(&self) -> &Committee {
        &self.committees[self.proofs.len()]
    }

    /// Returns the epoch of the latest proven committee.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.present().epoch()
    }

    /// Returns the committee of `epoch`, if the chain reaches that far.
    #[must_use]
    pub fn committee(&self, epoch: Epoch) -> Option<&Committee> {
        self.committees.get(usize::try_from(epoch.0).ok()?)
    }

    /// Returns the epoch change proofs, indexed by the epoch that each one ends.
    #[must_use]
    pub fn proofs(&self) -> &[EpochChangeProof] {
        &self.proofs
    }

    fn final_blocks(&self) -> impl Iterator<Item = &Header> {
        let is_wrong = injected_bugs::is_on(Bug::EntersAtCertifiedBlock);
        // H9: an epoch ends at the first header of its proof. The blocks after that header are
        // never executed.
        self.proofs
            .iter()
            .filter_map(move |proof| if is_wrong { proof.headers.last() } else { proof.border() })
    }

    /// Returns the block on which the current epoch builds.
    #[doc(hidden)]
    #[must_use]
    pub fn base(&self) -> EpochBase {
        self.base_after(self.proofs.len())
    }

    /// Returns the block on which `epoch` builds, if the chain reaches that far.
    #[doc(hidden)]
    #[must_use]
    pub fn base_of(&self, epoch: Epoch) -> Option<EpochBase> {
        let ended = usize::try_from(epoch.0).ok().filter(|ended| *ended <= self.proofs.len())?;
        Some(self.base_after(ended))
    }

    fn base_after(&self, ended: usize) -> EpochBase {
        let Some(final_block) = self.final_blocks().take(ended).last() else {
            return EpochBase::genesis(self.first());
        };
        let former = self.committees.iter().take(ended).flat_map(|committee| committee.members.iter());
        let former_keys = former.flat_map(Member::keys).collect();
        EpochBase {
            sequence: final_block.sequence,
            id: final_block.id(),
            time: final_block.time,
            former_keys,
        }
    }

    /// Returns the committee that orders `sequence`, according to the proofs known so far. An
    /// epoch's final block belongs to the epoch that it ends.
    #[doc(hidden)]
    #[must_use]
    pub fn committee_of_block(&self, sequence: Sequence) -> &Committee {
        &self.committees
            [self.final_blocks().take_while(|final_block| final_block.sequence < sequence).count()]
    }

    /// Returns all committees, each with the sequence number after which it starts ordering.
    #[must_use]
    pub fn committees(&self) -> Vec<(Sequence, Committee)> {
        let bases =
            std::iter::once(Sequence(0)).chain(self.final_blocks().map(|final_block| final_block.sequence));
        bases.zip(self.committees.iter().cloned()).collect()
    }

    /// Verifies one untrusted proof. Returns true if it ended the current epoch and extended the
    /// chain, or false if that epoch change was already known.
    ///
    /// # Errors
    /// Fails if the proof is invalid, is for a future epoch, or names a different final block than
    /// the known proof for its epoch. The chain is then unchanged.
    pub fn take<V: Verify + ?Sized>(
        &mut self,
        verifier: &V,
        proof: EpochChangeProof,
    ) -> Result<bool, EpochChangeError> {
        let epoch = proof.epoch().ok_or(EpochChangeError::NoChain)?.min(self.epoch());
        let known = usize::try_from(epoch.0).ok().and_then(|at| self.proofs.get(at));
        if known.is_some_and(|known| known.border() == proof.border()) {
            return Ok(false);
        }
        let next = self.verify_proof(verifier, epoch, &proof)?;
        if let Some(known) = known {
            return Err(conflicting_proofs(epoch, known, &proof));
        }
        self.push(proof, next);
        Ok(true)
    }

    /// Extends the chain as far as the given untrusted proofs allow, and returns the number of
    /// epochs added. The proofs may be in any order, and invalid ones are ignored.
    ///
    /// # Errors
    /// Fails if valid proofs name two different final blocks for one epoch. The chain keeps the
    /// epochs added before the conflict, and is never rolled back.
    pub fn follow<V: Verify + ?Sized>(
        &mut self,
        verifier: &V,
        proofs: impl IntoIterator<Item = EpochChangeProof>,
    ) -> Result<usize, EpochChangeError> {
        let mut proofs: Vec<EpochChangeProof> = proofs.into_iter().collect();
        proofs.sort_by_key(EpochChangeProof::epoch);
        let before = self.proofs.len();
        for of_epoch in proofs.chunk_by(|a, b| a.epoch() == b.epoch()) {
            // H20: check all proofs for an epoch before accepting any, so that a conflict is
            // detected.
            let mut further = self.clone();
            for proof in of_epoch {
                if let Err(fork @ EpochChangeError::TwoBorders { .. }) = further.take(verifier, proof.clone())
                {
                    return Err(fork);
                }
            }
            *self = further;
        }
        Ok(self.proofs.len() - before)
    }

    /// Verifies `proof` against the known committee of `epoch`, and returns the next committee.
    fn verify_proof<V: Verify + ?Sized>(
        &self,
        verifier: &V,
        epoch: Epoch,
        proof: &EpochChangeProof,
    ) -> Result<Committee, EpochChangeError> {
        let (committee, base) =
            self.committee(epoch).zip(self.base_of(epoch)).ok_or(EpochChangeError::NoChain)?;
        let next = check_epoch_change_after(verifier, committee, &base.former_keys, proof)?;
        let is_above = proof.border().is_some_and(|final_block| final_block.sequence > base.sequence);
        if is_above { Ok(next) } else { Err(EpochChangeError::NoChain) }
    }

    fn push(&mut self, proof: EpochChangeProof, next: Committee) {
        self.proofs.push(proof);
        self.committees.push(next);
    }
}

fn conflicting_proofs(epoch: Epoch, item: &EpochChangeProof, other: &EpochChangeProof) -> EpochChangeError {
    let signers = item.certificate.votes.iter().map(|(id, _)| *id);
    let signers = signers.filter(|id| other.certificate.votes.iter().any(|(other, _)| other == id));
    EpochChangeError::TwoBorders { epoch, signers: signers.collect() }
}
