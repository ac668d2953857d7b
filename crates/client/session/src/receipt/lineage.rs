//! The proofs of membership changes that a receipt includes (H24).

use super::format::{BlockProof, HeaderPart, LineagePart, SignaturePart};
use super::hex::HexBytes;
use super::verify::ReceiptError;
use outvote_crypto::{CommitteeChain, Verify, check_committee};
use outvote_types::{
    BoundedVec, Certificate, Committee, Digest, EpochChangeProof, Header, Phase, decode, encode,
};

impl LineagePart {
    /// Converts `lineage` to its receipt form. Returns `None` if the membership has never changed.
    pub(super) fn of(lineage: &CommitteeChain) -> Option<Self> {
        let proof = |proof: &EpochChangeProof| {
            let quorum = lineage.committee(proof.epoch()?)?.quorum().ok()?.quorum();
            let votes = proof.certificate.votes.iter().take(quorum).copied();
            let headers = proof.headers.iter().map(HeaderPart::of).collect();
            Some(BlockProof { headers, commits: votes.map(SignaturePart::of).collect() })
        };
        let borders: Vec<BlockProof> = lineage.proofs().iter().map(proof).collect::<Option<_>>()?;
        (!borders.is_empty()).then(|| Self { first: HexBytes(encode(lineage.first())), borders })
    }

    /// Verifies the proofs, starting from the genesis committee whose digest is `cluster`, and
    /// returns the chain of committees (H12).
    pub(super) fn check<V: Verify + ?Sized>(
        &self,
        cluster: Digest,
        verify: &V,
    ) -> Result<CommitteeChain, ReceiptError> {
        let first = decode::<Committee>(&self.first.0).ok().filter(|first| first.config_digest() == cluster);
        let first = first.ok_or(ReceiptError::Malformed("`first` is not the cluster's first committee"))?;
        check_committee(&first)?;
        let proofs = self.borders.iter().map(epoch_change_proof).collect::<Option<Vec<_>>>();
        let proofs = proofs.filter(|proofs| !proofs.is_empty());
        let proofs = proofs.ok_or(ReceiptError::Malformed("`borders` is empty or exceeds a size limit"))?;
        let lineage = CommitteeChain::of(verify, first, proofs)?;
        // Require exactly `q` signatures per proof, so that the receipt contains no signature that
        // it does not depend on.
        let is_exact = Self::of(&lineage).as_ref() == Some(self);
        is_exact
            .then_some(lineage)
            .ok_or(ReceiptError::Malformed("an epoch change proof has too many COMMIT signatures"))
    }
}

fn epoch_change_proof(proof: &BlockProof) -> Option<EpochChangeProof> {
    let headers = BoundedVec::new(proof.headers.iter().map(HeaderPart::header).collect::<Option<_>>()?)?;
    let votes = BoundedVec::new(proof.commits.iter().map(SignaturePart::pair).collect())?;
    let last: &Header = headers.last()?;
    let phase = Phase::Commit;
    let view = last.view;
    let sequence = last.sequence;
    let id = last.id();
    Some(EpochChangeProof { headers, certificate: Certificate { phase, view, sequence, id, votes } })
}
