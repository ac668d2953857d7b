//! Manages all of a replica's peer connections: their state, their send queues, and the tasks that
//! maintain them.

use crate::accept::Listener;
use crate::admission::Admission;
use crate::client::ClientConnection;
use crate::connector::Connector;
use crate::dial::Stream;
use crate::dialler::{DialRequester, Dialler};
use crate::error::TransportError;
use crate::event::{LinkEvent, LinkSink, ReceiveBudget};
use crate::failure_log::{FailureLog, FailureReason};
use crate::hello::Class;
use crate::identity::ClusterIdentity;
use crate::instance::{Instance, KnownProcesses};
use crate::instance_exchange::{ExchangeOutcome, InstanceExchange};
use crate::key::LinkKey;
use crate::limits::Limits;
use crate::outbox::Outbox;
use crate::overlay::{Path, key_in_address};
use crate::peer_sender::{PeerSender, PeerState};
use crate::socket::{ListenerGuard, Port};
use crate::tls::{ClientSide, ServerSide};
use outvote_types::{PublicKey, ReplicaId};
use std::net::SocketAddr;
use std::ops::Deref;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::runtime::Handle;
use tokio::sync::{Notify, mpsc, oneshot, watch};
use tokio::task::JoinHandle;

/// Members enter a new epoch at slightly different times, and reject each other until then. A
/// rejection is logged only if it still happens this long after the links were started.
const HANDOVER_GRACE: Duration = Duration::from_secs(3);

/// Where a member listens and which key it must show.
#[derive(Clone, Debug)]
pub struct PeerAddress {
    /// The replica's link key, from the committee.
    pub link_key: PublicKey,
    /// The address as `host:port`.
    pub address: String,
}

/// The configuration of a replica's peer connections.
#[derive(Clone, Debug)]
pub struct LinksConfig {
    /// This replica's index.
    pub me: ReplicaId,
    /// The cluster's identity.
    pub cluster: ClusterIdentity,
    /// All replicas in committee order, including this one.
    pub members: Vec<PeerAddress>,
    /// The limits and timeouts.
    pub limits: Limits,
    /// The runtime for priority connections, or `None` to use the current one. Running them on the
    /// thread that consumes their frames costs one thread wake-up per vote instead of three.
    pub urgent: Option<Handle>,
}

#[derive(Debug, Default)]
struct Peer {
    /// The address to dial.
    address: String,
    /// The current connection of each class: its generation, and a sender that closes it on drop.
    current: [Option<(u64, oneshot::Sender<()>)>; 2],
    connects: u64,
    /// Whether the latest connection uses TCP rather than the overlay.
    is_tcp: bool,
    last_error: Option<String>,
    /// Whether the last log message about this peer said that it is disconnected.
    is_logged_down: bool,
}

impl Peer {
    const fn is_up(&self) -> bool {
        self.current[0].is_some() && self.current[1].is_some()
    }
}

struct Slot {
    link_key: PublicKey,
    outboxes: [Outbox; 2],
    allowances: [ReceiveBudget; 2],
    peer: Mutex<Peer>,
    /// The processes seen with this peer's key.
    processes: Mutex<KnownProcesses>,
    /// Wakes the dialler from its backoff when the peer requests a callback.
    callback_requested: Notify,
    is_frame_arriving: AtomicBool,
}

impl Slot {
    fn peer(&self) -> MutexGuard<'_, Peer> {
        self.peer.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) struct Shared {
    pub(crate) me: ReplicaId,
    pub(crate) cluster: ClusterIdentity,
    pub(crate) limits: Limits,
    pub(crate) urgent: Option<Handle>,
    pub(crate) sink: Arc<dyn LinkSink>,
    pub(crate) connector: Connector,
    key: LinkKey,
    /// This process's instance ID.
    own: Instance,
    slots: Vec<Slot>,
    stop: watch::Receiver<()>,
    refusals: FailureLog,
    failures: FailureLog,
    started: Instant,
}

impl Shared {
    pub(crate) fn member(&self, key: &PublicKey) -> Option<ReplicaId> {
        let index = self.slots.iter().position(|slot| slot.link_key == *key)?;
        u16::try_from(index).ok().map(ReplicaId).filter(|id| *id != self.me)
    }

    pub(crate) fn link_key(&self, id: ReplicaId) -> PublicKey {
        self.slots[id.index()].link_key
    }

    /// Two replicas use TCP only if both have a host address, and no transport of their own.
    pub(crate) fn needs_overlay(&self, peer: ReplicaId) -> bool {
        let mut pair = [self.me, peer].into_iter().filter_map(|id| self.slots.get(id.index()));
        self.connector.is_custom() || pair.any(|slot| key_in_address(&slot.peer().address).is_some())
    }

    /// Returns the path to a peer, or `None` while its link is down.
    pub(crate) fn path(&self, id: ReplicaId) -> Option<Path> {
        let slot = self.slots.get(id.index())?;
        let is_tcp = Some(slot.peer()).filter(|peer| peer.is_up())?.is_tcp;
        if is_tcp { Some(Path::Tcp) } else { self.connector.overlay()?.path(&slot.link_key) }
    }

    pub(crate) fn outbox(&self, peer: ReplicaId, class: Class) -> &Outbox {
        &self.slots[peer.index()].outboxes[class as usize]
    }

    pub(crate) fn allowance(&self, peer: ReplicaId, class: Class) -> &ReceiveBudget {
        &self.slots[peer.index()].allowances[class as usize]
    }

    /// Returns the flag that is set when a read from this peer brings only a part of a frame.
    pub(crate) fn is_frame_arriving(&self, peer: ReplicaId) -> &AtomicBool {
        &self.slots[peer.index()].is_frame_arriving
    }

    /// Returns the number of replicas, including this one.
    pub(crate) const fn members(&self) -> usize {
        self.slots.len()
    }

    /// Returns each peer's connection state, in committee order.
    pub(crate) fn states(&self) -> Vec<PeerState> {
        let state = |slot: &Slot| {
            let peer = slot.peer();
            PeerState {
                up: peer.is_up(),
                connects: peer.connects,
                queued_bytes: slot.outboxes.iter().map(Outbox::bytes).sum(),
                dropped_frames: slot.outboxes.iter().map(Outbox::dropped).sum(),
                last_error: peer.last_error.clone(),
            }
        };
        self.slots.iter().map(state).collect()
    }

    /// Returns the number of incoming connections that were rejected, and the latest reason.
    pub(crate) fn refusals(&self) -> (u64, Option<String>) {
        self.refusals.so_far()
    }

    /// Resolves when the `Links` are dropped.
    pub(crate) async fn stopped(&self) {
        let mut stop = self.stop.clone();
        while stop.changed().await.is_ok() {}
    }

    /// Registers a new connection. It replaces any older one, which may have died unnoticed.
    pub(crate) fn attach(&self, id: ReplicaId, class: Class, is_tcp: bool) -> (u64, oneshot::Receiver<()>) {
        let slot = &self.slots[id.index()];
        let (ends, ended) = oneshot::channel();
        let mut peer = slot.peer();
        if peer.is_up() {
            self.sink.on_link(LinkEvent::Down(id));
        }
        peer.connects += 1;
        peer.is_tcp = is_tcp;
        let generation = peer.connects;
        peer.current[class as usize] = Some((generation, ends));
        slot.outboxes[class as usize].set_connected(true);
        if peer.is_up() {
            peer.last_error = None;
            // Log only after a logged failure, so that a liar cannot flood the log by reconnecting.
            if std::mem::take(&mut peer.is_logged_down) {
                tracing::info!(peer = %id, "the connection is restored");
            }
            // Report under the lock, so that `Up` and `Down` events arrive in order.
            self.sink.on_link(LinkEvent::Up(id));
        }
        (generation, ended)
    }

    pub(crate) fn detach(&self, id: ReplicaId, class: Class, generation: u64, ended: &TransportError) {
        let slot = &self.slots[id.index()];
        let mut peer = slot.peer();
        if peer.current[class as usize].as_ref().is_none_or(|(current, _)| *current != generation) {
            return;
        }
        let was_up = peer.is_up();
        peer.current[class as usize] = None;
        peer.last_error = Some(ended.to_string());
        slot.outboxes[class as usize].set_connected(false);
        if was_up {
            self.sink.on_link(LinkEvent::Down(id));
        }
    }

    pub(crate) fn refused(&self, reason: impl Into<FailureReason>, remote: SocketAddr) {
        let reason = reason.into();
        if !self.refusals.count(Instant::now(), &reason) {
            return;
        }
        // A node without members is about to join or has left, and members dial it by mistake.
        if self.slots.is_empty() {
            tracing::debug!(%remote, "a connection was refused: {}", reason.words());
        } else {
            tracing::warn!(%remote, "a connection was refused: {}", reason.words());
        }
    }

    /// D27: exchanges process IDs with the peer. Returns true if the peer is a new process, and
    /// fails if either side is a duplicate that must exit.
    pub(crate) async fn introduce(&self, id: ReplicaId, stream: &mut Stream) -> Result<bool, TransportError> {
        let slot = &self.slots[id.index()];
        let introduction = InstanceExchange {
            key: &self.key,
            cluster: &self.cluster,
            own: self.own,
            peer_key: &slot.link_key,
            peer: &slot.processes,
        };
        match introduction.make(stream).await? {
            ExchangeOutcome::Fine { is_new, has_proven, newer_seen } => {
                if let Some(younger) = newer_seen {
                    self.warn_of_younger(id, younger);
                }
                if has_proven {
                    // Disconnect whichever process is connected. The newer one gets the proof when
                    // it reconnects.
                    self.drop_links(id);
                }
                Ok(is_new)
            }
            ExchangeOutcome::PeerIsYounger { .. } => {
                self.sink.on_link(LinkEvent::Duplicate(id));
                Err(TransportError::PeerRunsTwice { peer: id })
            }
            ExchangeOutcome::WeAreYounger { older } => {
                let earlier_us = self.own.started_us().saturating_sub(older.started_us());
                self.sink.on_link(LinkEvent::Younger { shown_by: id, earlier_us });
                Err(TransportError::WeRunTwice)
            }
        }
    }

    fn warn_of_younger(&self, id: ReplicaId, younger: Instance) {
        let later_s = younger.started_us().saturating_sub(self.own.started_us()) / 1_000_000;
        let text = format!(
            "member {id} reports another process with this node's keys, started {later_s} seconds after \
             this one; if it is still running, it will be asked to exit"
        );
        if self.failures.count(Instant::now(), &FailureReason::Member(id, text.clone())) {
            tracing::warn!(peer = %id, "{text}");
        }
    }

    /// Closes both connections to a peer. The dialling side reconnects immediately.
    pub(crate) fn drop_links(&self, id: ReplicaId) {
        let slot = &self.slots[id.index()];
        let mut peer = slot.peer();
        let was_up = peer.is_up();
        // Dropping the sender ends the connection's task, whose `detach` then does nothing.
        for (current, outbox) in peer.current.iter_mut().zip(&slot.outboxes) {
            *current = None;
            outbox.set_connected(false);
        }
        if was_up {
            self.sink.on_link(LinkEvent::Down(id));
        }
        slot.callback_requested.notify_waiters();
    }

    /// Resolves when the peer next requests a callback, or when another event makes redialling
    /// worthwhile.
    pub(crate) fn callback_requested(&self, id: ReplicaId) -> impl Future<Output = ()> {
        self.slots[id.index()].callback_requested.notified()
    }

    pub(crate) fn address(&self, id: ReplicaId) -> String {
        let slot = &self.slots[id.index()];
        self.connector.locate(&slot.peer().address, Some(slot.link_key))
    }

    pub(crate) fn set_address(&self, id: ReplicaId, address: &str) {
        if let Some(slot) = self.slots.get(id.index()) {
            address.clone_into(&mut slot.peer().address);
        }
    }

    pub(crate) fn is_up(&self, id: ReplicaId) -> bool {
        self.slots[id.index()].peer().is_up()
    }

    pub(crate) fn failed(&self, id: ReplicaId, error: &TransportError) {
        let mut peer = self.slots[id.index()].peer();
        let text = error.to_string();
        let is_early = self.started.elapsed() < HANDOVER_GRACE && error.is_rejection();
        // Each new reason is logged once, not at every attempt.
        if !is_early && self.failures.count(Instant::now(), &FailureReason::Member(id, text.clone())) {
            tracing::warn!(peer = %id, "cannot connect: {text}");
            peer.is_logged_down = true;
        }
        peer.last_error = Some(text);
    }
}

/// The running peer connections. Dropping this value stops every task and connection.
#[derive(Debug)]
pub struct Links {
    sender: PeerSender,
    /// Dropping this sender stops the tasks.
    _stop: watch::Sender<()>,
    /// The task that owns the listener.
    accepting: JoinHandle<()>,
}

impl Links {
    /// Starts listening and dialling on the current tokio runtime. Client connections are sent to
    /// `clients`, and are rejected if it is `None` or full.
    ///
    /// # Errors
    /// Fails if the listener or the key cannot be used.
    pub fn start(
        config: LinksConfig,
        key: &LinkKey,
        port: impl Into<Port>,
        sink: Arc<dyn LinkSink>,
        clients: Option<mpsc::Sender<ClientConnection>>,
    ) -> Result<Self, TransportError> {
        let mut port = port.into();
        let listener = port.tcp.take().map(tokio::net::TcpListener::from_std).transpose()?;
        Self::begin(config, key, listener.map(ListenerGuard::from), &port.connector, sink, clients)
    }

    /// Like `start`, but listens on a port that stays open after these connections end.
    ///
    /// # Errors
    /// See [`Links::start`].
    pub fn start_at(
        config: LinksConfig,
        key: &LinkKey,
        port: &Port,
        sink: Arc<dyn LinkSink>,
        clients: Option<mpsc::Sender<ClientConnection>>,
    ) -> Result<Self, TransportError> {
        let listener = port.tcp.as_ref().map(|tcp| tokio::net::TcpListener::from_std(tcp.try_clone()?));
        Self::begin(config, key, listener.transpose()?.map(Box::new), &port.connector, sink, clients)
    }

    fn begin(
        config: LinksConfig,
        key: &LinkKey,
        listener: Option<impl Deref<Target = tokio::net::TcpListener> + Send + 'static>,
        connector: &Connector,
        sink: Arc<dyn LinkSink>,
        clients: Option<mpsc::Sender<ClientConnection>>,
    ) -> Result<Self, TransportError> {
        let LinksConfig { me, cluster, members, limits, urgent } = config;
        let (ends, stop) = watch::channel(());
        let slots = members.iter().map(|member| slot(member, &limits)).collect();
        let admission = Arc::new(Admission::new(&limits));
        let shared = Arc::new(Shared {
            me,
            cluster,
            limits,
            urgent,
            sink,
            connector: connector.clone(),
            key: key.again(),
            own: Instance::draw()?,
            slots,
            stop,
            refusals: FailureLog::default(),
            failures: FailureLog::default(),
            started: Instant::now(),
        });
        let keys: Vec<_> = members.iter().map(|member| member.link_key).collect();
        let side = ServerSide::new(key, &keys, shared.cluster.wire_version)?;
        if let Some(overlay) = connector.overlay() {
            overlay.set_members(&keys);
        }
        let accept = Listener { shared: shared.clone(), admission: admission.clone(), side, clients };
        let accepting = tokio::spawn(Arc::new(accept).run(listener));
        for (member, id) in members.iter().zip((0..).map(ReplicaId)) {
            if id > me {
                let side = ClientSide::new(member.link_key, Some(key))?;
                for class in Class::BOTH {
                    let shared = shared.clone();
                    let side = side.clone();
                    tokio::spawn(Dialler { shared, peer: id, class, side, ours: key.public_key() }.run());
                }
            } else if id < me {
                let side = ClientSide::new(member.link_key, Some(key))?;
                tokio::spawn(
                    DialRequester { shared: shared.clone(), peer: id, side, ours: key.public_key() }.run(),
                );
            }
        }
        // An application's transport replaces DNS too.
        if !connector.is_custom() {
            crate::host_names::reserve_handshakes(members, &admission);
        }
        Ok(Self { sender: PeerSender { shared }, _stop: ends, accepting })
    }

    /// Stops every task and connection, as dropping does. The port is free once the returned task
    /// has finished.
    #[must_use]
    pub fn close(self) -> JoinHandle<()> {
        self.accepting
    }

    /// Returns a handle for sending frames to peers.
    #[must_use]
    pub fn sender(&self) -> PeerSender {
        self.sender.clone()
    }
}

fn slot(member: &PeerAddress, limits: &Limits) -> Slot {
    let outbox = |bytes| Outbox::new(bytes, limits.idle_queue_max);
    Slot {
        link_key: member.link_key,
        outboxes: [outbox(limits.urgent_queue_max), outbox(limits.bulk_queue_max)],
        allowances: [ReceiveBudget::new(limits.unread_max), ReceiveBudget::new(limits.unread_max)],
        peer: Mutex::new(Peer { address: member.address.clone(), ..Peer::default() }),
        processes: Mutex::default(),
        callback_requested: Notify::new(),
        is_frame_arriving: AtomicBool::new(false),
    }
}
