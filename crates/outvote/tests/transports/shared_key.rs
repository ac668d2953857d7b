//! Two directories whose outboxes have the same key.

use crate::peers::{Adds, PATIENCE, Peers, total_in};
use outvote::client::{Outbox, OutboxEvent};
use outvote::transport::{MemoryTransport, Transport};
use outvote::{KeyPair, Mode, PublicKey};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::DuplexStream;
use tokio::time::{sleep, timeout};

/// A network in which every stream after the first takes longer to open than an outbox waits for
/// the outcome under a used nonce.
struct SlowAfterFirst {
    network: MemoryTransport,
    streams: Arc<AtomicUsize>,
}

impl Transport for SlowAfterFirst {
    type Stream = DuplexStream;

    async fn open(&self, to: PublicKey) -> io::Result<DuplexStream> {
        if self.streams.fetch_add(1, Ordering::Relaxed) > 0 {
            sleep(Duration::from_millis(2_100)).await;
        }
        self.network.open(to).await
    }

    async fn accept(&self) -> io::Result<(DuplexStream, Option<PublicKey>)> {
        self.network.accept().await
    }
}

// R13
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_request_that_is_known_to_have_lost_its_nonce_is_sent_however_long_that_takes() {
    let folder = tempfile::tempdir().unwrap();
    let outbox = |name| Outbox::new(folder.path().join(name), Arc::new(KeyPair::from_seed([7; 32])));
    let mut peers = Peers::new(1, Mode::Federated);
    peers.start(0, Adds(1)).await;
    let client = peers.client(peers.network.clone()).await;
    let first = outbox("first");
    first.connect(&client).await.unwrap();
    drop(first.store("numbered").unwrap());
    outbox("second").submit(&client, "takes the nonce").await.unwrap();

    let streams = Arc::new(AtomicUsize::new(0));
    let slow =
        peers.client(SlowAfterFirst { network: peers.network.clone(), streams: Arc::clone(&streams) }).await;
    let is_unknown = Arc::new(AtomicBool::new(false));
    let reported = Arc::clone(&is_unknown);
    let restarted = outbox("first").on_event(move |event| {
        reported.fetch_or(matches!(event, OutboxEvent::Delivered { outcome: None, .. }), Ordering::Relaxed);
    });
    // On a busy machine, the new connection can time out, and the request then stays stored.
    timeout(PATIENCE, async { while restarted.flush(&slow).await.is_err() {} }).await.unwrap();
    // The outbox connects again once it knows of the other request. A busy replica may fail to tell
    // it in time, which the outbox must report.
    let has_learnt = streams.load(Ordering::Relaxed) > 1;
    assert_eq!(is_unknown.load(Ordering::Relaxed), !has_learnt);
    assert_eq!(total_in(&client.query_latest([]).await.unwrap().answer), 1 + u64::from(has_learnt));
    peers.stop_all().await;
}
