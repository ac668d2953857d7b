//! Tests queries that run on their own threads, while blocks are executed.

use crate::states::assert_a_wrong_replica_answers_no_query;
use crate::support::{Counter, PATIENCE};
use crate::watches::news;
use crate::wire::{connect_to, say};
use outvote::codec::Codec as _;
use outvote::committee::ReplicaId;
use outvote::prelude::*;
use outvote::protocol::{Blob, Sequence};
use outvote::{Answer, Application, Mode};
use outvote_types::{ToClient, ToReplica};
use std::sync::mpsc::{Sender, channel};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

const ONLY: ReplicaId = ReplicaId(0);
const VALUE: Table<(), u8> = Table::new("value");

/// A query blocks until the test drops its gate.
type Gate = Sender<()>;

/// Stores one number. The query `true` hands the test a gate before it reads that number.
#[derive(Clone)]
struct Gated(UnboundedSender<Gate>);

impl StateMachine for Gated {
    const PRIVATE: bool = false;

    type Command = u8;
    type Output = ();
    type Query = bool;
    type Response = u8;
    type Error = ();

    fn apply(&self, _: &Context, value: u8, state: &mut StateWriter<'_>) -> Result<(), ()> {
        VALUE.insert(state, &(), &value);
        Ok(())
    }

    fn query(&self, is_gated: bool, state: &StateReader<'_>) -> Result<u8, ()> {
        if is_gated {
            let (gate, opened) = channel();
            self.0.send(gate).unwrap();
            opened.recv().unwrap_err();
        }
        Ok(VALUE.get(state, &()).unwrap_or(0))
    }

    fn clone_for_queries(&self) -> Option<Self> {
        Some(self.clone())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(VALUE);
    }
}

async fn start() -> (Cluster, TypedClient<Gated>, UnboundedReceiver<Gate>) {
    let (sender, gates) = unbounded_channel();
    let builder = Cluster::of(1).mode(Mode::Federated).checkpoint_interval(16);
    let cluster = builder.start(move || Gated(sender.clone()).into_application()).await.unwrap();
    let client = cluster.client().await.unwrap().typed::<Gated>();
    client.execute(1).await.unwrap();
    (cluster, client, gates)
}

async fn blocked(gates: &mut UnboundedReceiver<Gate>) -> Gate {
    tokio::time::timeout(PATIENCE, gates.recv()).await.expect("a query starts").unwrap()
}

fn response(value: u8) -> Answer {
    Answer::done(Gated::encode_response(&value).unwrap())
}

// B3
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_blocked_query_stops_neither_writes_nor_other_queries_nor_a_restart() {
    let (mut cluster, client, mut gates) = start().await;
    let ask = |is_gated: bool| {
        let handle = cluster.handle(ONLY).unwrap().clone();
        tokio::spawn(async move { handle.query(is_gated.to_bytes().unwrap()).await })
    };
    let slow = ask(true);
    let gate = blocked(&mut gates).await;
    let (before_writes, _) = ask(false).await.unwrap().unwrap();
    for value in 2..40 {
        client.execute(value).await.unwrap();
        assert_eq!(client.query_latest(false).await.unwrap(), value);
    }
    drop(gate);
    let (sequence, answer) = slow.await.unwrap().unwrap();
    assert_eq!(answer, response(1));
    assert!(sequence <= before_writes, "the response names block {sequence}");

    let slow = ask(true);
    let gate = blocked(&mut gates).await;
    cluster.stop_replica(ONLY).await.unwrap();
    cluster.start_replica(ONLY).await.unwrap();
    drop(gate);
    assert_eq!(slow.await.unwrap(), None);
    cluster.stop().await;
}

// R17
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_watch_misses_no_write_that_happens_while_its_query_runs() {
    let (cluster, client, mut gates) = start().await;
    let (mut reader, mut writer) = connect_to(&cluster, ONLY).await;
    let known = response(1).digest();
    let query = Blob::new(true.to_bytes().unwrap()).unwrap();
    assert!(
        say(&mut writer, &ToReplica::WatchQuery { id: 0, min_sequence: Sequence(0), known, query }).await
    );
    // The replica knows which key the query reads during the second run, but not during the first.
    for value in [1, 2] {
        let _gate = blocked(&mut gates).await;
        client.execute(value).await.unwrap();
        assert_eq!(client.query_latest(false).await.unwrap(), value);
    }
    drop(blocked(&mut gates).await);
    assert_eq!(news(&mut reader).await, ToClient::Changed { id: 0, known });
    cluster.stop().await;
}

/// A counter whose queries run on query threads.
struct Threaded(Counter);

impl Application for Threaded {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        self.0.apply(context, operation, state)
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        unreachable!("only the copies get queries")
    }

    fn clone_for_queries(&self) -> Option<Box<dyn Application>> {
        Some(Box::new(Counter::default()))
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

// C4
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn query_threads_answer_nothing_from_a_state_that_is_known_to_be_wrong() {
    assert_a_wrong_replica_answers_no_query(Threaded).await;
}
