//! Tests the background state commit under random thread schedules (fault F-P12).

#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

#[path = "../../../crates/server/node/src/execution/committer.rs"]
mod committer;

use committer::{Commit, CommitError, Committer};
use outvote_schedules::{explore, sync};
use std::panic::resume_unwind;
use sync::Arc;
use sync::atomic::{AtomicUsize, Ordering};

/// The outcome of a commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Good,
    Failed,
    Panicked,
}

/// A database that counts its active writers and its commits.
#[derive(Clone, Default)]
struct Disk {
    writers: Arc<AtomicUsize>,
    committed: Arc<AtomicUsize>,
}

impl Disk {
    fn is_at_rest(&self) -> bool {
        self.writers.load(Ordering::SeqCst) == 0
    }
}

/// The disk's one writer.
struct Writer(Disk);

struct Job(End);

impl Commit<Writer> for Job {
    type Error = &'static str;

    fn commit(&self, Writer(disk): &mut Writer) -> Result<(), Self::Error> {
        assert_eq!(disk.writers.fetch_add(1, Ordering::SeqCst), 0, "one writes at a time");
        disk.committed.fetch_add(1, Ordering::SeqCst);
        disk.writers.fetch_sub(1, Ordering::SeqCst);
        match self.0 {
            End::Good => Ok(()),
            End::Failed => Err("no space"),
            // Panic without printing a message in every schedule.
            End::Panicked => resume_unwind(Box::new("the injected panic")),
        }
    }
}

fn end_of(outcome: Result<(), CommitError<&'static str>>) -> End {
    match outcome {
        Ok(()) => End::Good,
        Err(CommitError::Failed(_)) => End::Failed,
        Err(CommitError::ThreadDied) => End::Panicked,
    }
}

// Faults: F-P12
#[test]
fn each_commit_has_one_outcome_and_returns_the_writer_unless_it_panics() {
    explore(|| {
        let disk = Disk::default();
        let mut committer = Committer::start(Writer(disk.clone())).unwrap();
        let mut count = 0;
        for end in [End::Good, End::Failed, End::Good, End::Panicked] {
            committer.begin(Job(end)).unwrap();
            count += 1;
            assert!(committer.writer_mut().is_none(), "it is lent");
            // Poll twice, as the executor does between blocks, and then wait.
            let found = committer.poll_flush().or_else(|| committer.poll_flush());
            assert_eq!(found.is_none(), committer.is_committing());
            let found = found.or_else(|| committer.wait_for_flush()).unwrap();
            assert_eq!(end_of(found), end);
            assert_eq!(disk.committed.load(Ordering::SeqCst), count);
            assert!(
                committer.wait_for_flush().is_none() && committer.poll_flush().is_none(),
                "it is told once"
            );
            assert_eq!(committer.writer().is_some(), end != End::Panicked);
        }
        assert!(
            committer.begin(Job(End::Good)).is_err() && committer.is_lost(),
            "the writer is lost for good"
        );
        assert!(committer.wait_for_flush().is_none() && !committer.is_committing());
    });
}

// Faults: F-P12
#[test]
fn dropping_the_committer_at_any_moment_waits_for_the_commit_in_progress() {
    explore(|| {
        for end in [End::Good, End::Failed, End::Panicked] {
            let disk = Disk::default();
            let mut committer = Committer::start(Writer(disk.clone())).unwrap();
            committer.begin(Job(end)).unwrap();
            if end == End::Failed {
                // The commit may already have finished and been reported.
                let _ = committer.poll_flush();
            }
            drop(committer);
            assert!(disk.is_at_rest(), "nobody writes any more");
            assert_eq!(disk.committed.load(Ordering::SeqCst), 1, "and what was begun is done");
            assert_eq!(Arc::strong_count(&disk.committed), 1, "the writer is gone, too");
        }
    });
}
