//! How often an absent friend is dialled, on a paused clock. Each friend has a replica's links, a
//! client, and a task that asks the others once a second, as gossip does.

use crate::peers::Peers;
use outvote::committee::ReplicaId;
use outvote::transport::{MemoryTransport, Transport};
use outvote::{Client, Mode, PublicKey};
use outvote_transport::{Connector, Limits, LinkEvent, LinkKey, Links, LinksConfig, PeerAddress, Port};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::time::Duration;
use tokio::io::DuplexStream;
use tokio::time::{Instant, sleep};

/// Friends with a lower number dial her, and those with a higher one ask her to call back.
const DEE: usize = 1;
const MINUTE: Duration = Duration::from_secs(60);
/// The longest pause of a client that has no reason to slow down, and time for its handshake.
const USUAL_PAUSE: Duration = Duration::from_millis(2100);

struct Counting {
    inner: MemoryTransport,
    dee: PublicKey,
    dials: AtomicUsize,
    is_cut: AtomicBool,
}

impl Transport for Counting {
    type Stream = DuplexStream;

    async fn open(&self, replica: PublicKey) -> io::Result<DuplexStream> {
        self.dials.fetch_add(usize::from(replica == self.dee), SeqCst);
        if self.is_cut.load(SeqCst) {
            Err(io::ErrorKind::NetworkDown.into())
        } else {
            self.inner.open(replica).await
        }
    }

    /// Like many transports, this one does not say who calls.
    async fn accept(&self) -> io::Result<(DuplexStream, Option<PublicKey>)> {
        Ok((self.inner.accept().await?.0, None))
    }
}

struct Friend {
    index: usize,
    transport: Arc<Counting>,
    links: Links,
    client: Client,
}

impl Friend {
    fn start(peers: &Peers, index: usize, is_cut: bool) -> Self {
        let inner = peers.network.for_replica(peers.link_key(index));
        let transport =
            Arc::new(Counting { inner, dee: peers.link_key(DEE), dials: 0.into(), is_cut: is_cut.into() });
        let connector = Connector::new(Arc::clone(&transport)).for_replica(peers.link_key(index));
        tokio::spawn(connector.clone().accept_streams());
        let listed = peers.members.iter().zip(peers.committee.addresses.clone());
        let members: Vec<_> =
            listed.map(|(one, address)| PeerAddress { link_key: one.link_key, address }).collect();
        tokio::spawn(ask_every_second(connector.clone(), members[DEE].clone()));
        let me = ReplicaId(index.try_into().unwrap());
        let cluster = (&peers.committee.committee).into();
        let config = LinksConfig { me, cluster, members, limits: Limits::default(), urgent: None };
        let key = LinkKey::new(peers.home(index).keys().unwrap().link);
        let (gateway, mut clients) = tokio::sync::mpsc::channel::<outvote_transport::ClientConnection>(64);
        tokio::spawn(async move {
            while let Some(mut client) = clients.recv().await {
                tokio::spawn(async move {
                    while let Ok(Some(_)) = client.reader.next().await {}
                    drop(client);
                });
            }
        });
        let port = Port::new(None, connector.clone());
        let links = Links::start(config, &key, port, Arc::new(|_: LinkEvent| {}), Some(gateway)).unwrap();
        let client = Client::builder(peers.committee.clone()).connector(connector).connect_lazy().unwrap();
        Self { index, transport, links, client }
    }

    async fn reaches_everybody(&self) -> bool {
        let links = self.links.sender().states();
        links.iter().enumerate().all(|(index, link)| link.up || index == self.index)
            && self.client.connections().await.unwrap().iter().all(|connection| connection.up)
    }
}

async fn ask_every_second(connector: Connector, peer: PeerAddress) {
    while connector.connect(&peer.address, peer.link_key, &Limits::default()).await.is_err() {
        sleep(Duration::from_secs(1)).await;
    }
}

async fn time_until_connected(friends: &[Friend]) -> Duration {
    let since = Instant::now();
    for friend in friends {
        while !friend.reaches_everybody().await && since.elapsed() < MINUTE {
            sleep(Duration::from_millis(10)).await;
        }
    }
    since.elapsed()
}

/// Returns the most dials that one friend makes to Dee in the next minute.
async fn dials_in_a_minute(friends: &[Friend]) -> usize {
    friends.iter().for_each(|friend| friend.transport.dials.store(0, SeqCst));
    sleep(MINUTE).await;
    friends.iter().map(|friend| friend.transport.dials.load(SeqCst)).max().unwrap()
}

// Faults: F-N24
#[tokio::test(start_paused = true)]
async fn an_absent_friend_is_dialled_a_few_times_a_minute_and_her_return_is_noticed_at_once() {
    let peers = Peers::new(4, Mode::Byzantine);
    let mut friends = Vec::from([0, 2, 3].map(|index| Friend::start(&peers, index, false)));
    sleep(MINUTE / 2).await;
    let early = dials_in_a_minute(&friends).await;
    sleep(2 * MINUTE).await;
    let late = dials_in_a_minute(&friends).await;
    assert!(early <= 13 && (2..=4).contains(&late), "{early} dials a minute, and later {late}");

    // She returns just after a dial, when the next one is furthest away.
    let dials = || friends[0].transport.dials.load(SeqCst);
    let before = dials();
    while dials() == before {
        sleep(Duration::from_millis(100)).await;
    }
    friends.push(Friend::start(&peers, DEE, false));
    assert!(time_until_connected(&friends).await <= USUAL_PAUSE);
}

#[tokio::test(start_paused = true)]
async fn slow_dials_on_both_sides_prolong_a_partition_by_a_tenth_and_by_at_most_twenty_seconds() {
    let peers = Peers::new(2, Mode::Federated);
    let friends = [0, 1].map(|index| Friend::start(&peers, index, true));
    sleep(MINUTE).await;
    friends.iter().for_each(|friend| friend.transport.is_cut.store(false, SeqCst));
    assert!(time_until_connected(&friends).await <= MINUTE / 10 + USUAL_PAUSE);

    let peers = Peers::new(2, Mode::Federated);
    let friends = [0, 1].map(|index| Friend::start(&peers, index, true));
    sleep(10 * MINUTE).await;
    friends.iter().for_each(|friend| friend.transport.is_cut.store(false, SeqCst));
    assert!(time_until_connected(&friends).await <= MINUTE / 3 + USUAL_PAUSE);
}
