//! The three outcomes: committed, rejected, pending.

use crate::support::{Counter, count_up, error_of, final_count, settled};
use outvote::application::Logic;
use outvote::client::ClientError;
use outvote::client::untyped::Outcome;
use outvote::committee::ReplicaId;
use outvote::keys::SessionKey;
use outvote::protocol::Sequence;
use outvote::{Answer, Application, Client, Cluster, Context, KeyPair, StateReader, StateWriter};
use outvote_client::ClientConfig;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

/// A client whose deadlines pass soon.
async fn impatient(cluster: &Cluster) -> Client {
    let signer: SessionKey = Arc::new(KeyPair::generate().expect("random"));
    let tunables = ClientConfig { deadline_ms: 1_500, ..ClientConfig::default() };
    let builder = Client::builder(cluster.committee().clone()).identity(signer).tunables(tunables);
    builder.connect().await.expect("connected")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rejection_has_its_code_and_changes_nothing() {
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    let finished = client.submit_bytes(b"no thanks".to_vec()).await.expect("submitted");
    let Outcome::Rejected(rejected) = settled(&client, finished).await.outcome else {
        panic!("not rejected")
    };
    assert_eq!(rejected.code, "said-no");
    assert_eq!(count_up(&client).await, 2);
    cluster.stop().await;
}

// Faults: F-P06
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn without_a_quorum_a_request_is_pending_and_is_executed_once_when_the_quorum_is_back() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = impatient(&cluster).await;
    assert_eq!(count_up(&client).await, 1);
    for id in [2, 3] {
        cluster.stop_replica(ReplicaId(id)).await.expect("stopped");
    }
    let finished = client.submit_bytes(b"up".to_vec()).await.expect("submitted");
    assert!(matches!(finished.outcome, Outcome::Pending), "{:?}", finished.outcome);
    for id in [2, 3] {
        cluster.start_replica(ReplicaId(id)).await.expect("started");
    }
    assert_eq!(final_count(&client, finished).await, 2);
    assert_eq!(count_up(&client).await, 3);
    cluster.stop().await;
}

// R7: a restarted program sees its earlier writes, even if some replicas lag.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_response_is_never_older_than_the_block_that_an_earlier_client_saw() {
    const SEEN: Sequence = Sequence(20);
    let cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    let later = Client::builder(cluster.committee().clone()).seen(SEEN);
    let later = later.connect().await.expect("connected");
    let asking = async {
        loop {
            if let Ok(answered) = later.query_stale("").await {
                return answered.sequence;
            }
        }
    };
    let counting = async {
        loop {
            count_up(&client).await;
        }
    };
    tokio::select! {
        at = asking => assert!(at >= SEEN, "answered at block {at}"),
        () = counting => {}
    }
    cluster.stop().await;
}

/// Returns a result that differs at each replica.
struct NonDeterministic(u8);

impl Application for NonDeterministic {
    fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
        Answer::done(vec![self.0])
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        Answer::done(vec![self.0])
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

// R3: the request was executed but never gets an outcome, so the client reports the reason instead.
// Faults: F-P08
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_nondeterministic_application_is_reported_as_the_cause() {
    let made = AtomicU8::new(0);
    let cluster = Cluster::start(4, move || NonDeterministic(made.fetch_add(1, Ordering::SeqCst))).await;
    let cluster = cluster.expect("started");
    let client = impatient(&cluster).await;
    let error = error_of(&client, client.submit_bytes(b"up".to_vec()).await).await;
    assert!(matches!(error, ClientError::Contradicted { .. }), "{error}");
    cluster.stop().await;
}
