//! H36: the founder's listener, which receives the other machines' offers and blocks.

use super::super::clocks;
use crate::common::failure::Failure;
use crate::overlay::Endpoint;
use outvote::NodeDir;
use outvote::committee::Committee;
use outvote_node::Settings;
use outvote_node::succession::{self, Offer, Page, Reply};
use outvote_transport::{ClientConnection, Limits, LinkEvent, LinkKey, Links, LinksConfig, Port};
use outvote_types::joining::JoinSecret;
use outvote_types::{Block, Certificate, Digest, ReplicaId, Sequence, decode, encode};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;

const CONNECTIONS_MAX: usize = 32;
/// The size of the blocks that one connection may send before their certificate. A backup has one
/// certificate for all blocks since its checkpoint, which are about 64 MiB at most (C1).
const UNCERTIFIED_BYTES_MAX: usize = 128 << 20;
/// How long one page may take over a slow connection.
pub(super) const PAGE_TIMEOUT: Duration = Duration::from_secs(120);
/// How long the founder waits for the others to hear that the successor exists.
const FAREWELL_TIMEOUT: Duration = Duration::from_secs(5);

/// An offer whose secret and signature are valid.
pub(super) struct Arrival {
    pub(super) offer: Offer,
    /// Blocks and the certificate of the last one, neither of which has been verified.
    pub(super) blocks: Option<(Vec<Block>, Certificate)>,
    /// Takes the founder's last block.
    pub(super) reached: oneshot::Sender<Sequence>,
}

/// What every connection needs.
#[derive(Clone)]
struct ConnectionHandler {
    old: Digest,
    secret: JoinSecret,
    arrivals: mpsc::Sender<Arrival>,
    successor: Arc<OnceLock<Digest>>,
}

/// Listens with the old replica's key and addresses, and serves its relay if it has one.
pub(super) struct Meeting {
    handler: ConnectionHandler,
    clients: mpsc::Receiver<ClientConnection>,
    arrivals: mpsc::Receiver<Arrival>,
    connections: JoinSet<Option<()>>,
    _links: Links,
    _endpoint: Endpoint,
}

/// Serves the replica's relay, if it has one, until the runtime ends.
pub(super) async fn serve_relay(
    home: &NodeDir,
    config: &Settings,
    endpoint: &mut Endpoint,
) -> Result<(), Failure> {
    if let Some(server) = crate::https::open(home, config, endpoint)? {
        let address = config.network.http;
        let local = tokio::net::TcpListener::bind(address).await;
        let local = local.map_err(|error| Failure::failed(format!("cannot listen on {address}: {error}")))?;
        tokio::spawn(succession::serve_site(local, server.into_site()));
    }
    Ok(())
}

impl Meeting {
    /// Returns once the token's routes are known. The ports stay open until the runtime ends.
    pub(super) async fn open(home: &NodeDir, old: &Committee, secret: JoinSecret) -> Result<Self, Failure> {
        let config = Settings::load(&home.config())?;
        let mut endpoint = Endpoint::start(home, &config).await?;
        serve_relay(home, &config, &mut endpoint).await?;
        let limits =
            Limits { clients_max: CONNECTIONS_MAX, unfinished_timeout: PAGE_TIMEOUT, ..Limits::default() };
        let alone =
            LinksConfig { me: ReplicaId(0), cluster: old.into(), members: Vec::new(), limits, urgent: None };
        let key = LinkKey::new(home.keys()?.link);
        let (accepted, clients) = mpsc::channel(CONNECTIONS_MAX);
        let links = outvote_transport::bind(config.network.listen)
            .map(|listener| Port::new(Some(listener), endpoint.connector()))
            .and_then(|port| Links::start(alone, &key, port, Arc::new(|_: LinkEvent| ()), Some(accepted)))
            .map_err(Failure::failed)?;
        endpoint.until_reachable().await;
        let (sender, arrivals) = mpsc::channel(1);
        let handler =
            ConnectionHandler { old: old.cluster_id(), secret, arrivals: sender, successor: Arc::default() };
        Ok(Self {
            handler,
            clients,
            arrivals,
            connections: JoinSet::new(),
            _links: links,
            _endpoint: endpoint,
        })
    }

    /// Waits for the next valid offer. This is cancel-safe.
    pub(super) async fn next(&mut self) -> Arrival {
        loop {
            tokio::select! {
                Some(client) = self.clients.recv() => drop(self.connections.spawn(self.handler.clone().serve(client))),
                Some(_) = self.connections.join_next() => {}
                Some(arrival) = self.arrivals.recv() => return arrival,
            }
        }
    }

    /// Tells the machines that are here the successor's ID, which they need for a member's relay.
    pub(super) async fn close(mut self, successor: Digest) {
        self.handler.successor.get_or_init(|| successor);
        drop(self.arrivals);
        // A machine that misses this learns the ID from the successor's replica.
        let all_left = async { while self.connections.join_next().await.is_some() {} };
        let _ = tokio::time::timeout(FAREWELL_TIMEOUT, all_left).await;
    }
}

impl ConnectionHandler {
    /// Serves one connection until it breaks, is evicted, or sends something else than offers.
    async fn serve(self, client: ClientConnection) -> Option<()> {
        let ClientConnection { mut reader, mut writer, mut displaced, .. } = client;
        let mut waiting = Vec::new();
        let mut bytes = 0;
        loop {
            let frame = tokio::select! {
                frame = reader.next() => frame.ok()??,
                _ = &mut displaced => return None,
            };
            if let Some(time) = clocks::response_to(&frame) {
                writer.send(&[time]).await.ok()?;
                continue;
            }
            let (offer, page): (Offer, Page) = decode(&frame).ok()?;
            let reply = if offer.is_valid(&self.old, self.secret) {
                bytes += if page.blocks.is_empty() { 0 } else { frame.len() };
                if bytes <= UNCERTIFIED_BYTES_MAX {
                    waiting.extend(page.blocks.into_inner());
                }
                bytes = if page.commit.is_some() { 0 } else { bytes };
                let blocks = page.commit.map(|commit| (std::mem::take(&mut waiting), commit));
                self.pass_on(offer, blocks).await?
            } else {
                Reply::Refused
            };
            writer.send(&[encode(&reply)]).await.ok()?;
        }
    }

    async fn pass_on(&self, offer: Offer, blocks: Option<(Vec<Block>, Certificate)>) -> Option<Reply> {
        let (reached, answer) = oneshot::channel();
        // After the meeting, this fails and drops `reached`.
        drop(self.arrivals.send(Arrival { offer, blocks, reached }).await);
        answer.await.ok().map(Reply::Reached).or_else(|| self.successor.get().copied().map(Reply::Founded))
    }
}
