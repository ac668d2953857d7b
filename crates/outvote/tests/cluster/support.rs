//! Applications and helpers that the tests share.

use outvote::application::Logic;
use outvote::client::ClientError;
use outvote::client::untyped::{Outcome, SubmitResult};
use outvote::committee::ReplicaId;
use outvote::{Answer, Application, Client, Cluster, Context, StateReader, StateWriter};
use outvote_testkit::{raise_open_file_limit, until_async};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Counts operations and returns the count. It rejects an operation that starts with `no`, and
/// returns a long result for `big`.
pub(crate) struct Counter {
    /// While it is set, this replica counts wrongly.
    pub(crate) is_wrong: Option<Arc<AtomicBool>>,
}

impl Default for Counter {
    /// Most tests start their replicas with this function, so it also makes room for their files.
    fn default() -> Self {
        raise_open_file_limit();
        Self { is_wrong: None }
    }
}

/// The length of the result of `big`.
pub(crate) const BIG_BYTES: usize = 1_000_000;

fn number(bytes: Option<impl AsRef<[u8]>>) -> u64 {
    bytes.map_or(0, |bytes| u64::from_le_bytes(bytes.as_ref().try_into().unwrap()))
}

impl Application for Counter {
    fn apply(&self, _: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        if operation.starts_with(b"no") {
            return Answer::refused("said-no", "the operation asked for it");
        }
        let is_wrong = self.is_wrong.as_ref().is_some_and(|flag| flag.load(Ordering::SeqCst));
        let count = number(state.get(b"count")) + if is_wrong { 1000 } else { 1 };
        state.put(b"count", &count.to_le_bytes());
        let mut answer = count.to_le_bytes().to_vec();
        if operation.starts_with(b"big") {
            answer.resize(BIG_BYTES, 7);
        }
        Answer::done(answer)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        let mut answer = number(state.get(b"count")).to_le_bytes().to_vec();
        if query == b"big" {
            answer.resize(BIG_BYTES, 7);
        }
        Answer::done(answer)
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

/// The time limit for waiting on a condition.
pub(crate) const PATIENCE: Duration = Duration::from_secs(30);

/// Returns a request's final outcome. On a slow machine the client's deadline may pass first, so
/// this asks again while the request is pending.
pub(crate) async fn settled(client: &Client, mut finished: SubmitResult) -> SubmitResult {
    let begun = Instant::now();
    while matches!(finished.outcome, Outcome::Pending) && begun.elapsed() < PATIENCE {
        finished = client.retry(finished.ticket).await.expect("known");
    }
    finished
}

/// Returns the error for a request that gets no outcome. The request stays pending until enough
/// replicas have responded.
pub(crate) async fn error_of(client: &Client, mut asked: Result<SubmitResult, ClientError>) -> ClientError {
    for _ in 0..20 {
        let Ok(SubmitResult { ticket, outcome: Outcome::Pending }) = asked else { break };
        asked = client.retry(ticket).await;
    }
    asked.expect_err("nobody can say what came of it")
}

/// Returns the count after a request.
pub(crate) async fn final_count(client: &Client, finished: SubmitResult) -> u64 {
    committed(settled(client, finished).await.outcome)
}

/// Executes an operation, and returns the new count.
pub(crate) async fn submit(client: &Client, operation: &[u8]) -> u64 {
    let finished = client.submit_bytes(operation.to_vec()).await.expect("submitted");
    final_count(client, finished).await
}

fn committed(outcome: Outcome) -> u64 {
    let Outcome::Committed(done) = outcome else { panic!("not committed: {outcome:?}") };
    count_of(done.answer().expect("an answer"))
}

pub(crate) fn count_of(answer: &Answer) -> u64 {
    match answer {
        Answer::Done(bytes) => u64::from_le_bytes(bytes[..8].try_into().unwrap()),
        Answer::Refused { code, message } => panic!("refused: {code}: {message}"),
    }
}

pub(crate) async fn count_up(client: &Client) -> u64 {
    submit(client, b"up").await
}

/// Counts up once for each of these counts, and asserts that the cluster returns it.
pub(crate) async fn assert_counts(client: &Client, counts: RangeInclusive<u64>) {
    for expected in counts {
        assert_eq!(count_up(client).await, expected);
    }
}

pub(crate) fn leader(cluster: &Cluster) -> ReplicaId {
    ReplicaId((view(cluster) % 4) as u16)
}

/// Returns the highest view that a running replica reports.
pub(crate) fn view(cluster: &Cluster) -> u64 {
    let views = (0..4)
        .filter_map(|id| cluster.report(ReplicaId(id)).map(|report| report.replicas[usize::from(id)].view));
    views.max().unwrap()
}

/// Returns a replica's entry in its own report.
pub(crate) fn own(cluster: &Cluster, id: ReplicaId) -> outvote::replica::status::ReplicaStatus {
    cluster.report(id).expect("running").replicas[id.index()].clone()
}

/// Waits until the condition holds.
pub(crate) async fn until(what: &str, mut holds: impl FnMut() -> bool) {
    until_async(what, PATIENCE, async || holds().then_some(())).await;
}

/// Waits until replica `id` has executed every block that replica `with` has.
pub(crate) async fn until_caught_up(cluster: &Cluster, id: ReplicaId, with: ReplicaId) {
    // A report is refreshed every 100 ms, so it may predate the test's latest operations.
    let before = own(cluster, with).executed;
    // Count rounds instead of time, because the report is not refreshed while the machine is
    // paused.
    for _ in 0..15 {
        if own(cluster, with).executed != before {
            break;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let goal = own(cluster, with).executed;
    until(&format!("replica {id} executed block {goal}"), || own(cluster, id).executed >= goal).await;
}
