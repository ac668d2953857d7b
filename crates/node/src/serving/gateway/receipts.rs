//! What this replica can say toward a receipt.

use super::ConnectionId;
use super::lookups::Lookups;
use crate::process::NodeError;
use crate::serving::reply_on;
use outvote_ledger::ArchivedBlock;
use outvote_types::client::{MAX_PROOF_HEADERS, ReceiptParts};
use outvote_types::merkle::Tree;
use outvote_types::{
    Blob, BoundedVec, Certificate, Digest, Nonce, Operation, PayloadLeaf, PublicKey, ResultLeaf, Sequence,
    Signature, SignedHeader,
};

/// Which operation a receipt is about.
pub(crate) enum OperationLocator {
    /// By the session's own count.
    Named { session: PublicKey, nonce: Nonce, index: u32 },
    /// By its place among a block's results.
    At { sequence: Sequence, position: u32 },
}

type Proof = (BoundedVec<SignedHeader, MAX_PROOF_HEADERS>, Certificate);

impl Lookups {
    /// The parts, or `None` if this replica has not executed the operation, or may not give its
    /// word on it.
    pub(super) fn receipt_parts(
        &self,
        asker: ConnectionId,
        place: &OperationLocator,
    ) -> Result<Option<ReceiptParts>, NodeError> {
        // C4, D17
        if !self.state.policy.may_reply() {
            return Ok(None);
        }
        let Some((executed, position)) = self.locate(place)? else { return Ok(None) };
        let Some(result) = executed.results.get(position) else { return Ok(None) };
        let Some(ordered) = self.archive.block(result.ordered_at)? else { return Ok(None) };
        let Some((payload_position, leaf, operation)) = operation_of(&ordered, &result.leaf) else {
            return Ok(None);
        };
        let Some((headers, certificate)) = self.proof(ordered.sequence())? else { return Ok(None) };
        let released = if executed.sequence() == ordered.sequence() {
            None
        } else {
            let Some(proof) = self.proof(executed.sequence())? else { return Ok(None) };
            Some(proof)
        };
        let payload_path = Tree::new(ordered.block().payload_leaves()).path(payload_position);
        let result_path = executed.tree().path(position);
        let (Some(payload_path), Some(result_path)) = (payload_path, result_path) else {
            return Ok(None);
        };
        // What the application conceals is proven to all, and shown to its author alone.
        let is_shown = !result.is_concealed() || self.state.session_owners.of(&result.session) == Some(asker);
        let payload = if is_shown { operation.payload.clone() } else { Blob::default() };
        Ok(Some(ReceiptParts {
            payload,
            payload_leaf: leaf,
            payload_path,
            headers,
            certificate,
            released,
            result_leaf: result.leaf.clone(),
            result_path,
            answer: result.answer.clone(),
            reply: reply_on(&executed, &self.word),
        }))
    }

    fn locate(
        &self,
        place: &OperationLocator,
    ) -> Result<Option<(std::sync::Arc<ArchivedBlock>, usize)>, NodeError> {
        match place {
            OperationLocator::Named { session, nonce, index } => {
                let Some(sequence) = self.archive.executed_at(session, *nonce)? else {
                    return Ok(None);
                };
                let Some(block) = self.archive.block(sequence)? else { return Ok(None) };
                let position = block
                    .results
                    .iter()
                    .position(|result| result.is_result_of(session, *nonce) && result.leaf.index == *index);
                Ok(position.map(|position| (block, position)))
            }
            OperationLocator::At { sequence, position } => {
                let Some(block) = self.archive.block(*sequence)? else { return Ok(None) };
                Ok(usize::try_from(*position).ok().map(|position| (block, position)))
            }
        }
    }

    /// The headers from `sequence` up to the nearest block with a COMMIT certificate of its own,
    /// and that certificate.
    fn proof(&self, sequence: Sequence) -> Result<Option<Proof>, NodeError> {
        let (mut headers, mut at) = (Vec::new(), sequence);
        while headers.len() < MAX_PROOF_HEADERS {
            let Some(block) = self.archive.block(at)? else { return Ok(None) };
            headers.push(block.block().header.clone());
            if let Some(certificate) = self.archive.certificate(at)? {
                return Ok(Some((BoundedVec::truncated(headers), certificate)));
            }
            if block.header().is_change() {
                return Ok(self.through_border(headers, block.id()));
            }
            at = at.next();
        }
        Ok(None)
    }

    /// H24: a block is proven in its own epoch. Above a border that has no certificate of its own
    /// the border proof goes on, whose headers nobody signs for.
    fn through_border(&self, mut headers: Vec<SignedHeader>, border: Digest) -> Option<Proof> {
        let mut proofs = self.state.identity().lineage.proofs().iter();
        let proof = proofs.find(|proof| proof.border().is_some_and(|header| header.id() == border))?;
        let above = proof.headers.iter().skip(1).cloned();
        headers.extend(above.map(|body| SignedHeader { body, signature: Signature::default() }));
        Some((BoundedVec::new(headers)?, proof.certificate.clone()))
    }
}

/// The operation that this result is about, its payload leaf, and that leaf's position in its
/// block.
fn operation_of<'a>(
    ordered: &'a ArchivedBlock,
    result: &ResultLeaf,
) -> Option<(usize, PayloadLeaf, &'a Operation)> {
    let requests = ordered.block().batches.iter().flat_map(|batch| batch.requests.iter());
    let leaves =
        requests.flat_map(|request| PayloadLeaf::of_request(request).zip(request.body.operations.iter()));
    leaves
        .enumerate()
        .find(|(_, (leaf, _))| leaf.request == result.request && leaf.index == result.index)
        .map(|(position, (leaf, operation))| (position, leaf, operation))
}
