//! Collects evidence of earlier epochs from the other members' status reports (X4). Without this,
//! the evidence would disappear as the replicas that hold it are replaced.

use crate::process::PastProof;
use crate::serving::ServingState;
use outvote_crypto::Scheme;
use outvote_session::evidence_file::read_evidence;
use outvote_types::Digest;
use serde::Deserialize;
use std::collections::BTreeSet;
use std::sync::Arc;

/// B3: the number of new proofs that are verified for each report. A liar can send any number.
const VERIFIED_PER_REPORT: usize = 4;
/// B1: the number of proofs that are examined from one member in one epoch.
const EXAMINED_MAX: usize = 1024;

/// An entry of `evidence` or `former_evidence` in a status report. Only the signed bytes are used.
#[derive(Deserialize)]
pub(super) struct OfferedProof {
    proof: String,
}

/// The digests of the proofs from one member that were already examined.
#[derive(Default)]
pub(super) struct Examined(BTreeSet<Digest>);

impl Examined {
    /// Verifies some of the offered proofs that are new, and keeps the valid ones.
    pub(super) async fn collect(
        &mut self,
        state: &Arc<ServingState>,
        scheme: &Arc<dyn Scheme>,
        offered: Vec<OfferedProof>,
    ) {
        let is_new = |offer: &OfferedProof| {
            self.0.len() < EXAMINED_MAX && self.0.insert(Digest::of_parts(&[offer.proof.as_bytes()]))
        };
        let new: Vec<_> = offered.into_iter().filter(is_new).take(VERIFIED_PER_REPORT).collect();
        if new.is_empty() {
            return;
        }
        let state = Arc::clone(state);
        let scheme = Arc::clone(scheme);
        let verify = move || {
            let evidence = new.iter().filter_map(|offer| read_evidence(&offer.proof).ok());
            let proofs =
                evidence.filter_map(|item| PastProof::verify(&state.identity().lineage, &scheme, item));
            // X4: the accused replica is not given the evidence against it.
            for proof in proofs.filter(|proof| proof.accused_key != scheme.public_key()) {
                state.past_evidence.add_fetched(proof);
            }
        };
        // This fails only while the runtime shuts down.
        let _ = tokio::task::spawn_blocking(verify).await;
    }
}
