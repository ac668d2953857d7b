//! The honest load during an attack: either a fixed request rate that does not wait for responses,
//! or as many requests as the cluster can serve.

use crate::error::BenchError;
use crate::load::loops::{Schedule, open};
use crate::load::recorder::Recorder;
use crate::load::{LoadGenerator, Payloads, Worker, workers};
use crate::options::Options;
use outvote_client::CommitteeFile;
use outvote_types::limits::NONCE_WINDOW;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// The number of honest clients.
const USERS: usize = 64;
/// The requests in flight per client at saturation.
const IN_FLIGHT: usize = 4;
/// The number of clients for the overload. It is large because each has a limited window of
/// requests.
const MANY_USERS: usize = 1024;
/// Longer than any scenario.
const HOUR: Duration = Duration::from_secs(3600);

/// A running honest load, which stops when this value is dropped.
pub(crate) struct HonestLoad {
    crowd: LoadGenerator,
    is_over: Arc<AtomicBool>,
}

impl Drop for HonestLoad {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::Relaxed);
    }
}

impl HonestLoad {
    /// Starts an open loop with `rate` operations per second.
    pub(crate) async fn at_rate(
        committee: &CommitteeFile,
        rate: f64,
        recorder: &Arc<Recorder>,
    ) -> Result<Self, BenchError> {
        Self::open(signed_up(committee, USERS).await?, rate, recorder)
    }

    /// Connects the clients for [`Self::overload`], and signs the requests that fill their windows.
    /// That takes seconds on the cores that the replicas share, so it must precede the measurement.
    /// The clients then sign one request for each result, as those of the baseline do.
    pub(crate) async fn prepare_overload(committee: &CommitteeFile) -> Result<Vec<Worker>, BenchError> {
        let mut workers = signed_up(committee, MANY_USERS).await?;
        workers.iter_mut().for_each(|worker| worker.sign_ahead(NONCE_WINDOW as usize));
        Ok(workers)
    }

    /// Starts an open loop at ten times the maximum throughput.
    pub(crate) fn overload(
        workers: Vec<Worker>,
        saturation: f64,
        recorder: &Arc<Recorder>,
    ) -> Result<Self, BenchError> {
        Self::open(workers, saturation * 10.0, recorder)
    }

    fn open(workers: Vec<Worker>, rate: f64, recorder: &Arc<Recorder>) -> Result<Self, BenchError> {
        let is_over = Arc::<AtomicBool>::default();
        let stop = Arc::clone(&is_over);
        let schedules = open(workers.len(), rate, move |_| stop.load(Ordering::Relaxed))?;
        Ok(Self::begin(workers, schedules, NONCE_WINDOW as usize, recorder, is_over))
    }

    /// Starts a closed loop that saturates the cluster.
    pub(crate) async fn saturating(
        committee: &CommitteeFile,
        recorder: &Arc<Recorder>,
    ) -> Result<Self, BenchError> {
        Self::closed(committee, USERS, IN_FLIGHT, recorder).await
    }

    /// Saturates the cluster with as many clients as [`Self::overload`] uses. That is the fair
    /// baseline, because verification costs more with more keys.
    pub(crate) async fn many_saturating(
        committee: &CommitteeFile,
        recorder: &Arc<Recorder>,
    ) -> Result<Self, BenchError> {
        Self::closed(committee, MANY_USERS, 1, recorder).await
    }

    async fn closed(
        committee: &CommitteeFile,
        users: usize,
        in_flight: usize,
        recorder: &Arc<Recorder>,
    ) -> Result<Self, BenchError> {
        let workers = signed_up(committee, users).await?;
        let until = Instant::now() + HOUR;
        let schedules = (0..users).map(|_| Schedule::Closed(until)).collect();
        Ok(Self::begin(workers, schedules, in_flight, recorder, Arc::default()))
    }

    fn begin(
        workers: Vec<Worker>,
        schedules: Vec<Schedule>,
        in_flight: usize,
        recorder: &Arc<Recorder>,
        is_over: Arc<AtomicBool>,
    ) -> Self {
        let mut crowd = LoadGenerator::default();
        for (worker, schedule) in workers.into_iter().zip(schedules) {
            crowd.add(worker.run(schedule, in_flight, Arc::clone(recorder)));
        }
        Self { crowd, is_over }
    }

    /// Runs the load for a while, and fails early if a client fails.
    pub(crate) async fn run_for(&mut self, pause: Duration) -> Result<(), BenchError> {
        self.crowd.run_for(pause).await
    }
}

async fn signed_up(committee: &CommitteeFile, clients: usize) -> Result<Vec<Worker>, BenchError> {
    let options = Options { clients, connections: Options::connections_for(clients), ..Options::default() };
    let mut workers = workers(committee, &options, &Payloads::new(&options)?, true).await?;
    // An overload must be signed ahead, so the loads that it is compared with sign in the same way.
    workers.iter_mut().for_each(|worker| worker.sign_ahead(0));
    Ok(workers)
}
