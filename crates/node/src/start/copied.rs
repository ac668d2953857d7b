//! Judges what is copied outside of the protocol: each block by the committee of its epoch (H18).

use outvote_crypto::{Keyring, Lineage, Verifier, check_certificate, check_checkpoint, check_header};
use outvote_types::{Block, Certificate, Digest, Header, Ordered, Phase, Sequence, SignedHeader, Snapshot};
use std::sync::Arc;

/// Knows all committees so far. Every signature is checked, whatever their modes.
pub(super) struct Judge {
    lineage: Arc<Lineage>,
    /// By epoch.
    keyrings: Vec<Keyring>,
    verifier: Verifier,
}

impl Judge {
    pub(super) fn new(lineage: Arc<Lineage>) -> Self {
        let keyrings =
            lineage.committees().into_iter().map(|(_, committee)| Keyring::new(committee)).collect();
        Self { lineage, keyrings, verifier: Verifier::default() }
    }

    /// The first border above this block.
    pub(super) fn border_above(&self, sequence: Sequence) -> Option<&Header> {
        self.lineage
            .proofs()
            .iter()
            .filter_map(|proof| proof.border())
            .find(|border| border.sequence > sequence)
    }

    /// H9: whether this is a border whose proof is not here yet. Nothing above it can be judged.
    pub(super) fn is_open_end(&self, header: &Header) -> bool {
        header.is_change() && header.epoch == self.lineage.epoch()
    }

    fn keyring_of(&self, sequence: Sequence) -> Option<&Keyring> {
        self.keyrings.get(usize::try_from(self.lineage.committee_of_block(sequence).epoch().0).ok()?)
    }

    /// H9: a place belongs to one epoch, and that of a border to one block.
    fn is_header(&self, header: &SignedHeader) -> bool {
        let body = &header.body;
        let border = self.border_above(Sequence(body.sequence.0.saturating_sub(1)));
        let is_placed = border.is_none_or(|border| border.sequence != body.sequence || border == body);
        let keyring = self.keyring_of(body.sequence).filter(|keyring| keyring.epoch() == body.epoch);
        is_placed && keyring.is_some_and(|keyring| check_header(&self.verifier, keyring, header))
    }

    /// The block, if it is the one of this identity.
    pub(super) fn block(&self, id: Digest, block: Block) -> Option<Ordered> {
        let holds = block.header.body.id() == id && block.is_consistent() && self.is_header(&block.header);
        let mut own = self.lineage.proofs().iter().map(|proof| &proof.certificate);
        let certificate = own.find(|certificate| certificate.id == id).cloned();
        holds.then(|| Ordered { id, block: block.into(), certificate })
    }

    /// C5: the blocks, if they are a chain whose last one is committed.
    pub(super) fn range(&self, blocks: Vec<Block>, certificate: Certificate) -> Option<Vec<Ordered>> {
        let last = &blocks.last()?.header.body;
        let is_final = certificate.phase == Phase::Commit && certificate.rank() == last.rank();
        if !is_final || !check_certificate(&self.verifier, self.keyring_of(last.sequence)?, &certificate) {
            return None;
        }
        let (mut id, mut chain) = (certificate.id, Vec::<Ordered>::new());
        for block in blocks.into_iter().rev() {
            let ordered = self.block(id, block)?;
            // Former keys can sign a chain with a gap. H9: an empty block above the border may be
            // certified, and is never executed.
            if let Some(child) = chain.last()
                && (child.sequence().0.checked_sub(1) != Some(ordered.sequence().0)
                    || self.is_open_end(ordered.header()))
            {
                return None;
            }
            id = ordered.header().parent;
            chain.push(ordered);
        }
        chain.first_mut()?.certificate = Some(certificate);
        chain.reverse();
        Some(chain)
    }

    /// C6, H20: whether the present committee has certified this state. Until it has certified
    /// any, the one before counts: keys that are older may be anybody's.
    pub(super) fn is_manifest(&self, manifest: &Snapshot, is_settled: bool) -> bool {
        let (certificate, header, base) =
            (&manifest.certificate, &manifest.header, self.lineage.base().sequence);
        let is_by = |back: usize| {
            let keyring = self.keyrings.iter().rev().nth(back);
            keyring.is_some_and(|keyring| check_checkpoint(&self.verifier, keyring, certificate))
        };
        (header.body.sequence, header.body.id()) == (certificate.sequence, certificate.id)
            && self.is_header(header)
            && (certificate.sequence >= base && is_by(0)
                || !is_settled && certificate.sequence < base && is_by(1))
    }
}
