//! Runs seeds on several threads, but reports their results in seed order.

use std::collections::BTreeMap;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};

/// How many seeds per thread may be started beyond the oldest unreported one. This bounds the
/// buffered results.
const AHEAD_MAX_PER_JOB: u64 = 64;

/// The next number to hand out, the number of reported results, and the end of the range.
struct WorkQueue {
    next: u64,
    told: u64,
    end: u64,
}

struct WorkerPool<F> {
    queue: Mutex<WorkQueue>,
    moved: Condvar,
    ahead_max: u64,
    work: F,
}

impl<T, F: Fn(u64) -> T + Sync> WorkerPool<F> {
    fn queue(&self) -> MutexGuard<'_, WorkQueue> {
        // Ignoring poisoning is safe, because a panic cannot leave these counters inconsistent.
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn take(&self) -> Option<u64> {
        let mut queue = self.queue();
        while queue.next < queue.end && queue.next >= queue.told + self.ahead_max {
            queue = self.moved.wait(queue).unwrap_or_else(PoisonError::into_inner);
        }
        let number = queue.next;
        if number >= queue.end {
            return None;
        }
        queue.next += 1;
        Some(number)
    }

    fn run(&self, done: &Sender<(u64, T)>) {
        while let Some(number) = self.take() {
            if done.send((number, (self.work)(number))).is_err() {
                return;
            }
        }
    }

    fn notify(&self, goes_on: bool) {
        let mut queue = self.queue();
        queue.told += 1;
        if !goes_on {
            // Finish and report the numbers that were handed out, but start no more.
            queue.end = queue.next;
        }
        drop(queue);
        self.moved.notify_all();
    }
}

/// Calls `work` for `0..count` on `jobs` threads, and reports the results in order. If `report`
/// returns false, no new work is started.
pub(crate) fn in_order<T: Send>(
    count: u64,
    jobs: usize,
    work: impl Fn(u64) -> T + Sync,
    mut report: impl FnMut(u64, T) -> bool,
) {
    let jobs = jobs.max(1);
    let pool = WorkerPool {
        queue: Mutex::new(WorkQueue { next: 0, told: 0, end: count }),
        moved: Condvar::new(),
        ahead_max: AHEAD_MAX_PER_JOB * jobs as u64,
        work,
    };
    std::thread::scope(|scope| {
        let (sender, receiver) = channel();
        for _ in 0..jobs {
            let sender = sender.clone();
            let pool = &pool;
            scope.spawn(move || pool.run(&sender));
        }
        drop(sender);
        // Bounded by how far the threads may run ahead.
        let mut early = BTreeMap::new();
        let mut next = 0;
        for (number, result) in receiver {
            early.insert(number, result);
            while let Some(result) = early.remove(&next) {
                let goes_on = report(next, result);
                pool.notify(goes_on);
                next += 1;
            }
        }
    });
}
