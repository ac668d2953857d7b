//! A thread pool that verifies signatures off the core thread, in batches that span messages, slots
//! and clients.

use super::{NodeError, Supervisor};
use crate::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use outvote_crypto::{Check, Scheme};
use outvote_types::ReplicaId;
use outvote_types::injected_bugs::{self, Bug};
use outvote_util::bounds::FairQueue;
use std::collections::VecDeque;

/// A batch stops taking jobs once it has this many signatures. Larger batches gain little
/// throughput and add latency.
const BATCH_CHECKS_MAX: usize = 256;
/// The maximum number of signatures verified from one member's job before the next member gets a
/// turn. A single frame from a liar can contain tens of thousands (B3).
const TURN_CHECKS_MAX: usize = 512;
/// A batch of clients' jobs stops taking more once it has this many signatures.
const CLIENTS_CHECKS_MAX: usize = 128;

/// A callback that receives a job's verification results, in the order of its checks.
pub(crate) type OnVerdicts = Box<dyn FnOnce(Vec<bool>) + Send>;

struct Job {
    /// The member that sent the signatures, or `None` for a client.
    from: Option<ReplicaId>,
    /// The job's position in the arrival order of all members' jobs.
    number: u64,
    checks: Vec<Check>,
    /// The results so far, for a prefix of `checks`.
    verdicts: Vec<bool>,
    /// The maximum number of checks to verify in one turn.
    turn: usize,
    on_verdicts: OnVerdicts,
}

impl Job {
    /// Returns the checks to verify in this job's next turn.
    fn next(&self) -> &[Check] {
        let rest = &self.checks[self.verdicts.len()..];
        &rest[..rest.len().min(self.turn)]
    }

    /// Returns the cost of this job's next turn. A job without checks, such as one for known
    /// requests, counts as 1 because its callback still has to run.
    fn cost(&self) -> usize {
        self.next().len().max(1)
    }
}

/// The queued jobs. B3: members' jobs and clients' jobs alternate in separate batches, so that
/// neither can starve the other. A mixed batch would delay a proposal's results until as many
/// client signatures had been verified too.
#[derive(Default)]
struct Waiting {
    /// Members' jobs, served round-robin so that one member cannot crowd out the others.
    members: FairQueue<ReplicaId, Job>,
    /// The total number of members' jobs received.
    count: u64,
    clients: VecDeque<Job>,
    /// True if the next batch is for clients, provided that any client job is waiting.
    is_clients_turn: bool,
    is_over: bool,
}

#[derive(Default)]
struct Queue {
    waiting: Mutex<Waiting>,
    ready: Condvar,
}

impl Queue {
    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        // Jobs are added and removed in single steps, so the queues are valid even if the mutex is
        // poisoned.
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for a job and returns it with other jobs that are already queued. Batches therefore
    /// form under load, and add no delay when idle. Returns an empty list after shutdown.
    fn take(&self) -> Vec<Job> {
        let mut waiting = self.waiting();
        while waiting.members.is_empty() && waiting.clients.is_empty() {
            if waiting.is_over {
                return Vec::new();
            }
            waiting = self.ready.wait(waiting).unwrap_or_else(PoisonError::into_inner);
            if injected_bugs::is_on(Bug::WokenForGood) {
                break;
            }
        }
        let Waiting { members, clients, is_clients_turn, .. } = &mut *waiting;
        let is_clients_turn_now = members.is_empty() || (*is_clients_turn && !clients.is_empty());
        *is_clients_turn = !is_clients_turn_now;
        // Keep clients' batches smaller, because a member's job that arrives now waits for this
        // limit plus the remainder of one job.
        let max = if is_clients_turn_now { CLIENTS_CHECKS_MAX } else { BATCH_CHECKS_MAX };
        let mut next =
            || if is_clients_turn_now { clients.pop_front() } else { members.pop().map(|(_, job)| job) };
        let mut jobs = Vec::new();
        let mut total = 0;
        while total < max
            && let Some(job) = next()
        {
            total += job.cost();
            jobs.push(job);
        }
        jobs
    }

    /// Requeues a partly verified job. No other thread is woken, because the calling thread takes
    /// the next job itself. The job goes ahead of the same member's later jobs, which another
    /// thread may have requeued, because a member's frames are processed in order.
    fn put_back(&self, job: Job) {
        let mut waiting = self.waiting();
        if waiting.is_over {
            return;
        }
        match job.from {
            Some(from) => {
                let number = job.number;
                waiting.members.put_back(from, job, |other| other.number < number);
            }
            None => waiting.clients.push_front(job),
        }
    }
}

/// Stops the worker threads when the last handle is dropped.
struct Owner(Arc<Queue>);

impl Owner {
    fn end(&self) {
        let mut waiting = self.0.waiting();
        waiting.is_over = true;
        let never_done = (std::mem::take(&mut waiting.members), std::mem::take(&mut waiting.clients));
        drop(waiting);
        if injected_bugs::is_on(Bug::EndHeardByOne) {
            self.0.ready.notify_one();
        } else {
            self.0.ready.notify_all();
        }
        drop(never_done);
    }

    fn add(&self, put: impl FnOnce(&mut Waiting)) {
        if injected_bugs::is_on(Bug::WokenTooEarly) {
            self.0.ready.notify_one();
        }
        let mut waiting = self.0.waiting();
        if !waiting.is_over {
            put(&mut waiting);
        }
        drop(waiting);
        if !injected_bugs::is_on(Bug::WokenTooEarly) {
            self.0.ready.notify_one();
        }
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        self.end();
    }
}

/// A handle to the worker threads. They stop when `end` is called or the last handle is dropped.
#[derive(Clone)]
pub(crate) struct Workers {
    queue: Arc<Owner>,
}

impl Workers {
    /// Starts `count` threads that verify with `scheme`.
    ///
    /// # Errors
    /// Fails if the operating system cannot create a thread.
    pub(crate) fn start(
        scheme: &Arc<dyn Scheme>,
        count: usize,
        supervisor: &Supervisor,
    ) -> Result<Self, NodeError> {
        let owner = Owner(Arc::default());
        for index in 0..count {
            let scheme = Arc::clone(scheme);
            let queue = Arc::clone(&owner.0);
            supervisor.thread(&format!("verify-{index}"), move || {
                work(&*scheme, &queue);
                Ok(())
            })?;
        }
        Ok(Self { queue: Arc::new(owner) })
    }

    /// Queues a client's job. The queue is unbounded, so callers limit the requests per client and
    /// the total bytes.
    pub(crate) fn verify(&self, checks: Vec<Check>, on_verdicts: OnVerdicts) {
        let job = Job { from: None, number: 0, checks, verdicts: Vec::new(), turn: usize::MAX, on_verdicts };
        self.queue.add(|waiting| waiting.clients.push_back(job));
    }

    /// Queues a job for signatures that member `from` sent. The queue is unbounded, so callers
    /// limit the jobs per peer.
    pub(crate) fn verify_of_members(&self, from: ReplicaId, checks: Vec<Check>, on_verdicts: OnVerdicts) {
        let turn = if injected_bugs::is_on(Bug::LongJobsUndivided) { usize::MAX } else { TURN_CHECKS_MAX };
        self.queue.add(|waiting| {
            waiting.count += 1;
            let from_member = Some(from);
            let number = waiting.count;
            let job = Job { from: from_member, number, checks, verdicts: Vec::new(), turn, on_verdicts };
            waiting.members.push(from, job);
        });
    }

    /// Stops the threads without waiting for them. Queued jobs are dropped without a result,
    /// because their callbacks would otherwise keep the state database open.
    pub(crate) fn end(&self) {
        self.queue.end();
    }
}

/// Verifies the next checks of all `jobs` in one batch. A single job, such as a proposal, is
/// verified without copying its checks.
fn verify_jobs(scheme: &dyn Scheme, jobs: &[Job]) -> Vec<bool> {
    match jobs {
        [only] => scheme.verify(only.next()),
        several => scheme.verify(&several.iter().map(Job::next).collect::<Vec<_>>().concat()),
    }
}

fn work(scheme: &dyn Scheme, queue: &Queue) {
    loop {
        let jobs = queue.take();
        if jobs.is_empty() {
            return;
        }
        let mut verdicts = verify_jobs(scheme, &jobs).into_iter();
        for mut job in jobs {
            let count = job.next().len();
            job.verdicts.extend(verdicts.by_ref().take(count));
            if job.verdicts.len() < job.checks.len() {
                queue.put_back(job);
            } else {
                (job.on_verdicts)(job.verdicts);
            }
        }
    }
}
