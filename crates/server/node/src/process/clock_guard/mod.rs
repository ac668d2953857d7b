//! W8: keeps a cluster's only replica from dating its blocks with a clock that has jumped ahead.
//!
//! No peer checks such a replica's timestamps, and the agreed time never goes back. The replica
//! therefore compares its clock with the machine's uptime.

mod timeline;

use super::{Clock, DataLock};
use outvote_directory::ReplicaFile;
use outvote_types::{Instant, WallTime};
use outvote_util::fs::{atomic_file, text_file};
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use timeline::{MINUTE_US, Reading, TOLERANCE_US, Timeline};

/// The file in `data/` with the [`Timeline`].
const TIMELINE_FILE: &str = ReplicaFile::Clock.name();
/// The file in `data/` with which the operator confirms a jump.
const ACCEPT_FILE: &str = ReplicaFile::AcceptClock.name();
const FILE_BYTES_MAX: u64 = 4096;
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How often the timeline is saved while the clock is steady.
const SAVE_INTERVAL_US: u64 = 60 * MINUTE_US;

/// The wall clock of the consensus core. The default is the machine's clock, unchecked.
#[derive(Clone, Debug, Default)]
pub(crate) struct BlockClock {
    /// The trusted time at which the process's [`Clock`] started.
    origin_us: Option<Arc<AtomicU64>>,
}

impl BlockClock {
    pub(crate) fn wall(&self, now: Instant) -> WallTime {
        let wall = Clock::wall();
        self.expected(now).filter(|expected| wall.since(*expected) > TOLERANCE_US).unwrap_or(wall)
    }

    fn expected(&self, now: Instant) -> Option<WallTime> {
        Some(WallTime(self.origin_us.as_ref()?.load(Ordering::Relaxed)).plus(now.0))
    }
}

/// Decides which time a [`BlockClock`] trusts.
pub(crate) struct ClockGuard {
    directory: Arc<DataLock>,
    clock: Clock,
    origin_us: Arc<AtomicU64>,
    timeline: Timeline,
    saved_at: Option<Instant>,
}

impl ClockGuard {
    /// Returns `None` if the replica has peers, because they check its clock instead (W2, W7).
    pub(crate) fn open(directory: &Arc<DataLock>, clock: Clock, members: usize) -> Option<Self> {
        if members > 1 {
            // The file would be outdated if the replica were alone again. It rarely exists.
            let _ = fs::remove_file(directory.path().join(TIMELINE_FILE));
            return None;
        }
        let timeline = load(directory.path()).unwrap_or_default();
        let directory = Arc::clone(directory);
        Some(Self { directory, clock, origin_us: Arc::default(), timeline, saved_at: None }.check())
    }

    pub(crate) fn block_clock(&self) -> BlockClock {
        BlockClock { origin_us: Some(Arc::clone(&self.origin_us)) }
    }

    /// Follows the machine's clock until the task is aborted.
    pub(crate) async fn run(mut self) {
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let now = self.clock.now();
            let wall = Clock::wall();
            let has_jumped =
                self.block_clock().expected(now).is_some_and(|time| time.0.abs_diff(wall.0) > TOLERANCE_US);
            if has_jumped || self.timeline.jump.is_some() || self.is_save_due(now) {
                self = match tokio::task::spawn_blocking(|| self.check())
                    .await
                    .map_err(|error| error.try_into_panic())
                {
                    Ok(guard) => guard,
                    Err(Ok(panic)) => std::panic::resume_unwind(panic),
                    // The runtime is shutting down.
                    Err(Err(_)) => return,
                };
            }
        }
    }

    fn is_save_due(&self, now: Instant) -> bool {
        let interval_us = if self.timeline.jump.is_some() { MINUTE_US } else { SAVE_INTERVAL_US };
        self.saved_at.is_none_or(|at| now.since(at) >= interval_us)
    }

    fn check(mut self) -> Self {
        let data = self.directory.path();
        let was_ahead = self.timeline.ignored_jump().is_some();
        // A file that was created before the jump confirms nothing.
        let is_confirmed = fs::remove_file(data.join(ACCEPT_FILE)).is_ok() && was_ahead;
        let now = self.clock.now();
        self.timeline.advance(read_clocks(now), is_confirmed);
        self.origin_us.store(self.timeline.trusted_us.saturating_sub(now.0), Ordering::Relaxed);
        let is_news = self.saved_at.is_none() || self.timeline.ignored_jump().is_some() != was_ahead;
        if is_news || self.timeline.jump.is_none() || self.is_save_due(now) {
            self.saved_at = Some(now);
            if let Err(error) = save(data, &self.timeline) {
                tracing::warn!(%error, "cannot write data/{TIMELINE_FILE}, so a restart may miss a jump of the clock");
            }
        }
        match describe(data, &self.timeline) {
            Some((found, fix)) if is_news => tracing::error!("{found}: {fix}"),
            None if was_ahead => tracing::warn!("this replica follows the machine's clock again"),
            _ => {}
        }
        self
    }
}

/// Reads the wall clock and the uptime. Only Linux reports an uptime here, so other systems use
/// `now`, which stands still while the machine sleeps.
fn read_clocks(now: Instant) -> Reading {
    let read = |path: &str| text_file::read(Path::new(path), FILE_BYTES_MAX).ok();
    let uptime = read("/proc/uptime")
        .and_then(|text| Duration::try_from_secs_f64(text.split(' ').next()?.parse().ok()?).ok());
    let uptime_us = uptime.and_then(|uptime| u64::try_from(uptime.as_micros()).ok());
    let boot = read("/proc/sys/kernel/random/boot_id").filter(|_| uptime_us.is_some());
    Reading { boot, uptime_us: uptime_us.unwrap_or(now.0), wall_us: Clock::wall().0 }
}

fn load(data: &Path) -> Option<Timeline> {
    serde_json::from_str(&text_file::read(&data.join(TIMELINE_FILE), FILE_BYTES_MAX).ok()?).ok()
}

fn save(data: &Path, timeline: &Timeline) -> std::io::Result<()> {
    atomic_file::replace(&data.join(TIMELINE_FILE), &serde_json::to_vec(timeline)?, 0o644)
}

fn describe(data: &Path, timeline: &Timeline) -> Option<(String, String)> {
    let (ahead_us, remaining_us) = timeline.ignored_jump()?;
    let words = |us: u64| match us.saturating_add(MINUTE_US / 2) / MINUTE_US {
        minutes @ 0..120 => format!("{} minutes", minutes.max(2)),
        minutes @ 120..2_880 => format!("{} hours", minutes / 60),
        minutes => format!("{} days", minutes / 1_440),
    };
    let found = format!(
        "this machine's clock has jumped {} ahead. The cluster's time can never go back, so the replica ignores \
         that jump for another {}",
        words(ahead_us),
        words(remaining_us)
    );
    let fix = format!(
        "correct the clock before then. If it is right, wait or create the empty file {}",
        data.join(ACCEPT_FILE).display()
    );
    Some((found, fix))
}

/// Describes the jump of the clock that the replica in `home` ignores, and the remedy.
#[must_use]
pub fn ignored_clock_jump(home: &Path) -> Option<(String, String)> {
    let data = home.join(ReplicaFile::DataFolder);
    describe(&data, &load(&data)?)
}
