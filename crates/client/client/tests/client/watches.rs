//! Tests watches against replicas that hang, send false hints, or refuse them.

use crate::replicas::{PATIENCE, Replicas, WatchSupport, start};
use crate::support::answer;
use outvote_client::{Client, ClientConfig, ClientError, Watch, WatchError};
use outvote_testkit::until_async;
use std::time::Duration;
use tokio::time;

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
#[ignore = "slow"]
async fn a_watch_asks_by_itself_if_the_replicas_are_full() {
    let (replicas, mut watches) = watching(WatchSupport::Refuses, 1).await;
    assert_eq!(watches[0].next().await, Some(Err(WatchError::ReplicasFull)));
    replicas.state.lock().unwrap().truth = "the new truth";
    assert_eq!(watches[0].next().await.unwrap().unwrap().answer, answer("the new truth"));
}

/// Awaits a future while the client's clock runs about a hundred times as fast.
async fn fast_forward<T>(future: impl Future<Output = T>) -> T {
    let mut future = std::pin::pin!(future);
    let started = std::time::Instant::now();
    loop {
        if let Ok(output) = time::timeout(Duration::from_millis(10), &mut future).await {
            return output;
        }
        assert!(started.elapsed() < PATIENCE, "the future did not finish");
        time::pause();
        time::advance(Duration::from_secs(1)).await;
        time::resume();
    }
}

/// Waits until two replicas that do not hang have the watch, and returns one of them.
async fn working_listener(replicas: &Replicas) -> u16 {
    // The limit is long because the clock may run fast.
    until_async("two working replicas have the watch", PATIENCE * 10, async || {
        let state = replicas.state.lock().unwrap();
        state
            .watches
            .iter()
            .map(|(_, replica)| *replica)
            .filter(|replica| !state.hung.contains(replica))
            .nth(1)
    })
    .await
}

// R17
#[tokio::test]
async fn a_watch_leaves_a_hung_replica_and_reports_a_timeout_while_all_hang() {
    let replicas = start(&[], None);
    let state = || replicas.state.lock().unwrap();
    state().watch_support = Some(WatchSupport::Accepts);
    let tunables = ClientConfig { deadline_ms: 60_000, ..ClientConfig::default() };
    let client = Client::builder(replicas.file.clone()).tunables(tunables).connect_lazy().unwrap();
    let mut watch = client.watch("news");
    assert_eq!(watch.next().await.unwrap().unwrap().answer, answer("the truth"));

    let listener = working_listener(&replicas).await;
    state().hung.insert(listener);
    fast_forward(working_listener(&replicas)).await;

    state().hung.extend(0..4);
    assert_eq!(fast_forward(watch.next()).await, Some(Err(WatchError::Client(ClientError::Deadline))));

    state().truth = "the new truth";
    state().watches.clear();
    state().hung.clear();
    assert_eq!(watch.next().await.unwrap().unwrap().answer, answer("the new truth"));
    working_listener(&replicas).await;
}

// R17
#[tokio::test]
async fn a_watch_leaves_replicas_that_respond_but_fall_behind() {
    let replicas = start(&[], None);
    let state = || replicas.state.lock().unwrap();
    state().watch_support = Some(WatchSupport::Accepts);
    let tunables = ClientConfig { deadline_ms: 60_000, ..ClientConfig::default() };
    let client = Client::builder(replicas.file.clone()).tunables(tunables).connect_lazy().unwrap();
    let mut watch = client.watch("news");
    watch.next().await.unwrap().unwrap();
    // One replica's exaggeration excludes no other, and those that catch up are used again.
    for (heights, expected) in [([0, 0, 5, u64::MAX], [2, 3]), ([9, 9, 5, 5], [0, 1])] {
        state().heights = heights;
        fast_forward(until_async("the replicas that keep up have the watch", PATIENCE * 100, async || {
            state().watches.iter().map(|(_, replica)| *replica).eq(expected).then_some(())
        }))
        .await;
    }
}
