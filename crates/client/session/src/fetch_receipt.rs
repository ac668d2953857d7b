//! Collects the parts of one receipt from the replicas.

use crate::receipt::Receipt;
use outvote_crypto::{CommitteeChain, Verify};
use outvote_types::client::{ReceiptParts, ToReplica};
use outvote_types::limits::MAX_OPERATION_BYTES;
use outvote_types::{Blob, Digest, Instant, ReplicaId};
use std::collections::BTreeMap;

/// A pending request for a receipt.
#[derive(Debug)]
pub(crate) struct ReceiptRequest {
    /// The message that is sent to every replica.
    pub(crate) ask: ToReplica,
    pub(crate) deadline: Instant,
    pub(crate) retry_at: Instant,
    /// Candidate payloads supplied by the caller, for an operation whose payload the replicas
    /// conceal.
    known: Vec<Blob<MAX_OPERATION_BYTES>>,
    parts: BTreeMap<ReplicaId, ReceiptParts>,
}

impl ReceiptRequest {
    pub(crate) const fn new(ask: ToReplica, deadline: Instant, retry_at: Instant) -> Self {
        Self { ask, deadline, retry_at, known: Vec::new(), parts: BTreeMap::new() }
    }

    pub(crate) fn set_receipt_payloads(&mut self, payloads: Vec<Vec<u8>>) {
        self.known = payloads.into_iter().filter_map(Blob::new).collect();
    }

    pub(crate) fn reset(&mut self) {
        self.parts.clear();
    }

    pub(crate) fn has(&self, from: ReplicaId) -> bool {
        self.parts.contains_key(&from)
    }

    /// Returns true if the parts are for the requested operation. Without this check, a liar could
    /// supply a valid receipt for a different operation.
    fn fits(&self, parts: &ReceiptParts) -> bool {
        match &self.ask {
            ToReplica::Receipt { session, nonce, index, .. } => {
                let leaf = &parts.payload_leaf;
                leaf.session == *session && leaf.nonce == *nonce && leaf.index == *index
            }
            ToReplica::ReceiptAt { sequence, position, .. } => {
                parts.reply.body.sequence == *sequence && parts.result_path.index == *position
            }
            _ => false,
        }
    }

    /// Stores a replica's parts. Returns false if they are from the wrong signer or for the wrong
    /// operation.
    pub(crate) fn on_parts(&mut self, from: ReplicaId, mut parts: ReceiptParts) -> bool {
        let kept = parts.reply.body.replica == from && self.fits(&parts);
        // If a candidate payload matches the committed digest, use it in place of the payload that
        // the replica sent.
        let agreed = parts.payload_leaf.payload;
        if let Some(known) = self.known.iter().find(|known| Digest::of(known) == agreed) {
            parts.payload = known.clone();
        }
        if kept {
            self.parts.insert(from, parts);
        }
        kept
    }

    /// Builds the receipt, or returns `None` if there are not enough matching parts yet.
    pub(crate) fn build(
        &self,
        lineage: &CommitteeChain,
        verify: &(dyn Verify + Send + Sync),
    ) -> Option<Receipt> {
        if self.parts.len() < lineage.present().quorum().ok()?.weak() {
            return None;
        }
        let parts: Vec<&ReceiptParts> = self.parts.values().collect();
        Receipt::build_in(lineage, &parts, verify).ok()
    }
}
