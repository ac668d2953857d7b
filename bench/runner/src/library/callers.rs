//! The ways in which the library benchmark sends commands, and the loops that time them.

use super::Plan;
use super::applications::{Post, TypedChat, decode_index};
use super::clusters::Clusters;
use crate::error::BenchError;
use crate::load::{connect, open_sessions, outcome, reach_all};
use crate::measurements::median;
use outvote::Answer;
use outvote::client::untyped::{Outcome, SubmitError};
use outvote::client::{ClientConfig, ClientError};
use outvote::prelude::*;
use outvote::protocol::{Blob, Operation};
use std::fmt::Display;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// The number of commands per request when batching by hand.
pub(super) const HAND_BATCH: usize = 50;

/// The timeout for `execute`. It is long, because the other variants retry indefinitely.
const EXECUTE_TIMEOUT: Duration = Duration::from_secs(300);

/// A client, and the method with which it sends commands.
#[derive(Clone)]
pub(super) enum Caller {
    Submit(Client),
    Execute(Client),
    ByHand(Client),
    Typed(TypedClient<TypedChat>),
}

/// The commands that a variant has executed, and the time that it took.
#[derive(Clone, Copy, Default)]
pub(super) struct Work {
    pub(super) commands: usize,
    pub(super) time: Duration,
}

impl Work {
    pub(super) fn per_second(self) -> f64 {
        self.commands as f64 / self.time.as_secs_f64()
    }
}

/// One caller per variant. Each has its own client, which it keeps for all rounds.
pub(super) struct Callers {
    pub(super) submit: Caller,
    pub(super) execute: Caller,
    pub(super) by_hand: Caller,
    pub(super) bytes: Caller,
    pub(super) typed: Caller,
    /// The client for the latency of a single caller, with both methods.
    single: Client,
}

impl Callers {
    pub(super) async fn connect(clusters: &Clusters) -> Result<Self, BenchError> {
        Ok(Self {
            submit: Caller::Submit(new_client(&clusters.sending).await?),
            execute: Caller::Execute(new_client(&clusters.sending).await?),
            by_hand: Caller::ByHand(new_client(&clusters.sending).await?),
            bytes: Caller::Execute(new_client(&clusters.bytes).await?),
            typed: Caller::Typed(new_client(&clusters.typed).await?.typed()),
            single: new_client(&clusters.sending).await?,
        })
    }

    /// Returns a single caller's median latency in milliseconds with `submit` and with `execute`.
    /// The two methods alternate, so that both see the same conditions.
    pub(super) async fn latencies(&self, plan: Plan) -> Result<(f64, f64), BenchError> {
        let callers = [Caller::Submit(self.single.clone()), Caller::Execute(self.single.clone())];
        let mut samples = [Vec::new(), Vec::new()];
        let until = Instant::now() + plan.phase;
        let mut number = 0;
        while number == 0 || Instant::now() < until {
            // This order keeps work that happens in every other block from favouring one method.
            for method in [0, 1, 1, 0] {
                let start = Instant::now();
                callers[method].send(number).await?;
                samples[method].push(start.elapsed().as_secs_f64() * 1e3);
                number += 1;
            }
        }
        Ok((median(&samples[0]), median(&samples[1])))
    }
}

impl Caller {
    /// Keeps `plan.tasks` commands in flight for `duration`, and adds the work to `total`. The
    /// time runs until the last result, so no variant gains from work that it leaves unfinished.
    pub(super) async fn take_turn(
        &self,
        plan: Plan,
        duration: Duration,
        total: &mut Work,
    ) -> Result<(), BenchError> {
        let per_call = if matches!(self, Self::ByHand(_)) { HAND_BATCH } else { 1 };
        let start = Instant::now();
        let mut tasks = JoinSet::new();
        for first in (0..plan.tasks).step_by(per_call) {
            let caller = self.clone();
            tasks.spawn(async move {
                let mut calls = 0;
                while calls == 0 || start.elapsed() < duration {
                    caller.send(first + calls * plan.tasks).await?;
                    calls += 1;
                }
                Ok::<_, BenchError>(calls * per_call)
            });
        }
        while let Some(finished) = tasks.join_next().await {
            total.commands += finished.map_err(failed)??;
        }
        total.time += start.elapsed();
        Ok(())
    }

    /// Sends post `number`, or a batch that starts with it, and decodes the results.
    async fn send(&self, number: usize) -> Result<(), BenchError> {
        match self {
            Self::Submit(client) => {
                let mut finished = loop {
                    match client.submit_bytes(Post::numbered(number).to_bytes()).await {
                        // After a timeout, the client refuses submissions that it has not sent yet.
                        Err(ClientError::Submit(SubmitError::WindowFull)) => {}
                        finished => break finished?,
                    }
                };
                while finished.outcome == Outcome::Pending {
                    finished = client.retry(finished.ticket).await?;
                }
                check_outcome(finished.outcome)
            }
            Self::Execute(client) => {
                let execution = client.execute(Post::numbered(number).to_bytes()).timeout(EXECUTE_TIMEOUT);
                check_answer(&execution.await.map_err(failed)?.answer)
            }
            Self::ByHand(client) => {
                let payloads = (number..number + HAND_BATCH)
                    .filter_map(|number| Blob::new(Post::numbered(number).to_bytes()));
                let operations = payloads.map(|payload| Operation { author: None, query: false, payload });
                check_outcome(outcome(client, client.start(operations.collect()), || ()).await?)
            }
            Self::Typed(client) => client
                .execute(Post::numbered(number))
                .timeout(EXECUTE_TIMEOUT)
                .await
                .map(drop)
                .map_err(failed),
        }
    }
}

pub(super) async fn new_client(cluster: &Cluster) -> Result<Client, BenchError> {
    let client = connect(cluster.committee(), ClientConfig::default()).await?;
    reach_all(&client).await?;
    let session = open_sessions(&client, 1).await?.pop();
    session.map(|(client, _)| client).ok_or_else(|| BenchError::Cluster("did not open a session".into()))
}

fn check_outcome(outcome: Outcome) -> Result<(), BenchError> {
    let Outcome::Committed(committed) = outcome else { return Err(failed(format!("{outcome:?}"))) };
    committed.results.iter().try_for_each(|result| check_answer(&result.answer))
}

fn check_answer(answer: &Answer) -> Result<(), BenchError> {
    match answer {
        Answer::Done(bytes) if decode_index(bytes).is_some() => Ok(()),
        _ => Err(failed(format!("{answer:?}"))),
    }
}

pub(super) fn failed(cause: impl Display) -> BenchError {
    BenchError::Cluster(format!("did not execute a command: {cause}"))
}
