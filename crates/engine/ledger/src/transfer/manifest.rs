//! Validates a manifest, which is a peer's list of a checkpoint's bucket digests.

use crate::state::state_root;
use outvote_types::limits::STATE_BUCKETS;
use outvote_types::{CheckpointCertificate, Snapshot};

/// C6, C8: checks a manifest against its certificate and against `required`, the oldest acceptable
/// checkpoint. Returns a description of the problem, or `None` if the manifest is valid.
pub(crate) fn manifest_error(manifest: &Snapshot, required: &CheckpointCertificate) -> Option<&'static str> {
    let certificate = &manifest.certificate;
    let header = &manifest.header.body;
    if header.sequence != certificate.sequence || header.id() != certificate.id {
        return Some("a manifest with another block's header");
    }
    if manifest.buckets.len() != STATE_BUCKETS || state_root(&manifest.buckets) != certificate.state_root {
        return Some("a manifest whose buckets do not hash to the certified root");
    }
    let is_same = (certificate.id, certificate.state_root) == (required.id, required.state_root);
    let is_other = certificate.sequence == required.sequence && !is_same;
    is_other.then_some("a second state for the same checkpoint")
}

/// C8: returns true if the manifest's checkpoint is older than `required`.
pub(crate) fn is_too_old(manifest: &Snapshot, required: &CheckpointCertificate) -> bool {
    manifest.certificate.sequence < required.sequence
}
