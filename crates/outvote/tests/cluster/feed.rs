//! Tests the feed of a replica in this process. `testing/copier` kills a program that uses one.

use crate::support::{PATIENCE, until};
use crate::wire::{connect_to, receive, say};
use outvote::client::Event;
use outvote::codec::Codec;
use outvote::keys::sign_request;
use outvote::membership::MembershipChangeRequest;
use outvote::prelude::*;
use outvote::protocol::{Blob, BoundedVec, Domain, Nonce, Operation, RequestBody};
use outvote::replica::{ExecutedBlock, Feed, FeedError};
use outvote::{Health, KeyPair, Mode};
use outvote_types::{ToClient, ToReplica};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::time::timeout;

pub(crate) const NOTES: Table<u64, String> = Table::new("notes");
const COUNT: Table<(), u64> = Table::new("count");
const OWN: ReplicaId = ReplicaId(0);

/// A private list of concealed texts. An empty text is rejected.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Notes {
    /// Gives the text `result` another output, and stores something else for the text `state`.
    differs: bool,
    logic: Option<&'static str>,
}

impl StateMachine for Notes {
    type Command = String;
    type Output = u64;
    type Query = ();
    type Response = ();
    type Error = ();

    fn apply(&self, _: &Context, text: String, state: &mut StateWriter<'_>) -> Result<u64, ()> {
        state.conceal();
        if text.is_empty() {
            return Err(());
        }
        let number = COUNT.get(state, &()).unwrap_or(0);
        COUNT.insert(state, &(), &(number + 1));
        NOTES.insert(
            state,
            &number,
            &if self.differs && text == "state" { "wrong".into() } else { text.clone() },
        );
        Ok(if self.differs && text == "result" { 1000 } else { number })
    }

    fn query(&self, (): (), _: &StateReader<'_>) -> Result<(), ()> {
        Ok(())
    }

    fn logic(&self) -> Logic {
        self.logic.map_or(Logic::versioned(), Logic::named)
    }

    fn name(&self) -> Option<&str> {
        Some("notes")
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(NOTES).add(COUNT);
    }
}

async fn start(count: usize, mode: Mode, own_differs: bool) -> (Cluster, TypedClient<Notes>) {
    let started = AtomicUsize::new(0);
    let make = move || {
        Notes { differs: own_differs && started.fetch_add(1, Ordering::SeqCst) == 0, logic: None }
            .into_application()
    };
    let cluster = Cluster::of(count).mode(mode).checkpoint_interval(16).start(make).await.unwrap();
    let client = cluster.client().await.unwrap().typed();
    (cluster, client)
}

fn feed(cluster: &Cluster, from: Cursor) -> Feed<Notes> {
    Feed::new(cluster.handle(OWN).unwrap(), from)
}

pub(crate) async fn next(feed: &mut Feed<Notes>) -> Result<Event<String, u64>, FeedError> {
    let waiting = async {
        loop {
            match feed.next().await {
                Err(FeedError::Waiting(_)) => {}
                other => return other,
            }
        }
    };
    timeout(PATIENCE, waiting).await.expect("an event or an error")
}

pub(crate) async fn load(feed: &mut Feed<Notes>) -> Vec<String> {
    let loading = async {
        loop {
            match feed.load_state(|state| NOTES.iter(state).map(|(_, text)| text).collect()).await {
                Err(FeedError::Waiting(_)) => {}
                other => return other,
            }
        }
    };
    timeout(PATIENCE, loading).await.expect("a confirmed state").unwrap()
}

async fn until_level(cluster: &Cluster, count: u16) {
    let executed = || (0..count).map(|id| *cluster.handle(ReplicaId(id)).unwrap().last_executed().borrow());
    until("all replicas have executed the same blocks", || executed().min() == executed().max()).await;
}

// R18
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_feed_delivers_private_commands_and_resumes_from_every_cursor() {
    let (mut cluster, client) = start(4, Mode::Byzantine, false).await;
    let executions = ["a", "", "b", "c"].map(|text| client.execute(text.into()));
    for execution in executions {
        drop(execution.await);
    }
    client.execute("d".into()).await.unwrap();
    let mut whole = feed(&cluster, Cursor::START);
    let mut cursor = Cursor::START;
    for (number, text) in (0..).zip(["a", "b", "c", "d"]) {
        let event = next(&mut whole).await.unwrap();
        assert_eq!(
            (event.output, &*event.command, event.author),
            (number, text, client.public_key().unwrap())
        );
        assert_eq!(next(&mut feed(&cluster, cursor)).await.unwrap(), event);
        cursor = event.cursor.to_string().parse().unwrap();
    }
    let foreign = "1-0-00000000000000ff".parse().unwrap();
    assert_eq!(next(&mut feed(&cluster, foreign)).await, Err(FeedError::OtherCluster));
    let (waiting, stopped) = tokio::join!(next(&mut whole), cluster.stop_replica(OWN));
    assert!(stopped.is_ok() && waiting == Err(FeedError::Stopped), "{waiting:?}");
    assert_eq!(whole.load_state(|_| ()).await, Err(FeedError::Stopped));
    cluster.stop().await;
}

// R18
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_result_that_only_this_replica_computes_is_never_delivered() {
    for (count, mode) in [(4, Mode::Byzantine), (3, Mode::Federated)] {
        let (cluster, client) = start(count, mode, true).await;
        let mut feed = feed(&cluster, Cursor::START);
        // A later result of the same client replaces this one in the state, so the states agree.
        for text in ["before", "result", "after"] {
            client.execute(text.into()).await.unwrap();
        }
        let before = next(&mut feed).await.unwrap();
        assert_eq!(before.command, "before");
        assert_eq!(next(&mut feed).await, Err(FeedError::Gap), "{mode:?}");
        assert_eq!(next(&mut feed).await, Err(FeedError::Gap));
        until_level(&cluster, count as u16).await;
        assert_eq!(load(&mut feed).await, ["before", "result", "after"]);
        client.execute("later".into()).await.unwrap();
        assert_eq!(next(&mut feed).await.unwrap().output, 3);
        cluster.stop().await;
    }
}

// R18, E23
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_replica_with_another_named_logic_delivers_nothing_until_it_is_upgraded() {
    let started = AtomicUsize::new(0);
    let make = move || {
        let differs = started.fetch_add(1, Ordering::SeqCst) == 0;
        Notes { differs, logic: Some(if differs { "old" } else { "new" }) }.into_application()
    };
    let mut cluster = Cluster::start(4, make).await.unwrap();
    let client = cluster.client().await.unwrap().typed::<Notes>();
    client.execute("result".into()).await.unwrap();
    let mut waiting = feed(&cluster, Cursor::START);
    let early = timeout(PATIENCE, waiting.next()).await.unwrap();
    assert!(
        matches!(early, Err(FeedError::Waiting(Health::NeedsUpdate { .. }) | FeedError::Gap)),
        "{early:?}"
    );
    assert!(timeout(Duration::from_millis(500), waiting.load_state(|_| ())).await.is_err());
    cluster.stop_replica(OWN).await.unwrap();
    cluster.start_replica(OWN).await.unwrap();
    let mut upgraded = feed(&cluster, waiting.cursor());
    // The replica executes the block from its log, unless it has copied the state in the meantime.
    match next(&mut upgraded).await {
        Err(FeedError::Gap) => assert_eq!(load(&mut upgraded).await, ["result"]),
        event => assert_eq!(event.unwrap().output, 0),
    }
    cluster.stop().await;
}

// R18, E3
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_concealed_command_that_has_waited_for_an_earlier_one_is_delivered_once() {
    let (cluster, _) = start(1, Mode::Federated, false).await;
    let key = KeyPair::generate().unwrap();
    let domain = Domain::clients(&cluster.committee().committee.cluster_id());
    let (_reader, mut writer) = connect_to(&cluster, OWN).await;
    let mut blocks = cluster.handle(OWN).unwrap().executed();
    for (nonce, text) in [(2, "second"), (1, "first")] {
        let payload = Blob::new(text.to_string().to_bytes().unwrap()).unwrap();
        let operations = BoundedVec::new(vec![Operation { author: None, query: false, payload }]).unwrap();
        let body = RequestBody { session: key.public_key(), nonce: Nonce(nonce), salt: None, operations };
        assert!(
            say(
                &mut writer,
                &ToReplica::Submit(BoundedVec::truncated(vec![sign_request(&key, &domain, body)]))
            )
            .await
        );
        let is_own = |block: ExecutedBlock| block.results().any(|result| result.author == key.public_key());
        while !is_own(timeout(PATIENCE, blocks.next()).await.unwrap().unwrap().unwrap()) {}
    }
    let mut feed = feed(&cluster, Cursor::START);
    for (number, text) in (0..).zip(["first", "second"]) {
        let event = next(&mut feed).await.unwrap();
        assert_eq!((event.output, &*event.command), (number, text));
    }
    cluster.stop().await;
}

// R18, C4
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_state_that_only_this_replica_has_is_loaded_only_after_its_repair() {
    let (cluster, client) = start(4, Mode::Byzantine, true).await;
    client.execute("state".into()).await.unwrap();
    until_level(&cluster, 4).await;
    let mut feed = feed(&cluster, Cursor::START);
    let read = |state: &StateReader<'_>| NOTES.get(state, &0);
    assert!(timeout(Duration::from_millis(500), feed.load_state(read)).await.is_err());
    // The next checkpoint shows the replica that its state is wrong.
    let writing = async {
        for _ in 0..16 {
            client.execute("more".into()).await.unwrap();
        }
    };
    assert_eq!(tokio::join!(load(&mut feed), writing).0[0], "state");
    cluster.stop().await;
}

// R18
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_feed_says_that_it_waits_while_too_few_replicas_are_online_to_confirm_a_block() {
    let (mut cluster, client) = start(4, Mode::Byzantine, false).await;
    client.execute("a".into()).await.unwrap();
    until_level(&cluster, 4).await;
    for id in [2, 3] {
        cluster.stop_replica(ReplicaId(id)).await.unwrap();
    }
    let mut feed = feed(&cluster, Cursor::START);
    let reason = timeout(PATIENCE, feed.next()).await.unwrap();
    assert!(matches!(reason, Err(FeedError::Waiting(Health::NeedsOnline { needed: 1, .. }))), "{reason:?}");
    cluster.start_replica(ReplicaId(3)).await.unwrap();
    assert_eq!(next(&mut feed).await.unwrap().command, "a");
    cluster.stop().await;
}

// R18
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn the_events_continue_exactly_where_a_state_of_a_busy_cluster_ends() {
    let (cluster, client) = start(4, Mode::Byzantine, false).await;
    let is_done = Arc::new(AtomicBool::new(false));
    let writing = async {
        while !is_done.load(Ordering::SeqCst) {
            client.execute("busy".into()).await.unwrap();
        }
    };
    let loading = async {
        let mut feed = feed(&cluster, Cursor::START);
        next(&mut feed).await.unwrap();
        for _ in 0..2 {
            let count = load(&mut feed).await.len() as u64;
            assert_eq!(next(&mut feed).await.unwrap().output, count);
        }
        is_done.store(true, Ordering::SeqCst);
    };
    tokio::join!(writing, loading);
    cluster.stop().await;
}

// R18
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_feed_follows_a_single_replica_into_a_cluster_of_three() {
    let (mut cluster, client) = start(1, Mode::Federated, false).await;
    let mut feed = feed(&cluster, Cursor::START);
    client.execute("alone".into()).await.unwrap();
    assert_eq!(next(&mut feed).await.unwrap().command, "alone");
    let come = vec![cluster.add_machine().await.unwrap().1, cluster.add_machine().await.unwrap().1];
    let own = cluster.handle(OWN).unwrap();
    own.propose_change(MembershipChangeRequest { come, ..MembershipChangeRequest::default() }).unwrap();
    until("the members have changed", || own.committee().committee.members.len() == 3).await;
    client.execute("together".into()).await.unwrap();
    assert_eq!(next(&mut feed).await.unwrap().command, "together");
    cluster.stop().await;
}

// R16, R18
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_that_is_no_member_gets_no_result_root() {
    let (cluster, client) = start(1, Mode::Federated, false).await;
    client.execute("secret".into()).await.unwrap();
    let (mut reader, mut writer) = connect_to(&cluster, OWN).await;
    assert!(
        say(&mut writer, &ToReplica::Inspect { id: 7, what: Blob::new(b"results/1".to_vec()).unwrap() })
            .await
    );
    let json = loop {
        if let ToClient::Report { id: 7, json } = receive(&mut reader).await.unwrap() {
            break json;
        }
    };
    assert_eq!(String::from_utf8_lossy(&json), r#"{"oldest":0,"digests":{}}"#);
    cluster.stop().await;
}
