//! Runs four replicas and a client over the guide's adapters for libp2p and TCP.
#![allow(clippy::unwrap_used, reason = "a test stops at the first failure")]

mod libp2p;
mod tcp;

use futures_util::StreamExt as _;
use libp2p::Libp2pTransport;
use libp2p_core::multiaddr::Protocol;
use libp2p_core::transport::MemoryTransport;
use libp2p_core::{Transport as _, upgrade::Version};
use libp2p_identity::Keypair;
use libp2p_swarm::{Config, Swarm};
use outvote::prelude::*;
use outvote::setup::{self, NewCluster, NewReplica, PublicIdentity};
use outvote::transport::Transport;
use outvote::{KeyPair, Mode, Node, NodeDir, RunningNode};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tcp::{MARKER, TcpTransport};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Mutex, mpsc, watch};

const TOTAL: Table<(), u64> = Table::new("total");

struct Sum;

impl StateMachine for Sum {
    type Command = u64;
    type Output = u64;
    type Query = ();
    type Response = u64;
    type Error = ();

    fn apply(&self, _: &Context, n: u64, state: &mut StateWriter<'_>) -> Result<u64, ()> {
        let total = TOTAL.get(state, &()).unwrap_or(0).checked_add(n).ok_or(())?;
        TOTAL.insert(state, &(), &total);
        Ok(total)
    }

    fn query(&self, (): (), state: &StateReader<'_>) -> Result<u64, ()> {
        TOTAL.get(state, &()).ok_or(())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(TOTAL);
    }
}

/// Starts the swarm of peer `number`, which dials the peers from `first` up to itself. Its friends
/// are the five peers from `first` on, and its connections stay inside this process.
fn start_swarm(first: u8, number: u8) -> Libp2pTransport {
    let key = Keypair::ed25519_from_bytes([number; 32]).unwrap();
    let connections = MemoryTransport::default()
        .upgrade(Version::V1)
        .authenticate(libp2p_plaintext::Config::new(&key))
        .multiplex(libp2p_yamux::Config::default())
        .boxed();
    let streams = libp2p_stream::Behaviour::new();
    let friends = (first..first + 5).map(|friend| link_key(friend).public_key()).collect();
    let transport = Libp2pTransport::new(streams.new_control(), watch::channel(friends).1).unwrap();
    let config = Config::with_tokio_executor().with_idle_connection_timeout(Duration::from_secs(600));
    let mut swarm = Swarm::new(connections, streams, key.public().to_peer_id(), config);
    let address = |peer: u8| libp2p_core::Multiaddr::from(Protocol::Memory(peer.into()));
    swarm.listen_on(address(number)).unwrap();
    (first..number).for_each(|peer| swarm.dial(address(peer)).unwrap());
    tokio::spawn(swarm.for_each(|_| async {}));
    transport
}

/// The accept loop of an app whose own protocol echoes one byte.
async fn serve(listener: TcpListener, to_outvote: mpsc::Sender<TcpStream>) {
    while let Ok((mut stream, _)) = listener.accept().await {
        let to_outvote = to_outvote.clone();
        tokio::spawn(async move {
            match stream.read_u8().await {
                Ok(MARKER) => drop(to_outvote.send(stream).await),
                Ok(byte) => drop(stream.write_u8(byte).await),
                Err(_) => {}
            }
        });
    }
}

/// The link key of replica `number`, which is also the key of libp2p's peer with that number.
fn link_key(number: u8) -> KeyPair {
    KeyPair::from_seed([number; 32])
}

/// Runs four replicas on the first four transports and a client on the fifth, and kills the leader.
async fn commit_with_and_without_the_leader(root: &Path, mut transports: Vec<impl Transport>) {
    let directory = |number: u8| root.join(number.to_string());
    let identities = [1, 2, 3, 4].map(|number| {
        let replica = NewReplica::new(directory(number)).link_key(link_key(number));
        replica.open_or_create(&Sum.into_application()).unwrap()
    });
    let committee = NewCluster::new(&identities).found(&Sum.into_application()).unwrap();
    let mut nodes = Vec::new();
    for number in 1..=4 {
        let home = NodeDir::new(directory(number));
        setup::join(&home, &committee, Mode::Byzantine, identities.iter().map(PublicIdentity::member))
            .unwrap();
        let node = Node::open(home, Sum.into_application()).unwrap().transport(transports.remove(0));
        nodes.push(node.start().await.unwrap());
    }
    let client = Client::builder(nodes[0].handle().committee().clone())
        .transport(transports.remove(0))
        .identity(Arc::new(KeyPair::generate().unwrap()));
    let sum = client.connect_lazy().unwrap().typed::<Sum>();
    assert_eq!(sum.execute(2).await.unwrap(), 2);

    let replicas = nodes[0].handle().status().replicas;
    let is_leader = |node: &RunningNode| replicas[usize::from(node.handle().me().0)].leader;
    let leader = nodes.iter().position(is_leader).unwrap();
    nodes.remove(leader).kill().await;
    assert_eq!(sum.execute(3).await.unwrap(), 5);
    assert_eq!(sum.query_latest(()).await.unwrap(), 5);
    for node in nodes {
        node.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn four_replicas_on_libp2p_streams_commit_and_survive_the_loss_of_their_leader() {
    let root = tempfile::tempdir().unwrap();
    commit_with_and_without_the_leader(root.path(), (1..=5).map(|number| start_swarm(1, number)).collect())
        .await;
}

#[tokio::test]
async fn the_libp2p_adapter_closes_a_strangers_stream_and_names_a_friend() {
    let [ada, ben, stranger] = [11, 12, 16].map(|number| start_swarm(11, number));
    let accepting = tokio::spawn(async move { ada.accept().await.unwrap() });
    let open = async |transport: &Libp2pTransport| loop {
        // The swarms connect in the background.
        match transport.open(link_key(11).public_key()).await {
            Ok(stream) => break stream,
            Err(_) => tokio::time::sleep(Duration::from_millis(10)).await,
        }
    };
    let visits = async {
        assert!(open(&stranger).await.read_u8().await.is_err());
        assert!(!accepting.is_finished());
        let _stream = open(&ben).await;
        accepting.await.unwrap().1
    };
    let admitted = tokio::time::timeout(Duration::from_secs(30), visits).await.unwrap();
    assert_eq!(admitted, Some(link_key(12).public_key()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn four_replicas_share_their_tcp_ports_with_the_apps_own_protocol() {
    let root = tempfile::tempdir().unwrap();
    let mut addresses = std::collections::HashMap::new();
    let mut receivers = Vec::new();
    for number in 1..=5 {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        addresses.insert(link_key(number).public_key(), listener.local_addr().unwrap());
        let (to_outvote, incoming) = mpsc::channel(16);
        tokio::spawn(serve(listener, to_outvote));
        receivers.push(Mutex::new(incoming));
    }
    let transports =
        receivers.into_iter().map(|incoming| TcpTransport { addresses: addresses.clone(), incoming });
    commit_with_and_without_the_leader(root.path(), transports.collect()).await;
    let mut own = TcpStream::connect(addresses[&link_key(1).public_key()]).await.unwrap();
    own.write_u8(7).await.unwrap();
    assert_eq!(own.read_u8().await.unwrap(), 7);
}
