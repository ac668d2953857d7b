//! Measures a system's writes, using the load loops and the recorder of `outvote bench`.

use crate::loops::{self, Schedule};
use crate::recorder::{Latency, Recorder};
use crate::target::{Payload, Target};
use serde::Serialize;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// With more failures than this, the measurement is rejected.
const FAILURES_MAX: u64 = 1000;
/// How long to wait for the operations that are still in flight at the end.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(20);
/// The maximum number of operations in flight in the open loop. A rate that needs more is
/// unsustainable.
const IN_FLIGHT_MAX: usize = 100_000;
/// The operations in flight per client in an overload, as in `outvote attack`.
const OVERLOAD_IN_FLIGHT: usize = 64;
/// How long a client waits after a failed operation.
const FAILED_PAUSE: Duration = Duration::from_millis(10);

/// The parameters of a load.
#[derive(Clone, Debug)]
pub struct Load {
    /// The number of clients, each with one operation in flight.
    pub clients: usize,
    /// What they write.
    pub payload: Payload,
    /// The duration of the warm-up.
    pub warm_up: Duration,
    /// The duration of the measurement.
    pub measured: Duration,
    /// Operations per second for an open loop, or `None` for a closed loop.
    pub rate: Option<f64>,
    /// Whether the load is a deliberate overload, in which any number of operations may fail.
    pub is_overload: bool,
}

/// The results of a load.
#[derive(Clone, Debug, Serialize)]
pub struct Measured {
    /// Committed operations per second.
    pub ops_per_s: f64,
    /// The latency from the intended start to the response.
    pub latency_ms: Latency,
    /// The number of committed operations.
    pub committed_ops: u64,
    /// The number of failed operations.
    pub failed_ops: u64,
    /// The first failure.
    pub first_failure: Option<String>,
}

impl Measured {
    /// Returns `self`, or an error if no operation completed.
    pub(crate) fn served(self) -> Result<Self, String> {
        match &self.first_failure {
            _ if self.ops_per_s > 0.0 => Ok(self),
            Some(why) => Err(format!("no operation completed: {why}")),
            None => Err("no operation completed in the measured time".to_owned()),
        }
    }
}

/// Runs a load of writes.
///
/// # Errors
/// Fails if too many operations fail, or none completes.
pub async fn measure(target: Arc<Target>, load: &Load) -> Result<Measured, String> {
    let begun = Instant::now();
    let payload = load.payload.clone();
    let written = target.clone();
    let put = move |client, number| {
        let target = written.clone();
        let operation = payload.operation(client, number);
        async move { target.put(client, operation).await }
    };
    let mut measured = drive(load, put).await?;
    if let (Target::Pool(pool), None) = (&*target, load.rate) {
        let from = begun + load.warm_up;
        let blocks = [vec![(begun, 0)], pool.blocks()].concat();
        measured.ops_per_s =
            rate_of_blocks(&blocks, from, from + load.measured).unwrap_or(measured.ops_per_s);
    }
    measured.served()
}

/// Computes operations per second between the last block before the interval and the first block
/// after it. When blocks are seconds apart, counting only those inside the interval depends heavily
/// on where it starts. The final block is as full as the others, because in a closed loop all
/// clients are waiting for it when the interval ends.
#[must_use]
pub fn rate_of_blocks(blocks: &[(Instant, usize)], from: Instant, until: Instant) -> Option<f64> {
    let first = blocks.iter().rposition(|(seen, _)| *seen <= from)?;
    let last = blocks.iter().position(|(seen, _)| *seen >= until)?;
    let operations: usize = blocks.get(first + 1..=last)?.iter().map(|(_, count)| count).sum();
    Some(operations as f64 / (blocks[last].0 - blocks[first].0).as_secs_f64())
}

/// Runs a load that calls `operation` with a client index and a sequence number.
pub(crate) async fn drive<Done>(
    load: &Load,
    operation: impl Fn(usize, u64) -> Done + Clone + Send + 'static,
) -> Result<Measured, String>
where
    Done: Future<Output = Result<(), String>> + Send,
{
    let from = Instant::now() + load.warm_up;
    let until = from + load.measured;
    let recorder = Arc::new(Recorder::new(from, until));
    let (schedules, in_flight) = match load.rate {
        None => ((0..load.clients).map(|_| Schedule::Closed(until)).collect(), 1),
        Some(rate) => {
            let schedules = loops::open(load.clients, rate, move |intended| intended >= until);
            let in_flight =
                if load.is_overload { OVERLOAD_IN_FLIGHT } else { IN_FLIGHT_MAX.div_ceil(load.clients) };
            (schedules.map_err(|error| error.to_string())?, in_flight)
        }
    };
    let mut tasks = JoinSet::new();
    for (client, schedule) in schedules.into_iter().enumerate() {
        let operation = operation.clone();
        let recorder = recorder.clone();
        tasks.spawn(async move {
            let mut numbers = 0..;
            let begin = move |intended| {
                let done = operation(client, numbers.next().unwrap_or_default());
                record(done, client, intended, recorder.clone())
            };
            loops::run(schedule, in_flight, begin).await
        });
    }
    tokio::time::sleep_until(until.into()).await;
    let all = async { while tasks.join_next().await.is_some() {} };
    if tokio::time::timeout(DRAIN_TIMEOUT, all).await.is_err() {
        recorder.refused("the last operations timed out");
    }
    let committed_ops = recorder.count();
    let (failed_ops, first_failure) = recorder.refusals();
    if failed_ops > FAILURES_MAX && !load.is_overload {
        let why = first_failure.unwrap_or_default();
        return Err(format!("{failed_ops} operations failed, first: {why}"));
    }
    Ok(Measured {
        ops_per_s: committed_ops as f64 / load.measured.as_secs_f64(),
        latency_ms: recorder.latency(),
        committed_ops,
        failed_ops,
        first_failure,
    })
}

/// Records the result of an operation.
async fn record(
    done: impl Future<Output = Result<(), String>>,
    client: usize,
    intended: Instant,
    recorder: Arc<Recorder>,
) -> Result<(), Infallible> {
    match done.await {
        Ok(()) => recorder.committed(client, intended, Instant::now(), 1),
        Err(why) => {
            recorder.refused(&why);
            tokio::time::sleep(FAILED_PAUSE).await;
        }
    }
    Ok(())
}
