//! Snapshots of the state at checkpoints, kept for state transfer to replicas that have fallen far
//! behind.

use crate::state::backend::{BackendError, BackendSnapshot};
use crate::state::layout;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::limits::{MAX_PAIRS_PER_CHUNK, STATE_BUCKETS};
use outvote_types::{
    Blob, BoundedVec, CheckpointCertificate, Data, Digest, Fetch, Sequence, SignedHeader, Snapshot, WallTime,
};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

/// Maximum size of a state transfer chunk in bytes. A single pair that is larger gets a chunk of
/// its own.
pub const MAX_CHUNK_BYTES: usize = 1024 * 1024;
/// Maximum number of snapshots kept: the checkpoint that is served, four that follow it, and two
/// that peers are still reading. Large blocks can cause any number of checkpoints above the stable
/// one, so a checkpoint may become stable after its snapshot was discarded (C13). The limit does
/// not apply while a replica waits for the first stable checkpoint of an epoch (C16), or for a
/// minute to requested checkpoints (C28).
pub const MAX_SNAPSHOTS: usize = 7;
/// The number of latest snapshots that are kept even if no peer reads them.
const SNAPSHOTS_KEPT: usize = 2;
/// Maximum age, in checkpoints, of a snapshot that is kept because peers are reading it. Without
/// this limit, a peer could stop the database from ever reclaiming space.
const MAX_CHECKPOINTS_READ: u32 = 64;
/// C28: the agreed time for which requested checkpoints discard no snapshot.
const DISCARD_PAUSE_US: u64 = 60_000_000;
/// The number of keys read from the bucket index at a time.
const KEYS_PER_READ: usize = 256;

/// A checkpoint whose flush is in progress.
pub(crate) struct PendingCheckpoint {
    pub(crate) header: SignedHeader,
    pub(crate) buckets: Arc<Vec<Digest>>,
    pub(crate) state_root: Digest,
}

impl PendingCheckpoint {
    pub(crate) const fn sequence(&self) -> Sequence {
        self.header.body.sequence
    }

    /// Completes the checkpoint with a database snapshot taken after its flush became durable.
    pub(crate) fn with(self, snapshot: Box<dyn BackendSnapshot>) -> CheckpointState {
        let Self { header, buckets, state_root } = self;
        let is_read = AtomicBool::new(false);
        let age = AtomicU32::new(0);
        CheckpointState { header, state_root, buckets, snapshot, is_read, age }
    }
}

/// A snapshot of the state at one checkpoint. Reading it does not interfere with the executor.
pub struct CheckpointState {
    header: SignedHeader,
    state_root: Digest,
    buckets: Arc<Vec<Digest>>,
    snapshot: Box<dyn BackendSnapshot>,
    /// Whether a peer has read this snapshot since the latest checkpoint was taken.
    is_read: AtomicBool,
    /// The snapshot's age, in checkpoints.
    age: AtomicU32,
}

impl CheckpointState {
    /// Returns the checkpoint's sequence number.
    #[must_use]
    pub fn sequence(&self) -> Sequence {
        self.header.body.sequence
    }

    /// Returns the checkpoint's state root.
    #[must_use]
    pub fn state_root(&self) -> Digest {
        self.state_root
    }

    /// Returns the header of the checkpoint's block.
    #[must_use]
    pub const fn header(&self) -> &SignedHeader {
        &self.header
    }

    /// Returns the digest of each bucket.
    #[must_use]
    pub fn buckets(&self) -> &[Digest] {
        &self.buckets
    }

    /// Returns the state transfer manifest, given the certificate that made this checkpoint stable.
    #[must_use]
    pub fn manifest(&self, certificate: &CheckpointCertificate) -> Snapshot {
        Snapshot {
            certificate: certificate.clone(),
            header: self.header.clone(),
            buckets: BoundedVec::truncated(self.buckets.to_vec()),
        }
    }

    /// Returns the chunk of `bucket` that starts after the key `after`.
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    pub fn chunk<const MAX: usize>(&self, bucket: u8, after: &Blob<MAX>) -> Result<Data, BackendError> {
        self.is_read.store(true, Ordering::Relaxed);
        let end = layout::index_end(bucket);
        let mut next = if after.is_empty() {
            layout::index(bucket, &[])
        } else {
            layout::just_above(&layout::index(bucket, after))
        };
        let mut pairs = Vec::new();
        let mut bytes = 0usize;
        let mut is_last = false;
        'chunk: while !is_last {
            let keys = self.snapshot.range(&next, Some(&end), KEYS_PER_READ)?;
            is_last = keys.len() < KEYS_PER_READ;
            for (index, _) in &keys {
                // Advance even if disk corruption has lost the indexed key, or this loop would read
                // the same index entry forever.
                next = layout::just_above(index);
                let key = layout::indexed(index);
                let Some(value) = self.snapshot.get(key)? else { continue };
                let size = key.len() + value.len() + 8;
                if !pairs.is_empty() && (bytes + size > MAX_CHUNK_BYTES || pairs.len() == MAX_PAIRS_PER_CHUNK)
                {
                    is_last = false;
                    break 'chunk;
                }
                // These conversions always succeed, because the same size limits were enforced when
                // the pair was written.
                if let Some(key) = Blob::new(key.to_vec())
                    && let Some(value) = Blob::new(value.to_vec())
                {
                    pairs.push((key, value));
                    bytes += size;
                }
            }
        }
        Ok(Data::Bucket {
            checkpoint: self.sequence(),
            bucket: u16::from(bucket),
            after: Blob::new(after.to_vec()).unwrap_or_default(),
            pairs: BoundedVec::truncated(pairs),
            last: is_last,
        })
    }
}

/// The retained checkpoint snapshots.
#[derive(Default)]
pub(crate) struct Checkpoints {
    /// The snapshots, oldest first.
    kept: Vec<Arc<CheckpointState>>,
    stable: Option<CheckpointCertificate>,
    /// C13: the earlier stable checkpoint that is served while the latest one has no snapshot.
    fallback: Option<CheckpointCertificate>,
    /// The last two requested checkpoints. No earlier one can still be waiting for its snapshot.
    requested: [Sequence; 2],
    /// The time of the checkpoint at which snapshots were last discarded.
    discarded_at: WallTime,
}

impl Checkpoints {
    pub(crate) fn all(&self) -> &[Arc<CheckpointState>] {
        &self.kept
    }

    pub(crate) fn clear(&mut self) {
        self.kept.clear();
        self.fallback = None;
    }

    /// Drops all snapshots, and returns what is needed to take the newest one again.
    pub(crate) fn close_all(&mut self) -> Option<PendingCheckpoint> {
        let newest = std::mem::take(&mut self.kept).pop()?;
        let header = newest.header.clone();
        let buckets = Arc::clone(&newest.buckets);
        Some(PendingCheckpoint { header, buckets, state_root: newest.state_root })
    }

    /// Returns true if the newest snapshot is at `sequence`, and is the state that peers are
    /// served.
    pub(crate) fn is_newest_served(&self, sequence: Sequence) -> bool {
        self.kept.last().zip(self.served()).is_some_and(|(ours, served)| {
            ours.sequence() == sequence && served.sequence == sequence && ours.state_root == served.state_root
        })
    }

    /// Returns true if a backup holds a snapshot. The thread that serves peers has weak references,
    /// and upgrades one at a time, for only one chunk.
    pub(crate) fn is_any_lent(&self) -> bool {
        self.kept.iter().any(|kept| Arc::strong_count(kept) > 1 + Arc::weak_count(kept).min(1))
    }

    /// Returns true if a peer has read an older snapshot since the newest one was taken.
    pub(crate) fn is_older_one_read(&self) -> bool {
        self.kept.iter().rev().skip(1).any(|kept| kept.is_read.load(Ordering::Relaxed))
    }

    pub(crate) fn add(&mut self, state: CheckpointState) {
        let newest = state.sequence();
        self.kept.retain(|kept| kept.sequence() < newest);
        self.kept.push(Arc::new(state));
    }

    pub(crate) const fn on_requested(&mut self, checkpoint: Sequence) {
        self.requested = [self.requested[1], checkpoint];
    }

    /// Discards the snapshots that peers are unlikely to need. Call this once per new checkpoint,
    /// because it also ages the snapshots.
    pub(crate) fn discard_surplus(&mut self) {
        let Some(newest) = self.kept.last().map(|newest| &newest.header.body) else { return };
        // C28: a liar can request a checkpoint every second, and a bucket may take longer.
        if self.requested.contains(&newest.sequence)
            && newest.time.since(self.discarded_at) < DISCARD_PAUSE_US
        {
            return;
        }
        self.discarded_at = newest.time;
        let stable = self.stable.as_ref().map(|stable| stable.sequence);
        let served = self.served().map(|served| served.sequence);
        let surplus = self.kept.len().saturating_sub(SNAPSHOTS_KEPT);
        let mut position = 0;
        self.kept.retain(|kept| {
            position += 1;
            let is_young = kept.age.fetch_add(1, Ordering::Relaxed) < MAX_CHECKPOINTS_READ;
            let is_wanted = kept.is_read.swap(false, Ordering::Relaxed) && is_young;
            // C6: keep the checkpoints above the stable one, because delayed or withheld votes
            // could still make any of them stable.
            let is_candidate = stable.is_some_and(|stable| stable < kept.sequence());
            position > surplus || is_wanted || is_candidate || served == Some(kept.sequence())
        });
        while self.kept.len() > MAX_SNAPSHOTS {
            let oldest = usize::from(self.kept.first().map(|kept| kept.sequence()) == served);
            self.kept.remove(oldest);
        }
    }

    pub(crate) fn on_stable(&mut self, certificate: &CheckpointCertificate) {
        if !self.is_stable(certificate.sequence) {
            // C13: a liar can complete a certificate at any time, so keep serving the previous
            // checkpoint if this one comes too late.
            let previous = self.served().filter(|served| self.snapshot(served.sequence).is_some());
            self.fallback = previous.filter(|_| self.is_discarded(certificate.sequence)).cloned();
            self.stable = Some(certificate.clone());
        }
    }

    fn snapshot(&self, sequence: Sequence) -> Option<&Arc<CheckpointState>> {
        self.kept.iter().find(|kept| kept.sequence() == sequence)
    }

    /// Returns true if execution has passed this checkpoint and its snapshot no longer exists.
    fn is_discarded(&self, sequence: Sequence) -> bool {
        self.kept.last().is_some_and(|newest| newest.sequence() > sequence)
            && self.snapshot(sequence).is_none()
            && !injected_bugs::is_on(Bug::LateCheckpointReplacesServed)
    }

    /// C13: returns the latest stable checkpoint whose snapshot exists or is still to be taken.
    pub(crate) fn served(&self) -> Option<&CheckpointCertificate> {
        self.stable.as_ref().filter(|stable| !self.is_discarded(stable.sequence)).or(self.fallback.as_ref())
    }

    /// Returns true if the checkpoint at `sequence`, or a later one, is stable.
    fn is_stable(&self, sequence: Sequence) -> bool {
        self.stable.as_ref().is_some_and(|stable| stable.sequence >= sequence)
    }

    /// Returns true if the checkpoint at `sequence` is stable with a different state root than
    /// ours.
    pub(crate) fn is_contradicted(&self, sequence: Sequence) -> bool {
        let ours = self.snapshot(sequence);
        let stable = self.stable.as_ref().filter(|stable| stable.sequence == sequence);
        ours.zip(stable).is_some_and(|(ours, stable)| ours.state_root() != stable.state_root)
    }

    /// Returns the response to a request for a manifest or bucket, or `None` if it cannot be
    /// served.
    pub(crate) fn serve(&self, fetch: &Fetch) -> Result<Option<Data>, BackendError> {
        match fetch {
            Fetch::Manifest { .. } => Ok(self.served().and_then(|served| self.manifest(served))),
            Fetch::Bucket { checkpoint, bucket, after, .. } => {
                let state = self.snapshot(*checkpoint);
                let bucket = u8::try_from(*bucket).ok().filter(|bucket| usize::from(*bucket) < STATE_BUCKETS);
                let Some(state) = state else { return Ok(None) };
                let Some(bucket) = bucket else { return Ok(None) };
                state.chunk(bucket, after).map(Some)
            }
            Fetch::Batches { .. } | Fetch::Block { .. } | Fetch::Range { .. } => Ok(None),
        }
    }

    /// Returns the manifest of a stable checkpoint, or `None` if it has no snapshot.
    pub(crate) fn manifest(&self, certificate: &CheckpointCertificate) -> Option<Data> {
        let state = self.snapshot(certificate.sequence)?;
        // Serve nothing if our state has diverged from the certified one.
        (state.state_root() == certificate.state_root)
            .then(|| Data::Manifest(Box::new(state.manifest(certificate))))
    }
}
