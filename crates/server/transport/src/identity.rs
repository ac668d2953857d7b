//! Identifies a replica's cluster, and finds the parts in which two committees differ.

use crate::wire_version::WIRE_VERSION;
use outvote_types::committee::COMMITTEE_PARTS;
use outvote_types::{Committee, Digest};

/// The number of digest bytes sent per committee part. These are only for diagnostics, because the
/// full digest decides.
const PART_BYTES: usize = 8;
/// The total size of the part digests in a greeting.
pub(crate) const PARTS_BYTES: usize = COMMITTEE_PARTS * PART_BYTES;

/// The digest of a committee, together with the digests of its parts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterIdentity {
    /// This program's [`WIRE_VERSION`]. Replicas and clients with another one are rejected (M18).
    pub wire_version: u8,
    /// The committee's digest. Connections between different clusters or epochs are rejected, even
    /// if a key belongs to both.
    pub cluster: Digest,
    /// The digest of each part of the committee, with its name for error messages.
    pub parts: [(&'static str, Digest); COMMITTEE_PARTS],
}

impl From<&Committee> for ClusterIdentity {
    fn from(committee: &Committee) -> Self {
        // H19: only replicas of the same epoch may connect. In epoch 0, this digest is the cluster
        // ID.
        Self { wire_version: WIRE_VERSION, cluster: committee.config_digest(), parts: committee.parts() }
    }
}

impl ClusterIdentity {
    /// Encodes the shortened part digests for a greeting.
    pub(crate) fn to_bytes(&self) -> [u8; PARTS_BYTES] {
        let mut encoded = [0; PARTS_BYTES];
        for (place, (_, digest)) in encoded.as_chunks_mut::<PART_BYTES>().0.iter_mut().zip(&self.parts) {
            place.copy_from_slice(&digest.0[..PART_BYTES]);
        }
        encoded
    }

    /// Returns the names of the parts that differ from the peer's digests.
    pub(crate) fn differing(&self, encoded: &[u8; PARTS_BYTES]) -> Vec<&'static str> {
        let ours = self.to_bytes();
        let pairs = ours.as_chunks::<PART_BYTES>().0.iter().zip(encoded.as_chunks::<PART_BYTES>().0);
        pairs
            .zip(&self.parts)
            .filter(|((ours, encoded), _)| ours != encoded)
            .map(|(_, (name, _))| *name)
            .collect()
    }
}
