//! Throttles background work, so that other tasks on its thread and other threads on its processor
//! can run.

use crate::process::Activity;
use outvote_util::bounds::DutyCycle;
use std::thread;
use std::time::{Duration, Instant};
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::task::yield_now;

/// The approximate working time between two pauses, so that no other thread waits long for the
/// processor.
const WORK: Duration = Duration::from_millis(1);
/// The ratio of pause to working time. The thread uses at most a quarter of a processor.
const PAUSE_FACTOR: u32 = 3;
/// How long a task works before it yields to the other tasks on its thread.
const TIME_SLICE: Duration = Duration::from_millis(5);

/// Pauses a background thread periodically while the replica is busy.
pub(super) struct Throttle {
    cycle: DutyCycle,
    since: Instant,
}

impl Throttle {
    pub(super) fn new() -> Self {
        Self { cycle: DutyCycle::new(WORK, PAUSE_FACTOR), since: Instant::now() }
    }

    /// Restarts the cycle after the thread has been idle, which counts as a pause.
    pub(super) fn begin(&mut self) {
        *self = Self::new();
    }

    /// Sleeps if a pause is due and the replica is executing blocks. An idle replica has processor
    /// time to spare. Low priority alone is not enough, because other threads that wake up would
    /// still wait for this thread's time slice to end.
    pub(super) fn rest(&mut self, activity: &Activity) {
        let worked = self.since.elapsed();
        if let Some(rest) = self.cycle.worked(worked)
            && activity.is_at_work()
        {
            thread::sleep(rest);
        }
        self.since = Instant::now();
    }
}

/// Processes `jobs` until all senders have been dropped, yielding every `TIME_SLICE`. B3: the tasks
/// that write to clients may share this thread. Without yielding, their queues would grow, and
/// clients that do read would be disconnected.
pub(super) async fn run_throttled<J>(mut jobs: UnboundedReceiver<J>, mut work: impl FnMut(J)) {
    while let Some(job) = jobs.recv().await {
        let started = Instant::now();
        work(job);
        while started.elapsed() < TIME_SLICE
            && let Ok(job) = jobs.try_recv()
        {
            work(job);
        }
        if !jobs.is_empty() {
            yield_now().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::run_throttled;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::thread;
    use std::time::Duration;
    use tokio::sync::mpsc::unbounded_channel;

    // B3: the task that writes to clients may share a thread with the task that produces their
    // results.
    #[tokio::test]
    async fn a_task_with_many_results_to_send_yields_to_others() {
        const JOBS: usize = 100;
        let (sender, jobs) = unbounded_channel();
        (0..JOBS).for_each(|job| sender.send(job).unwrap());
        drop(sender);
        let done = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&done);
        let telling = tokio::spawn(run_throttled(jobs, move |job| {
            thread::sleep(Duration::from_millis(1));
            assert_eq!(counted.fetch_add(1, Ordering::Relaxed), job, "in their order");
        }));
        tokio::task::yield_now().await;
        let first = done.load(Ordering::Relaxed);
        assert!((1..JOBS).contains(&first), "{first} jobs in one go");
        telling.await.unwrap();
        assert_eq!(done.load(Ordering::Relaxed), JOBS);
    }
}
