//! Everything that replicas and clients do works through a transport, and needs no port.

use crate::blob_app::{Files, content, download, post};
use crate::peers::{Adds, Peers, add, connect, until};
use outvote::Mode;
use outvote::blobs::BLOB_CHUNK_BYTES;
use outvote::committee::ReplicaId;
use outvote::membership::{Learner, MembershipChangeRequest};
use outvote::prelude::*;
use outvote::transport::{MemoryTransport, Transport, key_address};
use std::io;
use std::time::Duration;

async fn started(mut peers: Peers) -> Peers {
    for index in 0..peers.members.len() {
        peers.start(index, Adds(1)).await;
    }
    peers
}

/// Returns this process's sockets. The runtime's own pair, for signals, exists from the start.
#[cfg(target_os = "linux")]
fn sockets() -> std::collections::BTreeSet<String> {
    let files = std::fs::read_dir("/proc/self/fd").unwrap();
    let targets = files.filter_map(|file| std::fs::read_link(file.ok()?.path()).ok());
    targets.map(|target| target.display().to_string()).filter(|name| name.starts_with("socket:")).collect()
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn four_replicas_and_their_clients_open_no_socket_unless_they_are_asked_to() {
    const IS_ALONE: &str = "TRANSPORT_TEST_IS_ALONE";
    // Other tests open sockets, so this one runs again in a process of its own.
    if std::env::var_os(IS_ALONE).is_none() {
        let mut alone = std::process::Command::new(std::env::current_exe().unwrap());
        let output =
            alone.env(IS_ALONE, "1").args(["--exact", std::thread::current().name().unwrap()]).output();
        let output = String::from_utf8(output.unwrap().stdout).unwrap();
        return assert!(output.contains("ok. 1 passed"), "{output}");
    }
    let before = sockets();
    let mut peers = started(Peers::new(4, Mode::Byzantine)).await;
    let outside = peers.client(peers.network.clone()).await;
    let inside = connect(peers.handle(1).client_builder()).await;
    assert_eq!((add(&outside).await, add(&inside).await), (1, 2));
    peers.until_total(2).await;
    assert_eq!(sockets(), before);

    peers.stop(3).await;
    let transport = peers.network.for_replica(peers.link_key(3));
    peers.run(3, peers.node(3, Adds(1)).transport(transport).open_ports()).await;
    assert_eq!(sockets().difference(&before).count(), 2);
    peers.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn the_cluster_replaces_a_lost_leader_that_later_copies_the_state_and_votes() {
    let mut peers = started(Peers::new(4, Mode::Byzantine)).await;
    let client = peers.client(peers.network.clone()).await;
    assert_eq!(add(&client).await, 1);
    peers.kill(0).await;
    for total in 2..=40 {
        assert_eq!(add(&client).await, total);
    }
    peers.start(0, Adds(1)).await;
    peers.until_total(40).await;
    peers.kill(3).await;
    assert_eq!(add(&client).await, 41);
    peers.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn blobs_reach_clients_and_a_replica_that_was_offline() {
    let mut peers = Peers::new(4, Mode::Byzantine);
    for index in 0..3 {
        peers.start(index, Files.into_application()).await;
    }
    let client = peers.client(peers.network.clone()).await.typed::<Files>();
    let bytes = content(2 * BLOB_CHUNK_BYTES + 5, 1);
    let id = post(&client, &bytes).await;
    assert!(download(&client, id).await.unwrap() == bytes);
    peers.start(3, Files.into_application()).await;
    let file = peers.home(3).root().join(format!("data/blobs/{id}.blob"));
    until("the replica has fetched the blob", || std::fs::read(&file).is_ok_and(|copy| copy == bytes)).await;
    peers.stop_all().await;
}

/// Replaces member 3 with a new machine that is proposed at `address`.
async fn check_joining(peers: Peers, address: impl Fn(&PublicKey) -> String) {
    let mut peers = started(peers).await;
    let client = peers.client(peers.network.clone()).await;
    for total in 1..=20 {
        assert_eq!(add(&client).await, total);
    }
    let new = peers.add_machine();
    peers.start(new, Adds(1)).await;
    let member = peers.members[new];
    let learner =
        Learner { member, address: address(&member.link_key), http: String::new(), name: String::new() };
    let request = MembershipChangeRequest { mode: None, leave: vec![ReplicaId(3)], come: vec![learner] };
    let change = peers.handle(0).propose_change(request).unwrap();
    for index in [1, 2] {
        until("the change is known", || peers.handle(index).approve_change(change).is_ok()).await;
    }
    let has_entered = |index: &usize| peers.handle(*index).report().epoch == 1;
    until("the members have changed", || [0, 1, 2, new].iter().all(has_entered)).await;
    // The quorum now needs the new member, and the client must have found the new committee.
    assert_eq!(add(&client).await, 21);
    peers.stop(3).await;
    peers.stop(2).await;
    assert_eq!(add(&client).await, 22);
    assert!(client.committee().committee.members.contains(&member));
    peers.until_total(22).await;
    peers.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_new_machine_joins_and_clients_follow_the_change() {
    check_joining(Peers::new(4, Mode::Byzantine), key_address).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn host_addresses_in_the_committee_are_never_dialled() {
    let listeners = [(); 5].map(|()| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    let address = |index: usize| listeners[index].local_addr().unwrap().to_string();
    check_joining(Peers::listed_at(4, Mode::Byzantine, |index, _| address(index)), |_| address(4)).await;
    for listener in &listeners {
        listener.set_nonblocking(true).unwrap();
        assert_eq!(listener.accept().unwrap_err().kind(), io::ErrorKind::WouldBlock);
    }
}

/// A transport that reaches nobody.
struct Unplugged;

impl Transport for Unplugged {
    type Stream = tokio::io::DuplexStream;

    async fn open(&self, _: PublicKey) -> io::Result<Self::Stream> {
        Err(io::Error::other("the cable is unplugged"))
    }

    async fn accept(&self) -> io::Result<(Self::Stream, Option<PublicKey>)> {
        Err(io::Error::other("the cable is unplugged"))
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_serves_its_own_client_without_the_transport() {
    let mut peers = Peers::new(1, Mode::Federated);
    peers.run(0, peers.node(0, Adds(1)).transport(Unplugged)).await;
    assert_eq!(add(&connect(peers.handle(0).client_builder()).await).await, 1);
    let refusal = peers.handle(0).set_peer_address(peers.link_key(0), "127.0.0.1:1").unwrap_err();
    assert!(refusal.to_string().contains("give the address to that transport"), "{refusal}");
    peers.stop_all().await;
}

#[tokio::test]
async fn a_client_reports_the_error_of_its_transport() {
    let peers = Peers::new(4, Mode::Byzantine);
    let builder = || Client::builder(peers.committee.clone()).connect_timeout(Duration::from_millis(200));
    let error = builder().transport(Unplugged).connect().await.unwrap_err();
    assert!(error.to_string().contains("the cable is unplugged"), "{error}");
    let error = builder().transport(MemoryTransport::new()).connect().await.unwrap_err();
    assert!(error.to_string().contains("no replica with this link key is running"), "{error}");
}
