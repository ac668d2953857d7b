//! A public cluster without a named logic gets a private program that has one.

use crate::support::{Counter, count_of, count_up};
use outvote::application::{Answer, Application, Context, Logic, StateReader, StateWriter};
use outvote::client::{Client, Outbox};
use outvote::committee::ReplicaId;
use outvote::protocol::Sequence;
use outvote::{Cluster, KeyPair};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// The counter, before or after it has got today's defaults.
struct Program {
    is_ported: bool,
}

impl Application for Program {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        Counter::default().apply(context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        Counter::default().query(query, state)
    }

    fn logic(&self) -> Logic {
        if self.is_ported { outvote::logic!() } else { Logic::versioned() }
    }

    fn is_private(&self) -> bool {
        self.is_ported
    }
}

async fn connect(cluster: &Cluster, key: &Arc<KeyPair>) -> Client {
    Client::builder(cluster.committee().clone()).identity(Arc::clone(key) as _).connect().await.unwrap()
}

// E28, R16
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn three_replicas_keep_their_data_outboxes_and_receipts_and_hide_them_from_strangers() {
    let is_ported = Arc::new(AtomicBool::new(false));
    let installed = Arc::clone(&is_ported);
    let program = move || Program { is_ported: installed.load(Ordering::SeqCst) };
    let mut cluster = Cluster::start(4, program).await.unwrap();
    let [ada, ben] = [(); 2].map(|()| Arc::new(KeyPair::generate().unwrap()));
    let executed = connect(&cluster, &ada).await.execute("up").await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let outbox = || Outbox::new(folder.path().join("outbox"), Arc::clone(&ben) as _);
    let client = connect(&cluster, &ben).await;
    outbox().submit(&client, "up").await.unwrap();
    drop(outbox().store("up").unwrap());
    drop(client);

    for id in (0..4).map(ReplicaId) {
        cluster.stop_replica(id).await.unwrap();
    }
    is_ported.store(true, Ordering::SeqCst);
    for id in (0..3).map(ReplicaId) {
        cluster.start_replica(id).await.unwrap();
    }
    outbox().flush(&connect(&cluster, &ben).await).await.unwrap();
    let client = connect(&cluster, &ada).await;
    assert_eq!(count_of(&client.query_latest("").await.unwrap().answer), 3);
    assert_eq!(count_up(&client).await, 4);
    let receipt = client.receipt_for(&executed).await.unwrap();
    assert_eq!(receipt.verify(&cluster.committee().committee).unwrap().payload, b"up");

    let stranger = cluster.client().await.unwrap();
    let refusal = match stranger.follow(Sequence(1)).await {
        Ok(mut blocks) => blocks.next().await.unwrap().err(),
        Err(error) => Some(error),
    };
    assert!(refusal.is_some_and(|error| error.to_string().contains("private")));
    cluster.stop().await;
}
