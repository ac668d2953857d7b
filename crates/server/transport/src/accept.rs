//! The listener. Replicas and clients share one port: the TLS ALPN value selects the role, and a
//! replica proves it with its key. Streams from the overlay are admitted like TCP connections.

use crate::admission::{Admission, ClientPermit, Evicted};
use crate::carrier::Carrier;
use crate::client::ClientConnection;
use crate::dial::{CLIENT_READ_BYTES, LINK_READ_BYTES, Stream};
use crate::error::key_text;
use crate::failure_log::{FailureLog, FailureReason};
use crate::hello::{self, Class};
use crate::key::key_of;
use crate::link;
use crate::links::Shared;
use crate::overlay::IncomingStream;
use crate::socket::Socket;
use crate::tls::{REPLICA_ALPN, ServerSide};
use crate::unfinished_frames::AllUnfinished;
use outvote_types::ReplicaId;
use rustls::server::Acceptor;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::ops::Deref;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::time::MissedTickBehavior;
use tokio_rustls::{LazyConfigAcceptor, TlsStream};

/// The pause after `accept` fails, which usually means that file descriptors ran out.
pub(crate) const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Admission counts by IP address, but a relay hides addresses and a member's address may change at
/// any time. Streams are therefore counted under stand-in addresses in the unassigned network
/// `100::/8`, one /64 for each `index`.
const fn stand_in(index: u16) -> IpAddr {
    IpAddr::V6(Ipv6Addr::new(0x100, 0, 1, index, 0, 0, 0, 0))
}

/// All relayed strangers count as one address, because keys cost nothing.
const RELAYED_STRANGERS: IpAddr = stand_in(u16::MAX);

pub(crate) struct Listener {
    pub(crate) shared: Arc<Shared>,
    pub(crate) admission: Arc<Admission>,
    pub(crate) side: ServerSide,
    pub(crate) clients: Option<mpsc::Sender<ClientConnection>>,
}

enum Admitted {
    /// A peer only announced that it is running, and needs no lasting connection.
    CallbackRequested,
    Member(ReplicaId, Class, Stream),
    Client((ClientPermit, Evicted), Stream),
}

impl Listener {
    pub(crate) async fn run(self: Arc<Self>, listener: Option<impl Deref<Target = TcpListener>>) {
        // The total sizes of clients' partly received and partly sent frames.
        let unfinished = <[AllUnfinished; 2]>::default();
        let failures = FailureLog::default();
        let mut seconds = tokio::time::interval(Duration::from_secs(1));
        // Skip missed ticks, so that clients do not count as idle after this process was paused.
        seconds.set_missed_tick_behavior(MissedTickBehavior::Skip);
        if self.shared.connector.overlay().is_some() {
            (0..).take(self.shared.members()).for_each(|index| self.admission.add_member(stand_in(index)));
        }
        loop {
            let accepted = tokio::select! {
                biased;
                () = self.shared.stopped() => return,
                _ = seconds.tick() => {
                    self.admission.tick();
                    continue;
                }
                accepted = self.next(listener.as_deref()) => accepted,
            };
            match accepted {
                Ok((socket, remote, is_local)) => {
                    let Some(place) = self.admission.handshake(remote.ip(), is_local) else {
                        self.shared.refused("too many handshakes at once", remote);
                        continue;
                    };
                    let this = self.clone();
                    let unfinished = unfinished.clone();
                    tokio::spawn(async move {
                        let admitted = this.admit_in_time(socket, remote).await;
                        drop(place);
                        if let Some(admitted) = admitted {
                            // Boxed, so that a connection pays for this state only once admitted.
                            Box::pin(this.serve(admitted, remote, &unfinished)).await;
                        }
                    });
                }
                Err(error) => {
                    // Limit the logging, because this failure can last for hours.
                    if failures.count(Instant::now(), &error.to_string().into()) {
                        tracing::warn!(%error, "temporarily cannot accept connections");
                    }
                    tokio::select! {
                        () = tokio::time::sleep(ACCEPT_PAUSE) => {}
                        () = self.shared.stopped() => return,
                    }
                }
            }
        }
    }

    /// Returns the next connection of either carrier, the address that it counts against, and
    /// whether it comes from this machine.
    async fn next(&self, listener: Option<&TcpListener>) -> std::io::Result<(Carrier, SocketAddr, bool)> {
        let from_overlay = async {
            match self.shared.connector.overlay() {
                Some(overlay) => overlay.accept().await,
                None => std::future::pending().await,
            }
        };
        let from_port = async {
            match listener {
                Some(listener) => listener.accept().await,
                None => std::future::pending().await,
            }
        };
        // The choice is random, so that a flood on one carrier cannot starve the other.
        tokio::select! {
            accepted = from_port => {
                let (socket, remote) = accepted?;
                let is_local = socket.local_addr().is_ok_and(|here| here.ip() == remote.ip());
                Ok((Carrier::Tcp(socket), remote, is_local))
            }
            IncomingStream { stream, key, address } = from_overlay => {
                let remote = match (key.and_then(|key| self.shared.member(&key)), address) {
                    (Some(member), _) => SocketAddr::new(stand_in(member.0), 0),
                    (None, Some(address)) => address,
                    (None, None) => SocketAddr::new(RELAYED_STRANGERS, 0),
                };
                Ok((Carrier::Stream(stream), remote, false))
            }
        }
    }

    async fn admit_in_time(&self, socket: Carrier, remote: SocketAddr) -> Option<Admitted> {
        // F-X01: the timeout stops a silent connection from occupying a handshake slot.
        let admitted = tokio::select! {
            admitted = tokio::time::timeout(self.shared.limits.handshake_timeout, self.admit_when_readable(socket, remote)) => admitted,
            () = self.shared.stopped() => return None,
        };
        let admitted = admitted.unwrap_or_else(|_| Err("the handshake timed out".into()));
        admitted.map_err(|reason| self.shared.refused(reason, remote)).ok()
    }

    /// Allocates the TLS state only once the peer has sent something, so that a flood of silent
    /// connections costs little memory.
    async fn admit_when_readable(
        &self,
        socket: Carrier,
        remote: SocketAddr,
    ) -> Result<Admitted, FailureReason> {
        if let Carrier::Tcp(tcp) = &socket {
            tcp.peek(&mut [0]).await.map_err(|error| error.to_string())?;
        }
        Box::pin(self.admit(socket, remote)).await
    }

    async fn admit(&self, socket: Carrier, remote: SocketAddr) -> Result<Admitted, FailureReason> {
        let to_text = |error: std::io::Error| error.to_string();
        let socket = Socket::over(socket, &self.shared.limits).map_err(to_text)?;
        let start = LazyConfigAcceptor::new(Acceptor::default(), socket).await.map_err(to_text)?;
        let (is_member, checked) = {
            let offered: Vec<&[u8]> = start.client_hello().alpn().into_iter().flatten().collect();
            (offered.contains(&REPLICA_ALPN), self.side.check_client(&offered))
        };
        if is_member {
            let stream = start.into_stream(self.side.replicas.clone()).await.map_err(|error| {
                match self.side.pinned.take_refused() {
                    Some(key) => {
                        format!("{} is not the link key of any member: {error}", key_text(Some(key)))
                    }
                    None => describe_handshake_error(&error),
                }
            })?;
            return self.admit_member(stream).await;
        }
        if self.clients.is_none() {
            return Err("this node does not accept clients".into());
        }
        if let Err(refusal) = checked {
            if let Some(config) = refusal.config {
                start.into_stream(config).await.map_err(to_text)?;
            }
            return Err(refusal.reason.into());
        }
        let place = self.admission.client(remote.ip()).ok_or("too many clients")?;
        let mut stream = start.into_stream(self.side.clients.clone()).await.map_err(to_text)?;
        stream.get_mut().0.trust(CLIENT_READ_BYTES);
        stream.get_ref().0.bound(&self.shared.limits).map_err(to_text)?;
        Ok(Admitted::Client(place, TlsStream::Server(stream)))
    }

    async fn admit_member(
        &self,
        mut stream: tokio_rustls::server::TlsStream<Socket>,
    ) -> Result<Admitted, FailureReason> {
        let shown = stream.get_ref().1.peer_certificates().and_then(|shown| key_of(shown.first()?));
        let peer = shown
            .and_then(|key| self.shared.member(&key))
            .ok_or("the peer did not present a member's link key")?;
        self.shared.connector.on_present(&self.shared.link_key(peer));
        stream.get_mut().0.trust(LINK_READ_BYTES);
        // Only the replica with the lower index dials, which avoids duplicate connections.
        let answered = hello::answer(&mut stream, &self.shared.cluster, peer < self.shared.me).await;
        match answered.map_err(|error| {
            FailureReason::Member(peer, format!("member {peer} did not complete the handshake: {error}"))
        })? {
            Ok(class) => {
                let mut stream = TlsStream::Server(stream);
                let introduced = self.shared.introduce(peer, &mut stream).await;
                let is_new = introduced.map_err(|error| FailureReason::Member(peer, error.to_string()))?;
                if class != Class::CallbackRequest {
                    return Ok(Admitted::Member(peer, class, stream));
                }
                if is_new {
                    // The peer is a new process, so any existing connections lead to its old one.
                    self.shared.drop_links(peer);
                }
                Ok(Admitted::CallbackRequested)
            }
            Err(verdict) => Err(FailureReason::Member(
                peer,
                format!("member {peer} was rejected: {}", verdict.describe()),
            )),
        }
    }

    async fn serve(&self, admitted: Admitted, remote: SocketAddr, unfinished: &[AllUnfinished; 2]) {
        match admitted {
            Admitted::CallbackRequested => {}
            Admitted::Member(peer, class, stream) => {
                self.admission.record_address(peer, remote.ip());
                link::serve(&self.shared, peer, class, stream).await;
            }
            Admitted::Client(place, stream) => {
                let limits = &self.shared.limits;
                let connection = ClientConnection::new(remote, stream, place, unfinished, limits);
                if let Some(clients) = &self.clients
                    && clients.try_send(connection).is_err()
                {
                    self.shared.refused("the gateway is full", remote);
                }
            }
        }
    }
}

/// Explains a handshake error. The dialling side checks this node's key first, and aborts without
/// showing its own if it expected a different one.
fn describe_handshake_error(error: &std::io::Error) -> String {
    use rustls::{AlertDescription, Error};
    let cause = error.get_ref().and_then(|inner| inner.downcast_ref::<Error>());
    if matches!(cause, Some(Error::AlertReceived(AlertDescription::AccessDenied))) {
        return "the connecting peer does not recognise this node's link key: it belongs to another cluster, \
                or has a different committee file"
            .into();
    }
    error.to_string()
}
