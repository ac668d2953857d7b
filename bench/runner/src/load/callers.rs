//! Many callers that share a few clients, and leave batching and signing to `Client::execute`.

use super::clients::{LoadGenerator, connect, open_sessions, reach_all};
use super::loops::{self, Schedule};
use super::payloads::Payloads;
use super::recorder::Recorder;
use crate::error::BenchError;
use crate::options::Options;
use outvote_client::{Client, ClientConfig, CommitteeFile, ExecuteError, Execution};
use outvote_kv::KvAnswer;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// The shared clients, one for each connection set.
pub(crate) struct Callers {
    clients: Vec<Client>,
    payloads: Payloads,
    /// The number of signed requests that have committed.
    requests: Arc<AtomicU64>,
}

impl Callers {
    /// Connects the clients to every replica, and opens one session for each.
    pub(crate) async fn connect(
        committee: &CommitteeFile,
        options: &Options,
        payloads: &Payloads,
    ) -> Result<Self, BenchError> {
        let mut clients = Vec::new();
        for seed in 1..=options.connections.min(options.clients) as u64 {
            let client = connect(committee, ClientConfig { seed, ..ClientConfig::default() }).await?;
            reach_all(&client).await?;
            clients.extend(open_sessions(&client, 1).await?.into_iter().map(|(client, _)| client));
        }
        Ok(Self { clients, payloads: payloads.clone(), requests: Arc::default() })
    }

    /// Starts one caller for each schedule, and spreads the callers evenly over the clients.
    pub(crate) fn start(
        &self,
        schedules: Vec<Schedule>,
        in_flight: usize,
        recorder: &Arc<Recorder>,
        crowd: &mut LoadGenerator,
    ) {
        for (caller, (schedule, client)) in schedules.into_iter().zip(self.clients.iter().cycle()).enumerate()
        {
            let client = client.clone();
            let payloads = self.payloads.clone();
            let recorder = Arc::clone(recorder);
            let requests = Arc::clone(&self.requests);
            let mut made = 0;
            crowd.add(async move {
                let begin = |intended| {
                    made += 1;
                    let execution = client.execute(payloads.command(caller as u64, made));
                    record(execution, caller, intended, &recorder, &requests)
                };
                loops::run(schedule, in_flight, begin).await
            });
        }
    }

    /// Returns the number of signed requests that have committed so far.
    pub(crate) fn requests(&self) -> u64 {
        self.requests.load(Ordering::Relaxed)
    }
}

/// Waits for a command's result, checks it, and records it.
async fn record(
    mut execution: Execution,
    caller: usize,
    intended: Instant,
    recorder: &Recorder,
    requests: &AtomicU64,
) -> Result<(), BenchError> {
    let executed = loop {
        match execution.await {
            Ok(executed) => break executed,
            Err(ExecuteError::TimedOut(pending)) => {
                recorder.deadline_passed();
                execution = pending.resume();
            }
            Err(ExecuteError::Rejected(rejected)) => {
                recorder.refused(&format!("{}: {}", rejected.code, rejected.reason));
                return Ok(());
            }
            Err(error) => return Err(BenchError::Cluster(format!("did not execute a command: {error}"))),
        }
    };
    match KvAnswer::parse(&executed.answer) {
        Ok(KvAnswer::Stored) => recorder.committed(caller, intended, Instant::now(), 1),
        wrong => return Err(BenchError::Cluster(format!("gave a wrong answer: {wrong:?}"))),
    }
    if executed.index == 0 {
        requests.fetch_add(1, Ordering::Relaxed);
    }
    Ok(())
}
