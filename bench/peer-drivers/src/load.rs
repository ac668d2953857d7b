//! Measures a system's writes, using the load loops and the recorder of `outvote bench`.

use crate::loops::{self, Schedule};
use crate::recorder::{Latency, Recorder};
use crate::target::{Payload, Target};
use serde::Serialize;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// Failures after which a measurement makes no sense.
const FAILURES_MAX: u64 = 1000;
/// How long the last operations may take.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(20);
/// Operations that the open loop has under way at most; beyond it the rate is hopeless.
const IN_FLIGHT_MAX: usize = 100_000;
/// A client whose operation failed waits so long before the next.
const FAILED_PAUSE: Duration = Duration::from_millis(10);

/// How much of what is sent.
#[derive(Clone, Debug)]
pub struct Load {
    /// Clients with one operation in flight each.
    pub clients: usize,
    /// What they write.
    pub payload: Payload,
    /// How long the load runs before.
    pub warm_up: Duration,
    /// How long is measured.
    pub measured: Duration,
    /// Operations a second for an open loop; closed without.
    pub rate: Option<f64>,
}

/// What was measured.
#[derive(Clone, Debug, Serialize)]
pub struct Measured {
    /// Operations that committed in that time, a second.
    pub ops_per_s: f64,
    /// From the intended start to the answer.
    pub latency_ms: Latency,
    /// Operations that committed.
    pub committed_ops: u64,
    /// Operations that failed, with the first reason.
    pub failed_ops: u64,
    /// The first failure.
    pub first_failure: Option<String>,
}

impl Measured {
    /// Itself, if anything was done.
    pub(crate) fn served(self) -> Result<Self, String> {
        match &self.first_failure {
            _ if self.ops_per_s > 0.0 => Ok(self),
            Some(why) => Err(format!("nothing was done: {why}")),
            None => Err("nothing was done in the measured time".to_owned()),
        }
    }
}

/// Runs a load of writes.
///
/// # Errors
/// When the cluster fails it.
pub async fn measure(target: Arc<Target>, load: &Load) -> Result<Measured, String> {
    let (begun, payload, written) = (Instant::now(), load.payload.clone(), target.clone());
    let put = move |client, number| {
        let (target, operation) = (written.clone(), payload.operation(client, number));
        async move { target.put(client, operation).await }
    };
    let mut measured = drive(load, put).await?;
    if let Target::Pool(pool) = &*target {
        let (from, blocks) = (begun + load.warm_up, [vec![(begun, 0)], pool.blocks()].concat());
        measured.ops_per_s =
            rate_of_blocks(&blocks, from, from + load.measured).unwrap_or(measured.ops_per_s);
    }
    measured.served()
}

/// Operations a second from the last block before a span to the first after it. Where blocks are
/// seconds apart, what ends within the span depends much on where it begins. That last block is as
/// full as any: in a closed loop all clients wait for it when the span ends.
#[must_use]
pub fn rate_of_blocks(blocks: &[(Instant, usize)], from: Instant, until: Instant) -> Option<f64> {
    let first = blocks.iter().rposition(|(seen, _)| *seen <= from)?;
    let last = blocks.iter().position(|(seen, _)| *seen >= until)?;
    let operations: usize = blocks.get(first + 1..=last)?.iter().map(|(_, count)| count).sum();
    Some(operations as f64 / (blocks[last].0 - blocks[first].0).as_secs_f64())
}

/// Runs a load of whatever `operation` does for a client and a number.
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
            (schedules.map_err(|error| error.to_string())?, IN_FLIGHT_MAX.div_ceil(load.clients))
        }
    };
    let mut tasks = JoinSet::new();
    for (client, schedule) in schedules.into_iter().enumerate() {
        let (operation, recorder) = (operation.clone(), recorder.clone());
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
        recorder.refused("the last operations did not end");
    }
    let (committed_ops, (failed_ops, first_failure)) = (recorder.count(), recorder.refusals());
    if failed_ops > FAILURES_MAX {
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

/// Records what comes of an operation.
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
