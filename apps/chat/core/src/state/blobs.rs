//! The stored records about blobs and storage capacity, and the functions that read them. The
//! engine stores the blobs' bytes outside the state.

use super::{Records, record};
use crate::formats::{GivenApproval, Refusal};
use crate::injected_bugs;
use crate::keys::blobs as rows;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::PublicKey;
use outvote_sdk::blobs::{BLOB_CHUNK_BYTES, BlobId, KeptBlob};
use outvote_sdk::protocol::WallTime;

type Outcome<T> = Result<T, Refusal>;

/// The capacity of a replica that has not published one.
const DEFAULT_CAPACITY_BYTES: u64 = 20 << 30;

/// A reserved or posted blob.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct StoredBlob {
    pub(crate) room: String,
    pub(crate) author: PublicKey,
    pub(crate) size: u64,
    pub(crate) status: BlobStatus,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) enum BlobStatus {
    /// The author may upload and post the blob before this time.
    Reserved { expires: WallTime },
    /// The blob belongs to the room's entry with this index.
    Posted { index: u64 },
}

impl StoredBlob {
    /// G59: returns the bytes that the blob counts towards quotas. Tiny blobs count as one chunk,
    /// which bounds the number of files on a replica's disk.
    pub(crate) fn charged_bytes(&self) -> u64 {
        injected_bugs::chooses("blob-minimum-charge", self.size.max(BLOB_CHUNK_BYTES as u64), self.size)
    }

    /// G58: returns true for a reservation that has expired, even if it has not been removed yet.
    pub(crate) fn is_expired(&self, now: WallTime) -> bool {
        let is_expired = matches!(self.status, BlobStatus::Reserved { expires } if expires <= now);
        is_expired && !injected_bugs::is_on("blob-expiry")
    }
}

/// The fields of a `PostBlob` operation that its entry lacks. Readers need them to reconstruct the
/// operation, in order to get the message's receipt.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct MessageBlob {
    pub(crate) id: BlobId,
    pub(crate) approvals: Vec<GivenApproval>,
}

/// The disk space that a replica offers for blobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Capacity {
    pub(crate) bytes: u64,
    /// When the replica signed this value, by its own clock.
    pub(crate) signed: WallTime,
}

impl Records<'_> {
    pub(crate) fn blob(&self, id: BlobId) -> Outcome<Option<StoredBlob>> {
        self.load(&rows::blob(id))
    }

    /// Returns a usage counter, in bytes.
    pub(crate) fn usage(&self, key: &[u8]) -> Outcome<u64> {
        Ok(self.load(key)?.unwrap_or(0))
    }

    /// Returns the capacities of the current committee's replicas, in order of replica ID.
    pub(crate) fn capacities(&self) -> Outcome<Vec<u64>> {
        let replicas = self.0.members().into_iter().flat_map(|members| &members.committee.members);
        let published = replicas.map(|replica| self.load(&rows::capacity(&replica.consensus_key)));
        let bytes = |capacity: Option<Capacity>| capacity.map_or(DEFAULT_CAPACITY_BYTES, |it| it.bytes);
        published.map(|capacity| capacity.map(bytes)).collect()
    }

    /// G60: returns the cluster's quota, which is the largest capacity that a quorum offers.
    pub(crate) fn storage_quota(&self) -> Outcome<u64> {
        let Some(quorum) = self.0.members().and_then(|members| members.committee.quorum().ok()) else {
            return Ok(0);
        };
        let mut capacities = self.capacities()?;
        capacities.sort_unstable_by(|first, second| second.cmp(first));
        let rank = injected_bugs::chooses("quota-of-quorum", quorum.quorum().saturating_sub(1), 0);
        Ok(capacities.get(rank).copied().unwrap_or(0))
    }

    /// Lists the blobs that replicas must keep, in ascending order from `from`.
    pub(crate) fn kept_blobs(&self, from: BlobId, limit: usize) -> Vec<KeptBlob> {
        let kept = |(key, value): (Vec<u8>, Vec<u8>)| {
            let (Some(id), Ok(blob)) = (rows::id(&key), record::<StoredBlob>(&value)) else {
                // Replicas delete unlisted blobs, so a corrupt record must fail the whole list.
                self.0.reject(Refusal::StateDamaged.code(), &Refusal::StateDamaged.to_string());
                return None;
            };
            Some(match blob.status {
                BlobStatus::Reserved { expires } => KeptBlob::reserved(id, blob.size, expires),
                BlobStatus::Posted { .. } => KeptBlob::posted(id, blob.size),
            })
        };
        self.0.range(&rows::blob(from), &rows::end_of_blobs(), limit).into_iter().filter_map(kept).collect()
    }
}
