//! Test fixture: replicas on loopback, and a sink that records what it receives.
#![allow(dead_code, clippy::unwrap_used, unreachable_pub)]

pub mod stranger;

use outvote_crypto::KeyPair;
use outvote_transport::*;
use outvote_types::{BoundedVec, Committee, Epoch, Mode, Parameters, PublicKey, ReplicaId};
use std::net::{SocketAddr, TcpListener};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

pub const PATIENCE: Duration = Duration::from_secs(30);
/// What a pause of the whole machine counts for, however long it is.
const MOMENT: Duration = Duration::from_millis(10);

pub fn key(seed: u8) -> LinkKey {
    LinkKey::new(KeyPair::from_seed([seed; 32]))
}

pub fn public(seed: u8) -> PublicKey {
    key(seed).public_key()
}

pub fn loopback() -> (TcpListener, String) {
    outvote_testkit::raise_open_file_limit();
    let listener = bind(SocketAddr::from(([127, 0, 0, 1], 0))).unwrap();
    let address = listener.local_addr().unwrap().to_string();
    (listener, address)
}

/// Bounds that are not reached while the machine stands still for some seconds. Tests of deadlines
/// set their own.
pub fn limits() -> Limits {
    Limits { handshake_timeout: PATIENCE, user_timeout: PATIENCE, ..Limits::default() }
}

/// What comes of this within so much time in which the machine works; `None` if nothing does.
pub async fn within<T>(time: Duration, doing: impl Future<Output = T>) -> Option<T> {
    let mut doing = pin!(doing);
    for _ in 0..time.as_millis() / MOMENT.as_millis() {
        if let Ok(done) = tokio::time::timeout(MOMENT, doing.as_mut()).await {
            return Some(done);
        }
    }
    None
}

/// A cluster's identity, made of parts that tests can change.
pub fn cluster() -> ClusterIdentity {
    let committee = Committee {
        genesis_salt: [7; 32],
        epoch: Epoch(0),
        mode: Mode::Byzantine,
        demo: true,
        parameters: Parameters::default(),
        members: BoundedVec::default(),
    };
    (&committee).into()
}

pub struct Member {
    pub links: Links,
    pub sender: PeerSender,
    pub events: mpsc::UnboundedReceiver<LinkEvent>,
    pub clients: mpsc::Receiver<ClientConnection>,
}

pub fn config(me: u16, members: &[(u8, String)], limits: Limits) -> LinksConfig {
    let address =
        |(seed, address): &(u8, String)| PeerAddress { link_key: public(*seed), address: address.clone() };
    LinksConfig {
        me: ReplicaId(me),
        cluster: cluster(),
        members: members.iter().map(address).collect(),
        limits,
        urgent: None,
    }
}

impl Member {
    pub fn start(config: LinksConfig, own: &LinkKey, port: impl Into<outvote_transport::Port>) -> Self {
        let (sink, events) = mpsc::unbounded_channel();
        let sink = move |event| {
            let _ = sink.send(event);
        };
        let (gateway, clients) = mpsc::channel(64);
        let links = Links::start(config, own, port, Arc::new(sink), Some(gateway)).unwrap();
        Self { sender: links.sender(), links, events, clients }
    }

    /// Ends it, and waits until its port is free.
    pub async fn stop(self) {
        self.links.close().await.unwrap();
    }

    pub async fn event(&mut self) -> LinkEvent {
        tokio::time::timeout(PATIENCE, self.events.recv()).await.unwrap().unwrap()
    }

    pub async fn until_up(&mut self, peer: u16) {
        while !matches!(self.event().await, LinkEvent::Up(up) if up == ReplicaId(peer)) {}
    }

    pub async fn until_down(&mut self, peer: u16) {
        while !matches!(self.event().await, LinkEvent::Down(down) if down == ReplicaId(peer)) {}
    }

    /// The next frames, with the connection that brought them.
    pub async fn frames(&mut self) -> (ReplicaId, bool, Vec<Vec<u8>>, FramePermit) {
        loop {
            if let LinkEvent::Frames { peer, urgent, frames, hold } = self.event().await {
                return (peer, urgent, frames, hold);
            }
        }
    }
}

/// A member whose only other one is nowhere, and that is known at once.
pub fn alone(limits: Limits) -> (Member, String) {
    let (listener, address) = loopback();
    let members = vec![(1, address.clone()), (2, "127.0.0.1:1".into())];
    (Member::start(config(0, &members, limits), &key(1), listener), address)
}

/// Two members that are joined.
pub async fn pair(limits: Limits) -> (Member, Member, Vec<(u8, String)>) {
    let (one, at_one) = loopback();
    let (two, at_two) = loopback();
    let members = vec![(1, at_one), (2, at_two)];
    let mut a = Member::start(config(0, &members, limits.clone()), &key(1), one);
    let mut b = Member::start(config(1, &members, limits), &key(2), two);
    a.until_up(1).await;
    b.until_up(0).await;
    (a, b, members)
}

/// Starts a member again at its address.
pub async fn restart(me: u16, members: &[(u8, String)]) -> Member {
    let (seed, address) = &members[usize::from(me)];
    Member::start(config(me, members, limits()), &key(*seed), bind(address.parse().unwrap()).unwrap())
}

/// Starts a member with the key 1, and returns it with the address that clients dial.
pub async fn with_clients() -> (Member, String) {
    alone(limits())
}

/// Returns the connector through which clients reach these members.
pub fn connector() -> Connector {
    Connector::default()
}
