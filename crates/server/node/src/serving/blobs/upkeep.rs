//! The periodic scan, which compares the disk with the application's list. It fetches missing
//! blobs, verifies stored ones, and deletes those that are no longer listed.

use super::BlobService;
use super::disk::{Part, chunks_of};
use crate::process::{BlobCounts, Clock, Standing, Status};
use outvote_blobs::{BlobStore, StoreError};
use outvote_ledger::KeptBlob;
use outvote_types::blob_transfer::BlobRefusal;
use outvote_types::{BlobId, Digest, Sequence};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// The pause between two scans starts at this value and doubles up to the configured interval. A
/// replica that has just started or joined thus notices soon which blobs it has missed.
const PAUSE_MIN: Duration = Duration::from_millis(500);
/// The maximum number of missing blobs that are fetched before the next scan.
const REPAIRS_MAX: usize = 4096;
/// No further blob is fetched before the next scan once a repair has taken this long.
const REPAIR_TIME: Duration = Duration::from_secs(60);
/// The longest time from a start to the first sweep. It lets an operator notice that the wrong
/// program is running, and still gives a replica that restarts often its sweeps.
const FIRST_SWEEP_DELAY: Duration = Duration::from_secs(600);
/// The maximum number of stored blobs that one sweep examines.
const SWEPT_MAX: usize = 1 << 20;
/// A replica that is more than this many blocks behind its peers is catching up.
const LAG_BLOCKS_MAX: u64 = 64;

/// How often each of the missing blobs could not be fetched.
type Failures = BTreeMap<BlobId, u64>;

/// The result of comparing the disk with the application's list.
struct Scan {
    counts: BlobCounts,
    /// The newest of the missing blobs, newest first.
    missing: VecDeque<KeptBlob>,
    /// The blobs that were on disk before the scan began, and that the application did not list.
    unlisted: BTreeSet<BlobId>,
    /// The lowest block after which a part of the list was read.
    executed: Sequence,
    /// The blob at which the sweep after this one begins.
    next_sweep_from: BlobId,
}

impl BlobService {
    pub(super) async fn run_upkeep(&self) {
        let sweep_interval = Duration::from_millis(self.config.sweep_interval_ms);
        let pause_max = Duration::from_millis(self.config.repair_interval_ms).min(sweep_interval);
        let pause_min = PAUSE_MIN.min(pause_max);
        let mut sweep_at = Instant::now() + sweep_interval.min(FIRST_SWEEP_DELAY);
        let mut pause = pause_min;
        let mut verified_ms = wall_ms();
        let mut failures = Failures::new();
        let mut sweep_from = BlobId::MIN;
        let mut membership = self.state.changes.versions();
        loop {
            let was_caught_up = self.is_caught_up();
            let now_ms = wall_ms();
            let should_sweep = was_caught_up && sweep_at <= Instant::now();
            if let Some(scan) = self.scan(should_sweep.then_some(sweep_from), (verified_ms, now_ms)).await {
                verified_ms = now_ms;
                if should_sweep && self.sweep(&scan).await {
                    sweep_at = Instant::now() + sweep_interval;
                    sweep_from = scan.next_sweep_from;
                }
                if self.repair(scan, was_caught_up, &mut failures).await {
                    pause = pause_min;
                }
            }
            // B3: the shortest pause always applies, because clients and peers can end the rest.
            sleep(pause_min).await;
            let catching_up = async {
                while !self.is_caught_up() {
                    sleep(pause_min).await;
                }
            };
            pause = tokio::select! {
                () = sleep(pause - pause_min) => (pause * 2).min(pause_max),
                () = catching_up, if !was_caught_up => pause_min,
                () = self.repair_needed.notified() => pause_min,
                _ = membership.changed() => pause_min,
            };
        }
    }

    /// Returns `None` if the list cannot be read, or if this node has left the committee.
    /// Verifies the blobs whose turn came in the period `verified_ms`.
    async fn scan(&self, sweep_from: Option<BlobId>, verified_ms: (u64, u64)) -> Option<Scan> {
        if self.state.status.read(|report| report.standing == Standing::Former) {
            return None;
        }
        let mut scan = Scan {
            counts: BlobCounts::default(),
            missing: VecDeque::new(),
            unlisted: BTreeSet::new(),
            executed: Sequence(u64::MAX),
            next_sweep_from: BlobId::MIN,
        };
        if self.workers.has_directory() {
            scan.counts.disk_full = self.workers.on_disk(|store| store.is_full()).await == Ok(true);
            if let Some(from) = sweep_from
                && let Ok((stored, next)) =
                    self.workers.on_disk(move |store| part_to_sweep(store, from, SWEPT_MAX)).await
            {
                scan.unlisted.extend(stored);
                scan.next_sweep_from = next;
            }
        }
        let mut next = Some(BlobId::MIN);
        while let Some(from) = next {
            let page = self.catalog.page(from).await?;
            next = page.next;
            scan.executed = scan.executed.min(page.executed);
            for blob in page.blobs {
                scan.unlisted.remove(&blob.id);
                if blob.expires.is_some() {
                    continue;
                }
                if self.is_intact(blob, self.is_verification_due(blob.id, verified_ms)).await {
                    scan.counts.stored += 1;
                } else {
                    scan.counts.missing += 1;
                    scan.missing.truncate(REPAIRS_MAX - 1);
                    scan.missing.push_front(blob);
                }
            }
        }
        Some(scan)
    }

    async fn is_intact(&self, blob: KeptBlob, should_verify: bool) -> bool {
        if self.workers.on_disk(move |store| store.is_complete(blob.id)).await != Ok(true) {
            return false;
        }
        // Each chunk is a job of its own, so that transfers continue in between.
        for chunk in chunks_of(&blob).filter(|_| should_verify) {
            if self.read_part(blob.id, Part::Chunk(chunk)).await.is_err() {
                tracing::warn!(blob = %blob.id, chunk, "a stored blob is damaged; fetching it from the peers");
                return false;
            }
        }
        true
    }

    /// Each blob has one moment in every verification interval, which differs between replicas and
    /// between intervals. That spreads the work, and needs no record on disk to survive restarts.
    fn is_verification_due(&self, id: BlobId, (from_ms, to_ms): (u64, u64)) -> bool {
        let length = self.config.verify_interval_ms;
        (from_ms / length..=to_ms / length).any(|interval| {
            let digest = Digest::of_parts(&[&id.to_bytes(), &self.link_key.0, &interval.to_le_bytes()]);
            let offset = digest.0.first_chunk().map_or(0, |first| u64::from_le_bytes(*first)) % length;
            (from_ms..to_ms).contains(&(interval * length + offset))
        })
    }

    /// Deletes the unlisted blobs, and returns true if the sweep is finished.
    async fn sweep(&self, scan: &Scan) -> bool {
        // The state knows nothing yet about a reservation in a block that it has not executed.
        for &id in scan.unlisted.iter().filter(|id| id.sequence() <= scan.executed) {
            if !self.is_caught_up() {
                return false;
            }
            // Deleting cannot be undone, so do not rely on the pages of the list alone.
            match self.catalog.look_up(id, None).await {
                Err(BlobRefusal::Unknown) => {}
                Ok(_) => continue,
                Err(_) => return false,
            }
            // A failure has been logged, and the next sweep tries again.
            let _ = self.workers.on_disk(move |store| store.remove(id)).await;
        }
        true
    }

    /// Publishes the counts and fetches the missing blobs. Returns true if any was fetched.
    async fn repair(&self, scan: Scan, was_caught_up: bool, failures: &mut Failures) -> bool {
        // An outdated state does not show which blobs are missing, and operators rely on this count
        // when they switch off an old replica.
        let publish = |counts| self.state.blob_counts.send_replace(was_caught_up.then_some(counts));
        let mut counts = scan.counts;
        let mut missing = Vec::from(scan.missing);
        let started = Instant::now();
        publish(counts);
        *failures = missing.iter().filter_map(|blob| Some((blob.id, *failures.get(&blob.id)?))).collect();
        // A blob that nobody has must not keep the older ones waiting in every round.
        missing.sort_by_key(|blob| failures.get(&blob.id).copied());
        for blob in missing.into_iter().take_while(|_| started.elapsed() < REPAIR_TIME) {
            if self.fetch(blob, None).await.is_ok() {
                counts.stored += 1;
                counts.missing -= 1;
                publish(counts);
            } else {
                *failures.entry(blob.id).or_default() += 1;
            }
        }
        counts.stored > scan.counts.stored
    }

    fn is_caught_up(&self) -> bool {
        !self.state.policy.is_diverged()
            && !self.state.status.is_repairing()
            && self.state.status.read(is_current)
    }
}

/// Returns up to `limit` stored blobs, and the blob at which the next sweep begins. Successive
/// sweeps thus reach every blob, however many older ones are kept.
fn part_to_sweep(store: &BlobStore, from: BlobId, limit: usize) -> Result<(Vec<BlobId>, BlobId), StoreError> {
    let mut stored = store.list(from, limit + 1)?;
    let next = if stored.len() > limit { stored.pop() } else { None };
    Ok((stored, next.unwrap_or(BlobId::MIN)))
}

/// Returns true if the replica is a member that reaches a quorum, and has executed nearly every
/// block that `f + 1` replicas have committed. A liar alone therefore cannot prevent the sweep.
fn is_current(report: &Status) -> bool {
    let Some(own) = report.replicas.get(usize::from(report.me)) else { return false };
    let reachable = report.replicas.iter().filter(|replica| replica.reachable);
    let mut committed: Vec<u64> = reachable.map(|replica| replica.committed).collect();
    committed.sort_unstable();
    let agreed = committed.iter().rev().nth(report.f).copied().unwrap_or(0);
    report.standing == Standing::Member
        && !own.repairing
        && committed.len() >= report.quorum
        && own.executed.saturating_add(LAG_BLOCKS_MAX) >= agreed
}

fn wall_ms() -> u64 {
    Clock::wall().0 / 1000
}

#[cfg(test)]
mod tests {
    use super::part_to_sweep;
    use outvote_blobs::{BlobStore, Manifest};
    use outvote_types::{BlobId, Sequence};

    #[test]
    fn successive_sweeps_reach_the_blobs_beyond_the_limit() {
        let directory = tempfile::tempdir().unwrap();
        let mut store = BlobStore::open(directory.path()).unwrap();
        store.set_min_free_bytes(0);
        let manifest = Manifest::of(b"").unwrap();
        let ids: Vec<_> = (1..=3).map(|block| BlobId::new(Sequence(block), 0, manifest.digest())).collect();
        for id in &ids {
            store.put_manifest(*id, &manifest).unwrap();
        }

        assert_eq!(part_to_sweep(&store, BlobId::MIN, 2).unwrap(), (ids[..2].to_vec(), ids[2]));
        assert_eq!(part_to_sweep(&store, ids[2], 2).unwrap(), (ids[2..].to_vec(), BlobId::MIN));
        assert_eq!(part_to_sweep(&store, BlobId::MIN, 3).unwrap(), (ids, BlobId::MIN));
    }
}
