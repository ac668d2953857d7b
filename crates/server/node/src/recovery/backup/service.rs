//! The thread that backs up a running replica, on request and daily. A failed backup never stops
//! the replica. The thread also reads tables for `state dump`.

use super::blobs::Listed;
use super::error::{BackupError, Cause};
use super::index::Summary;
use super::record::Record;
use super::request::{self, Request};
use super::table_request::TableRequest;
use super::writer::{self, Source};
use crate::config::{BackupConfig, Options};
use crate::execution::{ExecutionJob, LookupCallback};
use crate::process::{Clock, lower_priority};
use crate::recovery::stopped::list_posted_blobs;
use crate::recovery::succession::retired_directory;
use crate::replica_dir::NodeDir;
use crate::serving::ServingState;
use outvote_directory::ReplicaFile;
use outvote_ledger::{ExecutionError, Ledger};
use outvote_types::PublicKey;
use outvote_util::bounds::DutyCycle;
use std::cell::Cell;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::{Duration, Instant};

/// The pause before the thread looks for a request again. It grows by an eighth each time, so that
/// an idle replica rarely wakes up, while a command that tries again is served at once.
const POLL_MIN: Duration = Duration::from_millis(50);
const POLL_MAX: Duration = Duration::from_secs(3);
const DAY_US: u64 = 24 * 60 * 60 * 1_000_000;
/// The pause after a failed daily backup doubles within these limits.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(3600);
/// While the replica executes blocks, a backup works for a tenth of the time.
const DUTY_CYCLE: DutyCycle = DutyCycle::new(Duration::from_millis(2), 9);
/// Limits the pause after a step that mostly waited, for example for a slow backup disk.
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// The state of the backup thread. It holds no file of the database between backups.
pub(crate) struct Service {
    pub(crate) home: NodeDir,
    pub(crate) key: PublicKey,
    pub(crate) state: Arc<ServingState>,
    pub(crate) execution: Sender<ExecutionJob>,
    pub(crate) discards_blocks: bool,
    /// Disconnects when the replica stops.
    pub(crate) running: Receiver<()>,
}

/// The schedule of the daily backup.
struct Daily {
    dir: PathBuf,
    options: Options,
    last: Option<Summary>,
    retry: Duration,
    not_before: Instant,
}

impl Service {
    pub(crate) fn run(&self, config: Option<BackupConfig>) {
        lower_priority();
        let _announced = request::announce(&self.home);
        let mut daily = config.map(|config| Daily {
            last: Summary::of(&config.dir),
            options: Options::of(&config),
            dir: config.dir,
            retry: RETRY_MIN,
            not_before: Instant::now(),
        });
        self.publish(daily.is_some());
        let mut answered = None;
        let mut pause = POLL_MIN;
        let mut last_page = None;
        while self.wait(pause) {
            pause = (pause + pause / 8).min(POLL_MAX);
            if let Some(request) =
                Request::pending(&self.home).filter(|request| answered.as_ref() != Some(request))
            {
                let is_wanted = || Request::pending(&self.home).as_ref() == Some(&request);
                let outcome = self.back_up(&request.dir, request.options, &is_wanted);
                self.publish(daily.is_some());
                while self.wait(Duration::ZERO)
                    && is_wanted()
                    && request.respond(&self.home, outcome.clone()).is_err()
                {
                    self.wait(RETRY_MIN);
                }
                answered = Some(request);
                pause = POLL_MIN;
            } else if let Some(request) =
                TableRequest::pending(&self.home).filter(|request| last_page.as_ref() != Some(request))
            {
                self.send_page(&request);
                last_page = Some(request);
                pause = POLL_MIN;
            } else if let Some(daily) = daily.as_mut().filter(|daily| self.is_due(daily)) {
                self.back_up_daily(daily);
                self.publish(true);
            }
        }
    }

    /// Updates the metrics.
    fn publish(&self, is_daily: bool) {
        let Record { last, failure, .. } = Record::of(&self.home);
        self.state.last_backup_us.store(last.map_or(0, |last| last.summary.taken_us), Ordering::Relaxed);
        self.state.is_backup_failing.store(is_daily && failure.is_some(), Ordering::Relaxed);
    }

    /// Fails if `dir` has the backup of an earlier cluster that never ran in this directory. This
    /// replica then inherited the setting from that backup, and may be only a trial run.
    fn check_is_not_inherited(&self, dir: &Path) -> Result<(), BackupError> {
        let handovers = self.home.handovers()?;
        let Some(previous) = Summary::of(dir) else { return Ok(()) };
        let mut earlier = handovers.iter().map(|handover| handover.record.committee.cluster_id());
        let retired =
            earlier.find(|id| id.to_hex() == previous.cluster).map(|id| retired_directory(&self.home, &id));
        if retired.is_none_or(|retired| retired.join(ReplicaFile::State.name()).exists()) {
            return Ok(());
        }
        let message = format!(
            "{} has the backup of the previous cluster, which is kept in case this cluster is only a trial \
             run. To replace that backup and resume the daily ones, make one backup yourself",
            dir.display()
        );
        Err(BackupError::new(Cause::Refused, message))
    }

    /// Waits for `time`, and returns false as soon as the replica stops.
    fn wait(&self, time: Duration) -> bool {
        self.running.recv_timeout(time) == Err(RecvTimeoutError::Timeout)
    }

    /// New keys, new members and a successor make a backup due at once. A restore needs them.
    fn is_due(&self, daily: &Daily) -> bool {
        let identity = self.state.identity();
        let is_current = |last: &Summary| {
            Clock::wall().0.abs_diff(last.taken_us) < DAY_US
                && last.cluster == identity.lineage.first().cluster_id().to_hex()
                && last.epoch >= identity.lineage.epoch().0
                && last.key == self.key.to_hex()
        };
        identity.place_of(&self.key).is_some()
            && daily.not_before <= Instant::now()
            && !daily.last.as_ref().is_some_and(is_current)
    }

    fn back_up_daily(&self, daily: &mut Daily) {
        let allowed = self.check_is_not_inherited(&daily.dir).inspect_err(|_| daily.retry = RETRY_MAX);
        match allowed.and_then(|()| self.back_up(&daily.dir, daily.options, &|| true)) {
            Ok(summary) => {
                tracing::info!(dir = %daily.dir.display(), block = summary.block, "the daily backup is complete");
                daily.last = Some(summary);
                daily.retry = RETRY_MIN;
            }
            Err(error) => {
                let is_lasting = error.cause() != Cause::NotReady || daily.retry == RETRY_MAX;
                if is_lasting && self.wait(Duration::ZERO) {
                    tracing::error!(%error, "the daily backup failed, and will be tried again");
                    Record::note_failure(&self.home, &error);
                }
                daily.retry = (daily.retry * 2).min(RETRY_MAX);
            }
        }
        daily.not_before = Instant::now() + daily.retry;
    }

    fn check_restored(&self) -> Result<(), BackupError> {
        // E11, C4: a replica answers no lookup while it replays its log or has a wrong state.
        let (sender, answer) = channel();
        let _ = self.execution.send(ExecutionJob::session(self.key, move |executed, _| {
            let _ = sender.send(executed);
        }));
        answer.recv().map_err(|_| BackupError::not_ready("the replica is still restoring its state"))?;
        Ok(())
    }

    fn send_page(&self, request: &TableRequest) {
        let copy = request.clone();
        let page =
            self.check_restored().and_then(|()| self.with_ledger(|ledger| copy.read(ledger.executor())));
        request.respond(&self.home, page.ok().flatten());
    }

    fn back_up(
        &self,
        dir: &Path,
        options: Options,
        is_wanted: &dyn Fn() -> bool,
    ) -> Result<Summary, BackupError> {
        self.check_restored()?;
        let cycle = Cell::new((DUTY_CYCLE, Instant::now()));
        let pace = || {
            let (mut duty, resumed) = cycle.get();
            if let Some(pause) = duty.worked(resumed.elapsed()) {
                let pause =
                    if self.state.activity.is_at_work() { pause.min(PAUSE_MAX) } else { Duration::ZERO };
                if !self.wait(pause) || !is_wanted() {
                    return Err(io::Error::other("the backup was cancelled"));
                }
            }
            cycle.set((duty, Instant::now()));
            Ok(())
        };
        let capture = self.with_ledger(writer::capture)?;
        let discards_blocks = self.discards_blocks;
        let blobs = || self.posted_blobs(&pace);
        writer::write(
            Source { home: &self.home, capture, blobs: &blobs, pace: &pace, discards_blocks, options },
            dir,
        )
    }

    /// Each page is a job of its own, so that execution continues in between.
    fn posted_blobs(&self, pace: super::Pace<'_>) -> Result<Option<Vec<Listed>>, BackupError> {
        list_posted_blobs(|from, limit| {
            pace().map_err(BackupError::not_ready)?;
            self.with_ledger(move |ledger| ledger.executor().blobs(from, limit))
        })
    }

    fn with_ledger<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Ledger<LookupCallback>) -> Result<T, ExecutionError> + Send + 'static,
    ) -> Result<T, BackupError> {
        let (sender, result) = channel();
        let _ = self.execution.send(ExecutionJob::With(Box::new(move |ledger| match work(ledger) {
            // D20: every other error stops the replica.
            Err(ExecutionError::Installing) => Ok(()),
            done => done.map(|found| drop(sender.send(found))),
        })));
        result.recv().map_err(|_| BackupError::not_ready("the replica is stopping or copying a state"))
    }
}
