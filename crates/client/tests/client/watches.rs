//! Tests watches against replicas that send false hints, refuse them, or predate them.

use crate::replicas::{PATIENCE, Replicas, WatchSupport, start};
use crate::support::answer;
use outvote_client::{Client, ClientConfig, Watch, WatchError};
use outvote_testkit::until_async;

/// Starts replicas with a liar, and watches that have had their first response.
async fn watching(support: WatchSupport, count: usize) -> (Replicas, Vec<Watch>) {
    let replicas = start(&[], Some(0));
    replicas.state.lock().unwrap().watch_support = Some(support);
    let tunables = ClientConfig { deadline_ms: 60_000, ..ClientConfig::default() };
    let builder = Client::builder(replicas.file.clone()).tunables(tunables).connect_timeout(PATIENCE);
    let client = builder.connect().await.unwrap();
    let mut watches: Vec<Watch> = (0..count).map(|_| client.watch("news")).collect();
    for watch in &mut watches {
        assert_eq!(watch.next().await.unwrap().unwrap().answer, answer("the truth"));
    }
    (replicas, watches)
}

// R17
#[tokio::test]
async fn false_hints_yield_nothing_and_move_the_watch_to_honest_replicas() {
    let (replicas, watches) = watching(WatchSupport::Accepts, 8).await;
    let waiting: Vec<_> =
        watches.into_iter().map(|mut watch| tokio::spawn(async move { watch.next().await })).collect();
    until_async("two honest replicas have each watch", PATIENCE, async || {
        let state = replicas.state.lock().unwrap();
        let is_covered = |id| state.watches.iter().filter(|(other, _)| *other == id).count() == 2;
        (state.watches.len() == 16 && state.watches.iter().all(|(id, _)| is_covered(*id))).then_some(())
    })
    .await;
    assert!(!waiting.iter().any(tokio::task::JoinHandle::is_finished));
    waiting.iter().for_each(tokio::task::JoinHandle::abort);
    until_async("dropped watches end", PATIENCE, async || {
        replicas.state.lock().unwrap().watches.is_empty().then_some(())
    })
    .await;
}

// R17
#[tokio::test]
async fn a_watch_asks_by_itself_if_the_replicas_are_full_or_too_old() {
    for support in [WatchSupport::Refuses, WatchSupport::TooOld] {
        let (replicas, mut watches) = watching(support, 1).await;
        if support == WatchSupport::Refuses {
            assert_eq!(watches[0].next().await, Some(Err(WatchError::ReplicasFull)));
        }
        replicas.state.lock().unwrap().truth = "the new truth";
        assert_eq!(watches[0].next().await.unwrap().unwrap().answer, answer("the new truth"));
        assert!(
            replicas.state.lock().unwrap().watches.is_empty(),
            "an old replica would close the connection"
        );
    }
}
