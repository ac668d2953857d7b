//! A replica inside somebody's program says why it cannot write, and leaves the runtime free.

use crate::peers::{PATIENCE, Peers, connect};
use outvote::prelude::*;
use outvote::replica::Feed;
use outvote::{Answer, Application, Health, HealthWatch, Mode};
use std::sync::mpsc::{Sender, channel};
use std::thread::ThreadId;

const TOTAL: Table<(), u64> = Table::new("total");

/// A program whose logic has this name.
struct Sum(&'static str);

impl StateMachine for Sum {
    type Command = u64;
    type Output = ();
    type Query = ();
    type Response = u64;
    type Error = ();

    fn apply(&self, _: &Context, n: u64, state: &mut StateWriter<'_>) -> Result<(), ()> {
        let total = TOTAL.get(state, &()).unwrap_or(0) + n;
        TOTAL.insert(state, &(), &total);
        Ok(())
    }

    fn query(&self, (): (), state: &StateReader<'_>) -> Result<u64, ()> {
        TOTAL.get(state, &()).ok_or(())
    }

    fn logic(&self) -> Logic {
        Logic::named(self.0)
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(TOTAL);
    }
}

async fn until_health(watch: &mut HealthWatch, expected: &Health) {
    let mut seen = Vec::new();
    let waiting = async {
        while seen.last() != Some(expected) {
            seen.push(watch.next().await.unwrap());
        }
    };
    let waited = tokio::time::timeout(PATIENCE, waiting).await;
    assert!(waited.is_ok(), "expected {expected:?}, but saw {seen:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn peers_with_and_without_a_replica_learn_who_keeps_writes_paused() {
    let mut peers = Peers::new(4, Mode::Byzantine);
    for index in 0..4 {
        peers.start(index, Sum("old").into_application()).await;
    }
    let outside = peers.client(peers.network.clone()).await;
    outside.clone().typed::<Sum>().execute(1).await.unwrap();
    let inside = peers.handle(0).client_builder().connect_lazy().unwrap();
    let mut watches = [Health::watch(&outside), Health::watch(&inside)];
    let mut until_both = async |expected: Health| {
        for watch in &mut watches {
            until_health(watch, &expected).await;
        }
    };
    until_both(Health::Writable).await;

    let [ada, ben, cy, dee] = [0, 1, 2, 3].map(|index| peers.link_key(index));
    peers.stop(2).await;
    peers.stop(3).await;
    until_both(Health::NeedsOnline { who: vec![cy, dee], needed: 1 }).await;

    peers.start(2, Sum("new").into_application()).await;
    peers.start(3, Sum("new").into_application()).await;
    until_both(Health::NeedsUpdate { who: vec![ada, ben], needed: 1 }).await;

    peers.stop(1).await;
    peers.start(1, Sum("new").into_application()).await;
    outside.clone().typed::<Sum>().execute(1).await.unwrap();
    until_both(Health::Writable).await;
    peers.stop_all().await;
}

/// Reports the threads on which a starting replica reads its state.
struct Spy(Sender<ThreadId>);

impl Application for Spy {
    fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn logic(&self) -> Logic {
        let _ = self.0.send(std::thread::current().id());
        Logic::versioned()
    }
}

#[tokio::test]
async fn a_starting_replica_calls_the_application_on_another_thread_than_the_runtimes() {
    let mut peers = Peers::new(1, Mode::Federated);
    let (sender, calls) = channel();
    let node = peers.node(0, Spy(sender)).transport(peers.network.for_replica(peers.link_key(0)));
    calls.try_iter().for_each(drop);
    peers.run(0, node).await;
    let threads: Vec<_> = calls.try_iter().collect();
    assert!(!threads.is_empty() && !threads.contains(&std::thread::current().id()));
    peers.stop_all().await;
}

#[tokio::test]
async fn other_tasks_run_between_the_events_of_a_backlog() {
    let mut peers = Peers::new(1, Mode::Federated);
    peers.start(0, Sum("old").into_application()).await;
    let sum = connect(peers.handle(0).client_builder()).await.typed::<Sum>();
    futures_util::future::try_join_all((0..20).map(|n| sum.execute(n))).await.unwrap();
    let mut feed = Feed::<Sum>::new(peers.handle(0), Cursor::START);
    for _ in 0..20 {
        let other = tokio::spawn(async {});
        feed.next().await.unwrap();
        assert!(other.is_finished());
    }
    peers.stop_all().await;
}

#[test]
#[ignore = "slow"]
fn an_app_without_http_compiles_no_http_server() {
    let arguments = "tree --frozen -p outvote --no-default-features --edges normal,build --prefix none";
    let output = std::process::Command::new(env!("CARGO")).args(arguments.split(' ')).output().unwrap();
    let crates = String::from_utf8(output.stdout).unwrap();
    assert!(crates.contains("\noutvote-node "), "{}", String::from_utf8_lossy(&output.stderr));
    for name in ["axum", "hyper", "prometheus-client"] {
        assert!(!crates.contains(&format!("\n{name} ")), "{name} is compiled");
    }
}
