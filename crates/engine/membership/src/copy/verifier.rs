//! Verifies data that a node copies outside the consensus protocol. Each block is verified against
//! the committee of its epoch (H18).

use outvote_crypto::{CommitteeChain, Keyring, check_certificate, check_checkpoint, check_header};
use outvote_session::SharedVerify;
use outvote_types::news::CopyResponse;
use outvote_types::{
    Block, Certificate, Data, Digest, Fetch, Header, OrderedBlock, Phase, Sequence, SignedHeader, Snapshot,
};
use std::sync::Arc;

/// A member's response to a copy request, after its blocks have been verified.
pub(crate) enum CopyAnswer {
    /// The member did not respond, refused, or sent an invalid block.
    None,
    Digest(Sequence, Digest),
    /// A committed chain, which is empty if the member's range was invalid.
    Range(Vec<OrderedBlock>),
    /// The block with the requested ID.
    Block(OrderedBlock),
    /// Any other data, which is still unverified.
    Other(Data),
}

/// Verifies blocks and checkpoints against all known committees. It checks every signature, even
/// for committees in crash-tolerant mode.
pub(crate) struct CopyVerifier {
    lineage: Arc<CommitteeChain>,
    /// The committees' public keys, indexed by epoch.
    keyrings: Vec<Keyring>,
    verifier: SharedVerify,
}

impl CopyVerifier {
    pub(super) fn new(lineage: Arc<CommitteeChain>, verifier: SharedVerify) -> Self {
        let keyrings =
            lineage.committees().into_iter().map(|(_, committee)| Keyring::new(committee)).collect();
        Self { lineage, keyrings, verifier }
    }

    /// Verifies the blocks in the response to `fetch`.
    pub(crate) fn check(&self, fetch: Option<&Fetch>, response: CopyResponse) -> CopyAnswer {
        match (fetch, response) {
            (None, CopyResponse::Digest(sequence, digest)) => CopyAnswer::Digest(sequence, digest),
            (Some(Fetch::Range { .. }), CopyResponse::Data(Data::Range { blocks, certificate })) => {
                CopyAnswer::Range(self.range(blocks.into_inner(), certificate).unwrap_or_default())
            }
            (Some(Fetch::Block { id, .. }), CopyResponse::Data(Data::Block(block))) => {
                self.block(*id, *block).map_or(CopyAnswer::None, CopyAnswer::Block)
            }
            (Some(_), CopyResponse::Data(data)) => CopyAnswer::Other(data),
            _ => CopyAnswer::None,
        }
    }

    /// Returns the header of the first block after `sequence` that ends an epoch.
    pub(super) fn next_epoch_end(&self, sequence: Sequence) -> Option<&Header> {
        self.lineage
            .proofs()
            .iter()
            .filter_map(|proof| proof.border())
            .find(|final_block| final_block.sequence > sequence)
    }

    /// H9: returns true if the block ends the latest known epoch. The proof for that membership
    /// change has not arrived yet, so later blocks cannot be verified.
    pub(super) fn is_open_end(&self, header: &Header) -> bool {
        header.is_change() && header.epoch == self.lineage.epoch()
    }

    fn keyring_of(&self, sequence: Sequence) -> Option<&Keyring> {
        self.keyrings.get(usize::try_from(self.lineage.committee_of_block(sequence).epoch().0).ok()?)
    }

    /// H9: verifies a header's signature and position. Each sequence number belongs to one epoch,
    /// and an epoch's final sequence number belongs to the proven final block.
    fn is_header(&self, header: &SignedHeader) -> bool {
        let body = &header.body;
        let final_block = self.next_epoch_end(Sequence(body.sequence.0.saturating_sub(1)));
        let is_placed = final_block
            .is_none_or(|final_block| final_block.sequence != body.sequence || final_block == body);
        let keyring = self.keyring_of(body.sequence).filter(|keyring| keyring.epoch() == body.epoch);
        is_placed && keyring.is_some_and(|keyring| check_header(&*self.verifier, keyring, header))
    }

    /// Returns the block if it is valid and has the ID `id`.
    fn block(&self, id: Digest, block: Block) -> Option<OrderedBlock> {
        let holds = block.header.body.id() == id && block.is_consistent() && self.is_header(&block.header);
        let mut own = self.lineage.proofs().iter().map(|proof| &proof.certificate);
        let certificate = own.find(|certificate| certificate.id == id).cloned();
        holds.then(|| OrderedBlock { id, block: block.into(), certificate })
    }

    /// C5: returns the blocks if they form a valid chain and `certificate` commits the last one.
    fn range(&self, blocks: Vec<Block>, certificate: Certificate) -> Option<Vec<OrderedBlock>> {
        let last = &blocks.last()?.header.body;
        let is_final = certificate.phase == Phase::Commit && certificate.rank() == last.rank();
        if !is_final || !check_certificate(&*self.verifier, self.keyring_of(last.sequence)?, &certificate) {
            return None;
        }
        let mut id = certificate.id;
        let mut chain = Vec::<OrderedBlock>::new();
        for block in blocks.into_iter().rev() {
            let ordered = self.block(id, block)?;
            // Reject gaps in the sequence numbers, which former members' keys could sign. H9: also
            // reject blocks after an epoch's final block. An empty one may be certified, but is
            // never executed.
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

    /// Returns true if the manifest has the valid header of the block that its certificate names.
    pub(super) fn has_its_header(&self, Snapshot { certificate, header, .. }: &Snapshot) -> bool {
        (header.body.sequence, header.body.id()) == (certificate.sequence, certificate.id)
            && self.is_header(header)
    }

    /// C6, H20: returns true if the current committee has certified this checkpoint. The previous
    /// committee is accepted only until the current one has certified a checkpoint, and older
    /// committees never are, because their keys may have leaked.
    pub(super) fn is_manifest(&self, manifest: &Snapshot, is_settled: bool) -> bool {
        let certificate = &manifest.certificate;
        let base = self.lineage.base().sequence;
        let is_by = |back: usize| {
            let keyring = self.keyrings.iter().rev().nth(back);
            keyring.is_some_and(|keyring| check_checkpoint(&*self.verifier, keyring, certificate))
        };
        self.has_its_header(manifest)
            && (certificate.sequence >= base && is_by(0)
                || !is_settled && certificate.sequence < base && is_by(1))
    }
}
