//! Measures the threads and the memory of an embedded replica, for the guide. This program has only
//! one test, so that nothing else runs in its process.
#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, reason = "a test stops at the first failure")]

use outvote::prelude::*;
use outvote::setup::{self, NewCluster, NewReplica, PublicIdentity};
use outvote::transport::MemoryTransport;
use outvote::{KeyPair, Mode, Node, NodeDir};
use std::sync::Arc;

const REPLICAS: usize = 4;
/// The threads on a machine with many cores, and a few for Tokio's blocking tasks.
const THREADS_MAX: usize = 20;
const MESSAGES: Table<(u64, u32), String> = Table::new("messages");

struct Chat;

impl StateMachine for Chat {
    const PRIVATE: bool = false;

    type Command = String;
    type Output = ();
    type Query = ();
    type Response = ();
    type Error = ();

    fn apply(&self, context: &Context, text: String, state: &mut StateWriter<'_>) -> Result<(), ()> {
        MESSAGES.insert(state, &(context.sequence.0, context.position), &text);
        Ok(())
    }

    fn query(&self, (): (), _: &StateReader<'_>) -> Result<(), ()> {
        Ok(())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(MESSAGES);
    }
}

/// Returns this process's number of threads, and its resident heap and stacks in KiB.
fn usage() -> [usize; 2] {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    ["Threads:", "RssAnon:"]
        .map(|name| status.split_once(name).unwrap().1.split_whitespace().next().unwrap().parse().unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn an_embedded_replica_has_a_bounded_number_of_threads() {
    let root = tempfile::tempdir().unwrap();
    let paths: Vec<_> = (0..REPLICAS).map(|index| root.path().join(index.to_string())).collect();
    let create = |path| NewReplica::new(path).open_or_create(&Chat.into_application()).unwrap();
    let identities: Vec<_> = paths.iter().map(create).collect();
    let committee = NewCluster::new(&identities).found(&Chat.into_application()).unwrap();
    let network = MemoryTransport::new();
    let [own_threads, own_kib] = usage();
    let mut nodes = Vec::new();
    for (path, identity) in paths.iter().zip(&identities) {
        let directory = NodeDir::new(path);
        setup::join(&directory, &committee, Mode::Byzantine, identities.iter().map(PublicIdentity::member))
            .unwrap();
        let node = Node::open(directory, Chat.into_application()).unwrap();
        nodes.push(node.transport(network.for_replica(identity.member().link_key)).start().await.unwrap());
    }
    let client = nodes[0].handle().client_builder().identity(Arc::new(KeyPair::generate().unwrap()));
    let chat = client.connect_lazy().unwrap().typed::<Chat>();
    for (rounds, at_once) in [(1, 1), (100, 100)] {
        for _ in 0..rounds {
            let sent = (0..at_once).map(|_| chat.execute("x".repeat(100)));
            futures_util::future::try_join_all(sent).await.unwrap();
        }
        let [threads, kib] = usage();
        let threads = (threads - own_threads).div_ceil(REPLICAS);
        let megabytes = (kib - own_kib) * 1024 / REPLICAS / 1_000_000;
        println!(
            "After {} messages, each replica has {threads} threads and {megabytes} MB",
            rounds * at_once
        );
        assert!(threads <= THREADS_MAX);
    }
    for node in nodes {
        node.stop().await;
    }
}
