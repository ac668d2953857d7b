//! Clients of the key-value application, each with its own key, session and counter.

use super::loops::{self, Schedule};
use super::payloads::Payloads;
use super::recorder::Recorder;
use crate::error::BenchError;
use crate::options::Options;
use outvote_client::{Client, ClientConfig, ClientError, CommitteeFile, Outcome, SessionKey, Submission};
use outvote_crypto::{KeyPair, Keyring, sign_request};
use outvote_kv::KvAnswer;
use outvote_types::{BoundedVec, Domain, Nonce, Operation, Request, RequestBody};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// How long the cluster may take until it can be reached, on a busy machine.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(60);
/// How long the last requests may take.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(60);

/// Connects, as soon as enough replicas can be reached.
///
/// # Errors
/// Fails if too few replicas are reachable before the timeout.
pub async fn connect(committee: &CommitteeFile, tunables: ClientConfig) -> Result<Client, BenchError> {
    Ok(Client::builder(committee.clone())
        .tunables(tunables)
        .connect_timeout(CONNECT_TIMEOUT)
        .connect()
        .await?)
}

/// Waits until every replica can be reached.
pub(crate) async fn reach_all(client: &Client) -> Result<(), BenchError> {
    let until = Instant::now() + CONNECT_TIMEOUT;
    while client.connections().await?.iter().any(|link| !link.up) {
        if Instant::now() > until {
            return Err(BenchError::Cluster("cannot be reached whole: a replica does not answer".into()));
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    Ok(())
}

/// Opens `count` sessions with new keys, which share one client's connections.
///
/// # Errors
/// Fails if keys cannot be generated or the cluster does not respond.
pub async fn open_sessions(client: &Client, count: usize) -> Result<Vec<(Client, Arc<KeyPair>)>, BenchError> {
    let keys = (0..count).map(|_| KeyPair::generate().map(Arc::new)).collect::<Result<Vec<_>, _>>();
    let keys = keys.map_err(|error| BenchError::Randomness(error.to_string()))?;
    let signers = keys.iter().map(|key| Arc::clone(key) as SessionKey).collect();
    let sessions = client.open_many(signers, Some(Nonce(1))).await?;
    Ok(sessions.into_iter().zip(keys).collect())
}

/// Waits for a request's final outcome. After each timeout it calls `passed` and asks again, so the
/// result is never `Pending`.
///
/// # Errors
/// See [`Submission::finished`].
pub async fn outcome(
    client: &Client,
    submission: Submission,
    passed: impl Fn(),
) -> Result<Outcome, ClientError> {
    let mut finished = submission.finished().await?;
    while finished.outcome == Outcome::Pending {
        passed();
        finished = client.retry(finished.ticket).await?;
    }
    Ok(finished.outcome)
}

/// One client.
pub(crate) struct Worker {
    client: Client,
    key: Arc<KeyPair>,
    domain: Domain,
    number: usize,
    nonce: Nonce,
    made: u64,
    operations: usize,
    payloads: Payloads,
    /// The requests that the worker has signed itself, or `None` if it leaves that to its client.
    signed_ahead: Option<VecDeque<Request>>,
}

/// Creates the workers. If `whole` is set, it first waits until every replica is reachable.
pub(crate) async fn workers(
    committee: &CommitteeFile,
    options: &Options,
    payloads: &Payloads,
    whole: bool,
) -> Result<Vec<Worker>, BenchError> {
    let domain = *Keyring::new(committee.committee.clone()).client_domain();
    let connections = options.connections.min(options.clients);
    let mut workers = Vec::with_capacity(options.clients);
    for shard in 0..connections {
        let client =
            connect(committee, ClientConfig { seed: shard as u64 + 1, ..ClientConfig::default() }).await?;
        if whole {
            reach_all(&client).await?;
        }
        let count = (options.clients + connections - 1 - shard) / connections;
        for (client, key) in open_sessions(&client, count).await? {
            workers.push(Worker {
                client,
                key,
                domain,
                number: workers.len(),
                nonce: Nonce(1),
                made: 0,
                operations: options.signatures.operations(),
                payloads: payloads.clone(),
                signed_ahead: None,
            });
        }
    }
    Ok(workers)
}

impl Worker {
    fn next_operations(&mut self) -> Vec<Operation> {
        let first = self.made;
        self.made += self.operations as u64;
        let number = self.number as u64;
        (first..self.made).map(|created| self.payloads.operation(number, created)).collect()
    }

    fn sign_next(&mut self) -> Request {
        let session = self.key.public_key();
        let operations = BoundedVec::truncated(self.next_operations());
        let request = sign_request(
            &*self.key,
            &self.domain,
            RequestBody { session, nonce: self.nonce, salt: None, operations },
        );
        self.nonce = self.nonce.next();
        request
    }

    /// Signs the next `count` requests now. The worker then also signs all later ones itself,
    /// because it has chosen the nonces. Call this before its first request.
    pub(crate) fn sign_ahead(&mut self, count: usize) {
        let requests: Vec<Request> = (0..count).map(|_| self.sign_next()).collect();
        self.signed_ahead.get_or_insert_default().extend(requests);
    }

    fn start(&mut self) -> Submission {
        let Some(signed_ahead) = &mut self.signed_ahead else {
            // This is what `Client::submit` does, so the load pays for all that a user's request
            // does.
            let operations = self.next_operations();
            return self.client.start(operations);
        };
        let request = signed_ahead.pop_front().unwrap_or_else(|| self.sign_next());
        self.client.start_signed(request)
    }

    /// Starts the next request, and returns a future that awaits and records its outcome.
    fn request(
        &mut self,
        intended: Instant,
        recorder: Arc<Recorder>,
    ) -> impl Future<Output = Result<(), BenchError>> + Send + use<> {
        let client = self.client.clone();
        let number = self.number;
        let submission = self.start();
        async move {
            match outcome(&client, submission, || recorder.deadline_passed()).await? {
                Outcome::Committed(committed) => {
                    let mut answers = committed.results.iter().map(|result| KvAnswer::parse(&result.answer));
                    if let Some(wrong) = answers.find(|one| !matches!(one, Ok(KvAnswer::Stored))) {
                        return Err(BenchError::Cluster(format!("gave a wrong answer: {wrong:?}")));
                    }
                    recorder.committed(number, intended, Instant::now(), committed.results.len());
                }
                Outcome::Rejected(rejected) => {
                    recorder.refused(&format!("{}: {}", rejected.code, rejected.reason));
                }
                Outcome::Pending => {}
            }
            Ok(())
        }
    }

    /// Submits one request and waits for its end.
    pub(crate) async fn submit_one(&mut self) -> Result<(), BenchError> {
        let recorder = Arc::new(Recorder::with_samples());
        self.request(Instant::now(), Arc::clone(&recorder)).await?;
        let refused = |reason| BenchError::Cluster(format!("refused an operation: {reason}"));
        recorder.refusals().1.map_or(Ok(()), |reason| Err(refused(reason)))
    }

    /// Submits requests according to the schedule, with a limit on the number in flight.
    pub(crate) async fn run(
        mut self,
        schedule: Schedule,
        in_flight: usize,
        recorder: Arc<Recorder>,
    ) -> Result<(), BenchError> {
        loops::run(schedule, in_flight, |intended| self.request(intended, Arc::clone(&recorder))).await
    }
}

/// A set of running clients, which stop when it is dropped.
#[derive(Debug, Default)]
pub(crate) struct LoadGenerator(JoinSet<Result<(), BenchError>>);

impl LoadGenerator {
    /// Spawns a client.
    pub(crate) fn add(&mut self, client: impl Future<Output = Result<(), BenchError>> + Send + 'static) {
        self.0.spawn(client);
    }

    /// Waits for the next one that ends.
    async fn next(&mut self) -> Option<Result<(), BenchError>> {
        let lost = |error| Err(BenchError::Cluster(format!("lost a client of this program: {error}")));
        self.0.join_next().await.map(|ended| ended.unwrap_or_else(lost))
    }

    /// Runs the clients for a while, and fails early if one of them does.
    pub(crate) async fn run_for(&mut self, pause: Duration) -> Result<(), BenchError> {
        let failed = async {
            while let Some(ended) = self.next().await {
                ended?;
            }
            std::future::pending().await
        };
        tokio::time::timeout(pause, failed).await.unwrap_or(Ok(()))
    }

    /// Waits until all have ended by themselves.
    pub(crate) async fn finish(&mut self) -> Result<(), BenchError> {
        let all = async {
            while let Some(ended) = self.next().await {
                ended?;
            }
            Ok(())
        };
        let late = || Err(BenchError::Cluster("does not finish the last requests within a minute".into()));
        tokio::time::timeout(DRAIN_TIMEOUT, all).await.unwrap_or_else(|_| late())
    }
}
