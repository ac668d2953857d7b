//! Gathers the parts of one receipt.

use crate::receipt::Receipt;
use outvote_crypto::{Lineage, Verify};
use outvote_types::client::{ReceiptParts, ToReplica};
use outvote_types::limits::MAX_OPERATION_BYTES;
use outvote_types::{Blob, Digest, Instant, ReplicaId};
use std::collections::BTreeMap;

/// A wish for a receipt on its way.
#[derive(Debug)]
pub(crate) struct ReceiptWish {
    /// The question that goes to every replica.
    pub(crate) ask: ToReplica,
    pub(crate) deadline: Instant,
    pub(crate) ask_again_at: Instant,
    /// What the operation may say, for one whose bytes replicas keep from strangers.
    known: Vec<Blob<MAX_OPERATION_BYTES>>,
    parts: BTreeMap<ReplicaId, ReceiptParts>,
}

impl ReceiptWish {
    pub(crate) const fn new(ask: ToReplica, deadline: Instant, ask_again_at: Instant) -> Self {
        Self { ask, deadline, ask_again_at, known: Vec::new(), parts: BTreeMap::new() }
    }

    pub(crate) fn know(&mut self, payloads: Vec<Vec<u8>>) {
        self.known = payloads.into_iter().filter_map(Blob::new).collect();
    }

    pub(crate) fn ask_anew(&mut self) {
        self.parts.clear();
    }

    pub(crate) fn has(&self, from: ReplicaId) -> bool {
        self.parts.contains_key(&from)
    }

    /// Whether the parts are about what was asked; a liar would otherwise hand out a sound receipt
    /// for something else.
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

    /// Takes a replica's parts; says whether they are kept.
    pub(crate) fn on_parts(&mut self, from: ReplicaId, mut parts: ReceiptParts) -> bool {
        let kept = parts.reply.body.replica == from && self.fits(&parts);
        // What is known already is put in where it is the one that was agreed on.
        let agreed = parts.payload_leaf.payload;
        if let Some(known) = self.known.iter().find(|known| Digest::of(known) == agreed) {
            parts.payload = known.clone();
        }
        if kept {
            self.parts.insert(from, parts);
        }
        kept
    }

    /// The receipt, once enough parts fit together.
    pub(crate) fn build(&self, lineage: &Lineage, verify: &(dyn Verify + Send + Sync)) -> Option<Receipt> {
        if self.parts.len() < lineage.present().quorum().ok()?.weak() {
            return None;
        }
        let parts: Vec<&ReceiptParts> = self.parts.values().collect();
        Receipt::build_in(lineage, &parts, verify).ok()
    }
}
