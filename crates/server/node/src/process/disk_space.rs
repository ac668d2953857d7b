//! The space alarm, which keeps a replica from filling its disk (D29).
//!
//! A write that fails stops the replica (D20), so the replica measures the free space and stops
//! writing before that happens.

use super::locked;
use super::status::{DiskLevel, DiskStatus};
use outvote_replica::Space;
use outvote_storage::Growth;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The default of `disk.min_free`, unless that is more than an eighth of the disk.
const MIN_FREE_BYTES: u64 = 512 << 20;
/// The warning starts here, unless that is more than a quarter of the disk. It is more than the
/// default of `blobs.min_free`, so that it comes before uploads stop.
const WARNING_BYTES: u64 = 4 << 30;
/// The disk is measured often enough for a writer of this speed.
const WRITTEN_BYTES_PER_MS: u64 = 1 << 20;
/// The shortest and the longest pause between two measurements.
const PAUSE_MIN_MS: u64 = 50;
const PAUSE_MAX_MS: u64 = 5_000;

impl DiskStatus {
    /// Measures the disk that contains the data directory `path`. `min_free` is the setting
    /// `disk.min_free`.
    ///
    /// # Errors
    /// Fails if the operating system does not report the disk's size.
    #[doc(hidden)]
    pub fn measure(path: &Path, min_free: Option<u64>) -> std::io::Result<Self> {
        Self::measure_with(path, min_free, &Growth::in_data_dir(path))
    }

    fn measure_with(path: &Path, min_free: Option<u64>, growth: &Growth) -> std::io::Result<Self> {
        let space = outvote_util::os::disk_space(path)?;
        Ok(Self::before_growth(space.free_bytes, space.total_bytes, min_free, growth.next_steps()))
    }

    fn of(free_bytes: u64, total_bytes: u64, min_free: Option<u64>) -> Self {
        Self::before_growth(free_bytes, total_bytes, min_free, [0, 0])
    }

    /// D29: `steps` is the space that the database's next two extensions will take. A replica that
    /// stores blocks needs room for the first. One that admits writes needs room for both, so that
    /// it can still store deletions after the first.
    fn before_growth(free_bytes: u64, total_bytes: u64, min_free: Option<u64>, steps: [u64; 2]) -> Self {
        let margin = min_free.unwrap_or(MIN_FREE_BYTES.min(total_bytes / 8));
        let [next, later] = if min_free == Some(0) { [0, 0] } else { steps };
        let min_free_bytes = margin.saturating_add(next + later);
        let warning_bytes = margin.saturating_mul(2).max(WARNING_BYTES.min(total_bytes / 4));
        let level = if free_bytes < margin / 2 + next {
            DiskLevel::Full
        } else if free_bytes < min_free_bytes {
            DiskLevel::NearlyFull
        } else if free_bytes < warning_bytes.saturating_add(next + later) {
            DiskLevel::Low
        } else {
            DiskLevel::Enough
        };
        let has_reserve = level == DiskLevel::Full && free_bytes >= margin / 8 + next;
        Self { free_bytes, min_free_bytes, level, refuses_writes: false, has_reserve }
    }
}

/// The other members' disks, as they report them. Offline members are in neither count.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct PeerDisks {
    pub(crate) with_space: usize,
    pub(crate) nearly_full: usize,
    /// The committee's quorum, or 0 before the first poll.
    pub(crate) quorum: usize,
}

impl PeerDisks {
    /// D29: writes continue while a quorum has space. A leader that refused them because of its own
    /// disk would look like a censor, and a liar gains no more by a false report than by silence.
    fn must_refuse_writes(self, is_own_nearly_full: bool) -> bool {
        let with_space = self.with_space + usize::from(!is_own_nearly_full);
        (is_own_nearly_full || self.nearly_full > 0) && with_space < self.quorum.max(1)
    }
}

#[derive(Debug, Default)]
struct Readings {
    own: Option<DiskStatus>,
    /// Replaces `own` in a test.
    simulated: Option<DiskStatus>,
    peers: PeerDisks,
}

impl Readings {
    fn status(&self) -> Option<DiskStatus> {
        let own = self.simulated.or(self.own)?;
        Some(DiskStatus { refuses_writes: self.peers.must_refuse_writes(own.is_nearly_full()), ..own })
    }
}

/// The latest measurements, and the decisions that follow from them.
#[derive(Debug, Default)]
pub(crate) struct DiskSpace {
    readings: Mutex<Readings>,
    /// Copies of the decisions, which are needed for every request and every frame.
    refuses_writes: AtomicBool,
    is_full: AtomicBool,
    uses_reserve: AtomicBool,
}

impl DiskSpace {
    /// Returns `None` if the disk cannot be measured.
    pub(crate) fn status(&self) -> Option<DiskStatus> {
        locked(&self.readings).status()
    }

    /// Returns true while only queries and commands that free space may be admitted.
    pub(crate) fn refuses_writes(&self) -> bool {
        self.refuses_writes.load(Ordering::Relaxed)
    }

    /// Returns true while this replica must take no more blocks.
    pub(crate) fn is_full(&self) -> bool {
        self.is_full.load(Ordering::Relaxed)
    }

    /// D29, D30: returns the level that consensus must respect.
    pub(crate) fn level(&self) -> Space {
        if self.uses_reserve.load(Ordering::Relaxed) {
            Space::Reserve
        } else if self.refuses_writes() {
            Space::Scarce
        } else {
            Space::Enough
        }
    }

    pub(crate) fn is_nearly_full(&self) -> bool {
        self.status().is_some_and(|own| own.is_nearly_full())
    }

    /// Returns how much can be written before this replica stops taking blocks.
    pub(crate) fn spare_bytes(&self) -> u64 {
        self.status().map_or(u64::MAX, |own| own.free_bytes.saturating_sub(own.min_free_bytes / 2))
    }

    pub(crate) fn set_peers(&self, peers: PeerDisks) {
        self.update(|readings| readings.peers = peers);
    }

    /// Pretends that a large disk has this many free bytes.
    pub(crate) fn simulate(&self, free_bytes: u64) {
        self.update(|readings| readings.simulated = Some(DiskStatus::of(free_bytes, u64::MAX, None)));
    }

    /// Measures the disk at once, and returns the task that keeps measuring it.
    pub(crate) fn monitor(
        self: &Arc<Self>,
        path: PathBuf,
        min_free: Option<u64>,
    ) -> impl Future<Output = ()> + use<> {
        let space = Arc::clone(self);
        let growth = Growth::in_data_dir(&path);
        self.measure(&path, min_free, &growth);
        async move {
            loop {
                let pause_ms = (space.spare_bytes() / WRITTEN_BYTES_PER_MS).clamp(PAUSE_MIN_MS, PAUSE_MAX_MS);
                tokio::time::sleep(Duration::from_millis(pause_ms)).await;
                let space = Arc::clone(&space);
                let path = path.clone();
                let growth = growth.clone();
                // A hung disk can block the measurement too.
                drop(tokio::task::spawn_blocking(move || space.measure(&path, min_free, &growth)).await);
            }
        }
    }

    fn measure(&self, path: &Path, min_free: Option<u64>, growth: &Growth) {
        let own = DiskStatus::measure_with(path, min_free, growth).ok();
        self.update(|readings| readings.own = own);
    }

    fn update(&self, change: impl FnOnce(&mut Readings)) {
        let mut readings = locked(&self.readings);
        let before = readings.status().unwrap_or_default();
        change(&mut readings);
        let now = readings.status().unwrap_or_default();
        self.refuses_writes.store(now.refuses_writes, Ordering::Relaxed);
        // D30: the reserve is for a cluster that cannot go on without this replica.
        let uses_reserve = now.has_reserve && now.refuses_writes;
        self.uses_reserve.store(uses_reserve, Ordering::Relaxed);
        self.is_full.store(now.level == DiskLevel::Full && !uses_reserve, Ordering::Relaxed);
        drop(readings);
        log_change(before, now);
    }
}

fn log_change(before: DiskStatus, now: DiskStatus) {
    if now.level != before.level {
        match now.problem() {
            Some(problem) => tracing::warn!("{problem}: free some space; no restart is needed"),
            None => tracing::info!("the disk has enough space again"),
        }
    }
    match (before.refuses_writes, now.refuses_writes) {
        (false, true) => tracing::error!("too few replicas have disk space, so new writes are refused"),
        (true, false) => tracing::info!("new writes are accepted again"),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_levels_follow_the_setting_and_shrink_on_a_small_disk() {
        use DiskLevel::{Enough, Full, Low, NearlyFull};
        for (total_mib, min_free, limits_mib) in [
            (100_000, None, [4096, 512, 256]),
            (800, None, [200, 100, 50]),
            (100_000, Some(8000 << 20), [16_000, 8000, 4000]),
        ] {
            let level = |free| DiskStatus::of(free, total_mib << 20, min_free).level;
            assert_eq!(limits_mib.map(|mib: u64| level(mib << 20)), [Enough, Low, NearlyFull]);
            assert_eq!(limits_mib.map(|mib| level((mib << 20) - 1)), [Low, NearlyFull, Full]);
        }
        assert_eq!(DiskStatus::of(0, 1 << 40, Some(0)).level, Low);
        // Some virtual file systems report no size at all.
        assert_eq!(DiskStatus::of(0, 0, None).level, Enough);
    }

    // D29
    #[test]
    fn without_sparse_files_the_database_can_grow_and_then_still_store_deletions() {
        let level = |free_mib: u64, file_mib: u64| {
            DiskStatus::before_growth(free_mib << 20, 1 << 40, None, [file_mib << 20, file_mib << 21]).level
        };
        assert_eq!([level(3512, 1000), level(3511, 1000)], [DiskLevel::Low, DiskLevel::NearlyFull]);
        assert_eq!([level(1256, 1000), level(1255, 1000)], [DiskLevel::NearlyFull, DiskLevel::Full]);
        assert_eq!(level(3512 - 1000, 2000), DiskLevel::NearlyFull);
    }

    // D29
    #[test]
    fn writes_are_refused_only_if_full_disks_leave_no_quorum() {
        let refuses = |own, with_space, nearly_full| {
            PeerDisks { with_space, nearly_full, quorum: 3 }.must_refuse_writes(own)
        };
        assert!(!refuses(true, 3, 0) && !refuses(false, 2, 1), "one full disk, or one liar");
        assert!(refuses(true, 2, 1) && refuses(false, 1, 2), "two full disks");
        assert!(refuses(true, 2, 0) && refuses(false, 1, 1), "one full disk, and one replica offline");
        assert!(!refuses(false, 0, 0), "an outage is not blamed on the disks");
    }
}
