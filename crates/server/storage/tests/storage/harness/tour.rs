//! Runs many workloads on all cores. The result does not depend on thread timing.

use super::judged::Judged;
use super::{Count, Depth, Failure, Subject, crash_workload};
use std::collections::BTreeSet;
use std::num::NonZero;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;

/// What the threads share.
struct Tour<Say> {
    /// The next workload to begin with.
    next: usize,
    /// Those that are in progress.
    running: BTreeSet<usize>,
    count: Count,
    /// Of the workloads with which something is wrong, the first.
    failure: Option<(usize, Failure)>,
    say: Say,
}

impl<Say: FnMut(usize, &Count)> Tour<Say> {
    fn begin(&mut self, end: usize, every: usize) -> Option<usize> {
        let number = self.next;
        if self.failure.is_some() || number >= end {
            return None;
        }
        self.next += every;
        self.running.insert(number);
        Some(number)
    }

    fn end(&mut self, number: usize, tried: Result<(), Failure>, count: &Count) {
        self.running.remove(&number);
        match tried {
            Ok(()) => {
                self.count.add(count);
                (self.say)(self.running.first().copied().unwrap_or(self.next), &self.count);
            }
            Err(failure) => {
                if self.failure.as_ref().is_none_or(|(other, _)| number < *other) {
                    self.failure = Some((number, failure));
                }
            }
        }
    }
}

/// Tries all crash points of these workloads, from the one with the number `first` on. After each
/// workload it says before which number all are done, and what was tried so far.
pub fn crash_all<S: Subject<Step: Sync>>(
    workloads: &[Vec<S::Step>],
    first: usize,
    depth: &Depth,
    judged: &Judged,
    say: impl FnMut(usize, &Count) + Send,
) -> Result<Count, Failure> {
    let running = BTreeSet::new();
    let count = Count::default();
    let tour = Mutex::new(Tour { next: first, running, count, failure: None, say });
    let work = || {
        loop {
            let Some(number) = lock(&tour).begin(workloads.len(), depth.every) else { return };
            let mut count = Count::default();
            let tried = crash_workload::<S>(number, &workloads[number], depth, judged, &mut count);
            lock(&tour).end(number, tried, &count);
        }
    };
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, NonZero::get) {
            scope.spawn(work);
        }
    });
    let tour = tour.into_inner().unwrap_or_else(PoisonError::into_inner);
    tour.failure.map_or(Ok(tour.count), |(_, failure)| Err(failure))
}

fn lock<T>(tour: &Mutex<T>) -> MutexGuard<'_, T> {
    tour.lock().unwrap_or_else(PoisonError::into_inner)
}
