//! Builds this replica's parts of a receipt.

use super::ConnectionId;
use super::lookups::Lookups;
use crate::process::NodeError;
use crate::serving::reply_on;
use outvote_ledger::archive::HashedBlock;
use outvote_types::client::{MAX_PROOF_HEADERS, ReceiptParts};
use outvote_types::{
    Blob, BoundedVec, Certificate, Digest, Nonce, PublicKey, Sequence, Signature, SignedHeader,
};
use std::sync::Arc;

/// Identifies the operation that a receipt is requested for.
pub(crate) enum OperationLocator {
    /// By its session, its request's nonce and its index within that request.
    Named { session: PublicKey, nonce: Nonce, index: u32 },
    /// By its position among a block's results.
    At { sequence: Sequence, position: u32 },
}

type Proof = (BoundedVec<SignedHeader, MAX_PROOF_HEADERS>, Certificate);

impl Lookups {
    /// Returns the parts of a receipt, or `None` if this replica has not executed the operation,
    /// may not send signed replies, or may not show the operation to this client.
    pub(super) fn receipt_parts(
        &mut self,
        requester: ConnectionId,
        place: &OperationLocator,
    ) -> Result<Option<ReceiptParts>, NodeError> {
        // C4, D17: a replica that has diverged or lost its voting state signs no replies.
        if !self.state.policy.may_reply() {
            return Ok(None);
        }
        // R16: check a named operation before the lookup, whose duration would show that it exists.
        let state = Arc::clone(&self.state);
        let keys = &state.proven_keys;
        if matches!(place, OperationLocator::Named { session, nonce, .. } if !keys.may_see(requester, session, *nonce))
        {
            return Ok(None);
        }
        let Some((executed, position)) = self.locate(place)? else { return Ok(None) };
        let executed = &executed.archived;
        let Some(result) = executed.results.get(position) else { return Ok(None) };
        // R16: another member stores the same blocks, and its routes decide who gets the receipt.
        let is_member = keys.is_exempt_member(requester, &self.state.identity().committee.committee);
        if !is_member && !keys.may_see(requester, &result.session, result.nonce) {
            return Ok(None);
        }
        let Some(ordered) = self.receipt_cache.block(result.ordered_at)? else { return Ok(None) };
        let proven = ordered.prove(&result.leaf.request, result.leaf.index);
        let Some((operation, leaf, payload_path)) = proven else { return Ok(None) };
        // R14: a receipt contains the query and its response.
        if operation.query {
            return Ok(None);
        }
        let Some((headers, certificate)) = self.proof(result.ordered_at)? else { return Ok(None) };
        let released = if executed.sequence() == result.ordered_at {
            None
        } else {
            let Some(proof) = self.proof(executed.sequence())? else { return Ok(None) };
            Some(proof)
        };
        let Some(result_path) = executed.tree().path(position) else { return Ok(None) };
        // The proof for a concealed operation does not include its bytes, unless the requester has
        // them anyway.
        let is_shown = !result.is_concealed()
            || is_member
            || keys.has(requester, &result.session)
            || self.state.admission.owner_of(&result.session) == Some(requester);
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
            reply: reply_on(executed, &self.reply_signer),
        }))
    }

    fn locate(&mut self, place: &OperationLocator) -> Result<Option<(Arc<HashedBlock>, usize)>, NodeError> {
        match place {
            OperationLocator::Named { session, nonce, index } => {
                let Some(sequence) = self.archive.executed_at(session, *nonce)? else {
                    return Ok(None);
                };
                let Some(block) = self.shown_receipt_block(sequence)? else { return Ok(None) };
                let position =
                    block.archived.results.iter().position(|result| {
                        result.is_result_of(session, *nonce) && result.leaf.index == *index
                    });
                Ok(position.map(|position| (block, position)))
            }
            OperationLocator::At { sequence, position } => {
                let Some(block) = self.shown_receipt_block(*sequence)? else { return Ok(None) };
                Ok(usize::try_from(*position).ok().map(|position| (block, position)))
            }
        }
    }

    /// Like `shown_block`, but through the cache.
    fn shown_receipt_block(&mut self, sequence: Sequence) -> Result<Option<Arc<HashedBlock>>, NodeError> {
        Ok(self.receipt_cache.block(sequence)?.filter(|_| self.state.policy.may_reply()))
    }

    /// Returns the headers from `sequence` up to the nearest block that has its own COMMIT
    /// certificate, and that certificate.
    fn proof(&mut self, sequence: Sequence) -> Result<Option<Proof>, NodeError> {
        let mut headers = Vec::new();
        let mut at = sequence;
        while headers.len() < MAX_PROOF_HEADERS {
            let Some(hashed) = self.receipt_cache.block(at)? else { return Ok(None) };
            let block = &hashed.archived;
            headers.push(block.block().header.clone());
            if let Some(certificate) = self.archive.certificate(at)? {
                return Ok(Some((BoundedVec::truncated(headers), certificate)));
            }
            if block.header().is_change() {
                return Ok(self.within_epoch(headers, block.id()));
            }
            at = at.next();
        }
        Ok(None)
    }

    /// H24: a block must be proven within its own epoch. If the epoch's final block has no
    /// certificate of its own, the chain continues with the headers of the epoch change proof,
    /// which carry no leader signatures.
    fn within_epoch(&self, mut headers: Vec<SignedHeader>, final_block: Digest) -> Option<Proof> {
        let mut proofs = self.state.identity().lineage.proofs().iter();
        let proof = proofs.find(|proof| proof.border().is_some_and(|header| header.id() == final_block))?;
        let above = proof.headers.iter().skip(1).cloned();
        headers.extend(above.map(|body| SignedHeader { body, signature: Signature::default() }));
        Some((BoundedVec::new(headers)?, proof.certificate.clone()))
    }
}
