//! Tests the job queue of the signature verification threads under random thread schedules (fault
//! F-P12).

#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

mod common;

#[path = "../../../crates/server/node/src/process/workers.rs"]
mod workers;

use common::supervisor::Supervisor;
use common::{FakeScheme, NodeError, check, threads};
use outvote_crypto::{Check, Scheme};
use outvote_schedules::{explore, sync};
use outvote_types::{PublicKey, ReplicaId, Signature};
use std::sync::atomic::{AtomicUsize, Ordering};
use sync::mpsc::channel;
use sync::{Arc, Condvar, Mutex, MutexGuard};
use threads::join;
use workers::Workers;

const ONE: ReplicaId = ReplicaId(1);
const OTHER: ReplicaId = ReplicaId(3);

/// The jobs, as the validity of each signature. They alternate between a client and a member.
const JOBS: [&[bool]; 4] = [&[true, false], &[false], &[], &[true, true, false]];

// Faults: F-P12
#[test]
fn every_job_is_verified_once_and_no_thread_exits_before_shutdown() {
    explore(|| {
        let supervisor = Supervisor::default();
        let workers = Workers::start(&FakeScheme::shared(), 2, &supervisor).unwrap();
        let (told, verdicts) = channel();
        let submitters = [0, 1].map(|kind| {
            let workers = workers.clone();
            let told = told.clone();
            sync::thread::spawn(move || {
                for (index, goods) in JOBS.iter().enumerate().filter(|(index, _)| index % 2 == kind) {
                    let told = told.clone();
                    let on_verdicts = Box::new(move |found| told.send((index, found)).unwrap());
                    let checks = goods.iter().map(|good| check(*good)).collect();
                    match kind {
                        0 => workers.verify(checks, on_verdicts),
                        _ => workers.verify_of_members(ONE, checks, on_verdicts),
                    }
                }
            })
        });
        drop(told);
        // Blocking here while all workers wait for a job means that a wake-up was lost.
        let mut found: Vec<(usize, Vec<bool>)> = JOBS.iter().map(|_| verdicts.recv().unwrap()).collect();
        submitters.into_iter().for_each(|thread| thread.join().unwrap());
        assert!(verdicts.recv().is_err(), "a job is judged once, and nothing of it is kept");
        found.sort_unstable();
        let wanted: Vec<(usize, Vec<bool>)> = JOBS.iter().map(|goods| goods.to_vec()).enumerate().collect();
        assert_eq!(found, wanted, "each has the verdicts on its own checks, in their order");
        assert_eq!(supervisor.ended(), 0, "nobody told them to end");
        drop(workers);
        assert_eq!(join(&supervisor), 2);
    });
}

// Faults: F-P12
#[test]
fn a_shutdown_at_any_moment_stops_every_thread_and_keeps_no_job() {
    explore(|| {
        let supervisor = Supervisor::default();
        let workers = Workers::start(&FakeScheme::shared(), 3, &supervisor).unwrap();
        let verified = Arc::new(AtomicUsize::new(0));
        let submitter = {
            let workers = workers.clone();
            let verified = Arc::clone(&verified);
            sync::thread::spawn(move || {
                for _ in 0..2 {
                    let verified = Arc::clone(&verified);
                    let on_verdicts = Box::new(move |_| {
                        verified.fetch_add(1, Ordering::Relaxed);
                    });
                    workers.verify(vec![check(true)], on_verdicts);
                }
            })
        };
        workers.end();
        assert_eq!(join(&supervisor), 3, "each of them ends, whatever it was at");
        submitter.join().unwrap();
        assert!(verified.load(Ordering::Relaxed) <= 2);
        assert_eq!(
            Arc::strong_count(&verified),
            1,
            "a job that was not judged is dropped, also one that came too late"
        );
    });
}

/// More checks than a member's job gets in two turns.
const LONG: usize = 1_100;

/// At least as many checks of one kind as a batch takes.
const BATCH: usize = 256;

/// Submits members' jobs of the given sizes while the only worker is busy, and returns them in
/// order of completion.
fn ended<const N: usize>(jobs: [(ReplicaId, usize); N]) -> [(ReplicaId, usize); N] {
    let supervisor = Supervisor::default();
    let workers = Workers::start(&FakeScheme::shared(), 1, &supervisor).unwrap();
    let (told, verdicts) = channel();
    let both = workers.clone();
    let on_verdicts = Box::new(move |_| {
        for (from, length) in jobs {
            let told = told.clone();
            let on_verdicts = Box::new(move |found: Vec<bool>| told.send((from, found.len())).unwrap());
            both.verify_of_members(from, vec![check(true); length], on_verdicts);
        }
    });
    workers.verify_of_members(ONE, vec![check(true)], on_verdicts);
    let ended = [(); N].map(|()| verdicts.recv().unwrap());
    drop(workers);
    assert_eq!(join(&supervisor), 1);
    ended
}

// B3: a frame with thousands of signatures is verified in parts, with other jobs in between.
// Faults: F-P12
#[test]
fn no_member_waits_for_the_whole_of_another_members_long_job() {
    explore(|| assert_eq!(ended([(ONE, LONG), (OTHER, 1)]), [(OTHER, 1), (ONE, LONG)]));
}

// B3: a liar can queue as many jobs as a full pipeline has proposals. One member's jobs complete in
// order.
// Faults: F-P12
#[test]
fn no_member_waits_for_all_jobs_of_another() {
    explore(|| {
        let ended = ended([(ONE, LONG), (ONE, BATCH), (ONE, BATCH), (OTHER, BATCH)]);
        assert_eq!(ended, [(OTHER, BATCH), (ONE, LONG), (ONE, BATCH), (ONE, BATCH)]);
    });
}

/// A scheme that blocks each part of a job until the job is released, and records the order in
/// which parts start. The key identifies the job.
struct Gate {
    scheme: Arc<dyn Scheme>,
    parts: Mutex<Parts>,
    changed: Condvar,
}

struct Parts {
    held: Vec<u8>,
    begun: Vec<u8>,
}

impl Gate {
    fn holding(held: Vec<u8>) -> Self {
        let parts = Mutex::new(Parts { held, begun: Vec::new() });
        Self { scheme: FakeScheme::shared(), parts, changed: Condvar::new() }
    }

    fn parts(&self) -> MutexGuard<'_, Parts> {
        self.parts.lock().unwrap()
    }

    /// Waits until `count` parts have started, and returns the job of the last of them.
    fn begun(&self, count: usize) -> u8 {
        let mut parts = self.parts();
        while parts.begun.len() < count {
            parts = self.changed.wait(parts).unwrap();
        }
        parts.begun[count - 1]
    }

    fn release(&self, job: u8) {
        self.parts().held.retain(|held| *held != job);
        self.changed.notify_all();
    }
}

impl Scheme for Gate {
    fn sign(&self, bytes: &[u8; 65]) -> Signature {
        self.scheme.sign(bytes)
    }
    fn public_key(&self) -> PublicKey {
        self.scheme.public_key()
    }
    fn verify(&self, checks: &[Check]) -> Vec<bool> {
        let job = checks[0].key.0[0];
        let mut parts = self.parts();
        parts.begun.push(job);
        self.changed.notify_all();
        while parts.held.contains(&job) {
            parts = self.changed.wait(parts).unwrap();
        }
        drop(parts);
        self.scheme.verify(checks)
    }
}

// B3: a member's frames are processed in order, so a later one would have to wait for the first
// anyway.
// Faults: F-P12
#[test]
fn a_long_job_finishes_before_a_later_job_of_the_same_member() {
    explore(|| {
        let supervisor = Supervisor::default();
        let gate = Arc::new(Gate::holding(vec![1, 2, 3]));
        let scheme: Arc<dyn Scheme> = Arc::<Gate>::clone(&gate);
        let workers = Workers::start(&scheme, 2, &supervisor).unwrap();
        let (told, verdicts) = channel();
        let submit = |from, job, length| {
            let told = told.clone();
            let on_verdicts = Box::new(move |found: Vec<bool>| told.send(found.len()).unwrap());
            let checks = vec![Check { key: PublicKey([job; 32]), ..check(true) }; length];
            workers.verify_of_members(from, checks, on_verdicts);
        };
        // Each worker is on the first part of one job.
        submit(ONE, 1, LONG);
        submit(ONE, 2, LONG);
        gate.begun(2);
        submit(OTHER, 3, BATCH);
        gate.release(1);
        assert_eq!(gate.begun(3), 3, "it is another member's turn");
        gate.release(2);
        assert_eq!(gate.begun(4), 1, "both wait for their second part");
        gate.release(3);
        let mut verified = [(); 3].map(|()| verdicts.recv().unwrap());
        verified.sort_unstable();
        assert_eq!(verified, [BATCH, LONG, LONG]);
        drop(workers);
        assert_eq!(join(&supervisor), 2);
    });
}

// B3: when a member's job arrives, at most one batch of client jobs finishes before it, however
// many are queued.
// Faults: F-P12
#[test]
fn a_member_waits_for_at_most_one_batch_of_client_jobs() {
    explore(|| {
        let supervisor = Supervisor::default();
        let workers = Workers::start(&FakeScheme::shared(), 1, &supervisor).unwrap();
        let verified = Arc::new(AtomicUsize::new(0));
        for _ in 0..4 {
            let verified = Arc::clone(&verified);
            let on_verdicts = Box::new(move |_| {
                verified.fetch_add(1, Ordering::Relaxed);
            });
            workers.verify(vec![check(true); BATCH], on_verdicts);
        }
        let (told, verdict) = channel();
        let at_last = Arc::clone(&verified);
        let on_verdicts = Box::new(move |_| told.send(at_last.load(Ordering::Relaxed)).unwrap());
        workers.verify_of_members(ONE, vec![check(true)], on_verdicts);
        let in_line = verified.load(Ordering::Relaxed);
        assert!(verdict.recv().unwrap() <= in_line + 1);
        drop(workers);
        assert_eq!(join(&supervisor), 1);
    });
}
