//! An open-loop load of clients of the key-value application.
//!
//! Each operation has an intended start time on a fixed schedule. Latency is measured from that
//! time, so delays caused by earlier operations are counted (avoiding coordinated omission). A
//! client keeps asking for an operation's outcome until it is known or the load is abandoned.

use crate::error::RoundError;
use crate::history::{Call, HistoryOperation, ReadMethod, Response};
use crate::readers::Reader;
use crate::recorder::{CertifiedRead, HistoryRecorder};
use outvote_bench::load::{connect, loops, open_sessions, outcome};
use outvote_client::{Client, ClientConfig, ClientError, CommitteeFile, Outcome, Submission};
use outvote_kv::{KvAnswer, KvOperation, KvQuery};
use outvote_testkit::proxy::Random;
use outvote_types::{Blob, Operation};
use std::convert::Infallible;
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// The maximum number of operations in flight per client. A low limit keeps the linearizability
/// search short.
const IN_FLIGHT: usize = 4;
/// The number of keys shared by all clients.
pub(crate) const KEYS: u64 = 64;
/// The first of the keys that hold the clients' private counters.
const FIRST_OWN_KEY: u64 = 1 << 32;
/// One in this many operations increments the client's private counter and reads it back.
const COUNTS_EVERY: u64 = 8;
/// The clients that only read, and their methods.
const READERS: [ReadMethod; 4] =
    [ReadMethod::QueryLatest, ReadMethod::ReadLatest, ReadMethod::Watch, ReadMethod::Watch];
/// How long a client waits for a response before retrying.
const DEADLINE_MS: u64 = 4_000;
/// How long to wait for outstanding operations at the end.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(90);

/// The parameters of a load.
#[derive(Clone, Copy, Debug)]
pub struct LoadPlan {
    /// The total number of operations per second.
    pub rate: f64,
    /// The number of clients, each with its own signing key.
    pub clients: usize,
    /// The seed for choosing operations.
    pub seed: u64,
}

/// Connects a client with the settings that all rounds use.
pub(crate) async fn connected(committee: &CommitteeFile, seed: u64) -> Result<Client, RoundError> {
    Ok(connect(committee, ClientConfig { seed, deadline_ms: DEADLINE_MS, ..ClientConfig::default() }).await?)
}

/// The running client tasks.
#[derive(Debug, Default)]
pub(crate) struct Clients {
    is_over: Arc<AtomicBool>,
    tasks: JoinSet<()>,
}

impl Clients {
    /// Creates open-loop schedules for `count` clients with a total rate of `rate`.
    pub(crate) fn schedules(&self, count: usize, rate: f64) -> Result<Vec<loops::Schedule>, RoundError> {
        let is_over = Arc::clone(&self.is_over);
        Ok(loops::open(count, rate, move |_| is_over.load(Ordering::Relaxed))?)
    }

    /// Starts a client task. Its requests must report errors through the recorder.
    pub(crate) fn add<Request>(
        &mut self,
        schedule: loops::Schedule,
        in_flight: usize,
        begin: impl FnMut(Instant) -> Request + Send + 'static,
    ) where
        Request: Future<Output = Result<(), Infallible>> + Send + 'static,
    {
        self.tasks.spawn(async move {
            let Ok(()) = loops::run(schedule, in_flight, begin).await;
        });
    }

    /// Stops starting operations, and waits for outstanding ones. Any that outlast the timeout keep
    /// an unknown outcome.
    pub(crate) async fn end(&mut self) {
        self.is_over.store(true, Ordering::Relaxed);
        let all = async { while self.tasks.join_next().await.is_some() {} };
        let _ = tokio::time::timeout(DRAIN_TIMEOUT, all).await;
    }
}

/// A running load.
#[derive(Debug)]
pub struct Load {
    /// What was recorded so far.
    pub record: Arc<HistoryRecorder>,
    clients: Clients,
    /// Dropping this stops the readers.
    readers: JoinSet<()>,
}

impl Load {
    /// Connects the clients, and starts the load.
    ///
    /// # Errors
    /// Fails if the cluster cannot be reached.
    pub async fn begin(committee: &CommitteeFile, plan: LoadPlan) -> Result<Self, RoundError> {
        let client = connected(committee, plan.seed).await?;
        let sessions = open_sessions(&client, plan.clients).await?;
        let record = Arc::new(HistoryRecorder::begin());
        let mut clients = Clients::default();
        let schedules = clients.schedules(plan.clients, plan.rate)?;
        for (number, ((client, _), schedule)) in (0u32..).zip(sessions.into_iter().zip(schedules)) {
            let seed = plan.seed.wrapping_mul(1_000_003).wrapping_add(u64::from(number));
            let mut worker = Worker {
                client,
                number,
                record: Arc::clone(&record),
                random: Random::new(seed),
                counts: Arc::default(),
                turns: 0,
                unique: 0,
            };
            clients.add(schedule, IN_FLIGHT, move |intended| worker.begin(intended));
        }
        let client = connected(committee, plan.seed.wrapping_add(1)).await?;
        let mut readers = JoinSet::new();
        for (number, method) in (0u32..).skip(plan.clients).zip(READERS) {
            let reader = Reader { client: client.clone(), number, method, record: Arc::clone(&record) };
            readers.spawn(reader.run(plan.seed));
        }
        Ok(Self { record, clients, readers })
    }

    /// Stops starting operations, and waits for outstanding ones.
    pub async fn end(mut self) -> Arc<HistoryRecorder> {
        self.clients.end().await;
        self.readers.shutdown().await;
        self.record
    }
}

/// The last counter value that a client submitted, and the last one known to be stored.
#[derive(Debug, Default)]
struct Counts {
    asked: AtomicU64,
    stored: AtomicU64,
}

struct Worker {
    client: Client,
    number: u32,
    record: Arc<HistoryRecorder>,
    random: Random,
    counts: Arc<Counts>,
    turns: u64,
    unique: u64,
}

impl Worker {
    /// Submits the next operation, and returns a future that records its outcome.
    fn begin(&mut self, intended: Instant) -> impl Future<Output = Result<(), Infallible>> + Send + use<> {
        let is_count = self.turns.is_multiple_of(COUNTS_EVERY);
        self.turns += 1;
        let (key, call) = if is_count { self.count() } else { self.next() };
        let entry = HistoryOperation { client: self.number, key, call, invoked: 0, returned: None };
        let number = self.record.invoked(entry);
        let submission = operation(key, call).map(|operation| self.client.start(vec![operation]));
        let flight = PendingOperation {
            client: self.client.clone(),
            record: Arc::clone(&self.record),
            owner: self.number,
            number,
            intended,
            call,
        };
        let counts = Arc::clone(&self.counts);
        async move {
            let Some(submission) = submission else {
                flight.get(key).await;
                return Ok(());
            };
            if flight.await_outcome(submission).await
                && is_count
                && let Call::Put(count) = call
            {
                counts.stored.fetch_max(count, Ordering::SeqCst);
                flight.read_count(&counts).await;
            }
            Ok(())
        }
    }

    fn count(&self) -> (u64, Call) {
        let count = self.counts.asked.fetch_add(1, Ordering::SeqCst) + 1;
        (FIRST_OWN_KEY + u64::from(self.number), Call::Put(count))
    }

    fn next(&mut self) -> (u64, Call) {
        let key = self.random.below(KEYS);
        self.unique += 1;
        // Values are unique, so each read identifies the write that it saw.
        let value = (u64::from(self.number) + 1) << 40 | self.unique;
        let call = match self.random.below(20) {
            0..9 => Call::Get,
            9..16 => Call::Put(value),
            16..18 => Call::Cas { expected: None, value: Some(value) },
            18 => Call::Cas { expected: Some(value - 1), value: Some(value) },
            _ => Call::Delete,
        };
        (key, call)
    }
}

/// An operation in flight.
struct PendingOperation {
    client: Client,
    record: Arc<HistoryRecorder>,
    owner: u32,
    number: usize,
    intended: Instant,
    call: Call,
}

impl PendingOperation {
    /// Waits for the outcome, retrying after each deadline. Returns whether the operation was
    /// executed.
    async fn await_outcome(&self, submission: Submission) -> bool {
        match outcome(&self.client, submission, || ()).await {
            Ok(Outcome::Committed(committed)) => {
                let answer = committed.answer().map(KvAnswer::parse);
                match answer.and_then(Result::ok).and_then(|answer| back(self.call, answer)) {
                    Some(back) => {
                        self.record.returned(self.number, self.intended, back);
                        return true;
                    }
                    None => self.record.problem(format!("a strange answer: {:?}", committed.results)),
                }
            }
            Ok(Outcome::Rejected(rejected)) => {
                self.record.problem(format!("operation {} was refused: {}", self.number, rejected.code));
            }
            Ok(Outcome::Pending) => {}
            Err(error) => self.record.problem(format!("a client failed: {error}")),
        }
        false
    }

    /// Reads a key linearizably, retrying after each deadline.
    async fn get(&self, key: u64) {
        let answered = loop {
            match self.client.query_latest(KvQuery::Get { key: bytes(key) }.encode()).await {
                Ok(answered) => break answered,
                Err(ClientError::Deadline) => {}
                Err(error) => return self.record.problem(format!("a client failed: {error}")),
            }
        };
        match KvAnswer::parse(&answered.answer).ok().and_then(|answer| back(self.call, answer)) {
            Some(back) => self.record.returned(self.number, self.intended, back),
            None => self.record.problem(format!("a strange answer: {:?}", answered.answer)),
        }
    }

    /// Reads the client's counter with a query that bypasses consensus. It needs `f + 1` matching
    /// responses, none older than what this client has seen.
    async fn read_count(&self, counts: &Counts) {
        let least = counts.stored.load(Ordering::SeqCst);
        let key = FIRST_OWN_KEY + u64::from(self.owner);
        let query = KvQuery::Get { key: bytes(key) }.encode();
        // Ignore a query that timed out.
        let Ok(answered) = self.client.query_stale(query).await else { return };
        let most = counts.asked.load(Ordering::SeqCst);
        match KvAnswer::parse(&answered.answer) {
            Ok(KvAnswer::Value(value)) => {
                let found = value.as_deref().and_then(number).unwrap_or_default();
                self.record.read(CertifiedRead { client: self.owner, least, most, found });
            }
            other => self.record.problem(format!("a question was answered with {other:?}")),
        }
    }
}

pub(crate) fn bytes(number: u64) -> Vec<u8> {
    number.to_string().into_bytes()
}

pub(crate) fn number(bytes: &[u8]) -> Option<u64> {
    std::str::from_utf8(bytes).ok()?.parse().ok()
}

/// Returns the command for a call, or `None` for a read.
fn operation(key: u64, call: Call) -> Option<Operation> {
    let key = bytes(key);
    let command = match call {
        Call::Put(value) => KvOperation::Put { key, value: bytes(value) },
        Call::Cas { expected, value } => {
            KvOperation::Cas { key, expected: expected.map(bytes), value: value.map(bytes) }
        }
        Call::Delete => KvOperation::Delete { key },
        Call::Get | Call::Read(_) => return None,
    };
    Some(Operation { author: None, query: false, payload: Blob::new(command.encode()).unwrap_or_default() })
}

/// Converts an application answer to a `Response`, or returns `None` if it does not match the call.
fn back(call: Call, answer: KvAnswer) -> Option<Response> {
    let parsed = |value: Option<Vec<u8>>| match value {
        None => Some(None),
        Some(value) => number(&value).map(Some),
    };
    match (call, answer) {
        (Call::Put(_) | Call::Cas { .. }, KvAnswer::Stored) => Some(Response::Stored),
        (Call::Cas { .. }, KvAnswer::Mismatch { found }) => Some(Response::Mismatch(parsed(found)?)),
        (Call::Delete, KvAnswer::Deleted { existed }) => Some(Response::Deleted(existed)),
        (Call::Get, KvAnswer::Value(value)) => Some(Response::Value(parsed(value)?)),
        _ => None,
    }
}
