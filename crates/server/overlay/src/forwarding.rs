//! Lets the commands on a replica's machine use that replica's connections.
//!
//! Two replicas behind NAT stay connected when their relay fails, but a new connection needs the
//! relay. A replica therefore forwards streams for anybody who can read its directory. It passes
//! on only bytes: TLS runs between the client and the other replica, and the client verifies every
//! result as usual.
//!
//! The replica listens on a loopback port, and writes that port and a random secret to a private
//! file. A client sends the secret and the link key of the replica that it wants. It receives one
//! byte if the stream is open, and otherwise the connection closes.

use crate::endpoint::Endpoint;
use crate::shared::lock;
use crate::stream;
use iroh::SecretKey;
use outvote_transport::overlay::{IncomingStream, Overlay, OverlayFuture, OverlayStream, Path, RelayState};
use outvote_types::{Digest, PublicKey};
use outvote_util::fs::{atomic_file, text_file};
use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{sleep, timeout};

/// How long a client's own dial runs before the replica is asked too. A connection of its own is
/// better for a client, because its uploads then do not share a connection with votes.
const HEAD_START: Duration = Duration::from_millis(300);
/// How long a client may take to send its request, and the other replica to accept the stream.
const OPEN_TIMEOUT: Duration = Duration::from_secs(10);
/// The pause after `accept` fails, which usually means that file descriptors ran out.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);
/// The forwarded streams to one replica. The rest of the streams that it allows stay free for the
/// link and for this replica's own clients.
const STREAMS_PER_KEY_MAX: usize = 8;
/// The local connections, including those that have not sent the secret yet.
const CONNECTIONS_MAX: usize = 256;
/// The file contains the secret, followed by the port.
const FILE_BYTES: u64 = 32 + 2;
const OPENED: u8 = 1;

/// Forwards local clients' streams over a replica's connections, until it is dropped.
#[derive(Debug)]
pub struct Forwarder {
    file: PathBuf,
    task: JoinHandle<()>,
}

struct Server {
    endpoint: Arc<Endpoint>,
    /// Digests are compared, so the time that the comparison takes reveals nothing useful.
    secret_digest: Digest,
    /// Each forwarded stream holds a clone of its key's entry.
    streams: Mutex<BTreeMap<PublicKey, Arc<()>>>,
}

impl Forwarder {
    /// Listens on a loopback port, and writes the file that [`ForwardedClient`] reads.
    ///
    /// # Errors
    /// Fails if no port is available or the file cannot be written.
    pub async fn start(endpoint: Arc<Endpoint>, file: PathBuf) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let secret = SecretKey::generate().to_bytes();
        let path = file.clone();
        let content = [&secret[..], &listener.local_addr()?.port().to_be_bytes()].concat();
        tokio::task::spawn_blocking(move || atomic_file::replace(&path, &content, 0o600)).await??;
        let server = Server { endpoint, secret_digest: Digest::of(&secret), streams: Mutex::default() };
        Ok(Self { file, task: tokio::spawn(Arc::new(server).serve(listener)) })
    }
}

impl Drop for Forwarder {
    fn drop(&mut self) {
        self.task.abort();
        // A leftover file only makes a client try a closed port.
        let _ = std::fs::remove_file(&self.file);
    }
}

impl Server {
    async fn serve(self: Arc<Self>, listener: TcpListener) {
        let mut connections = JoinSet::new();
        loop {
            tokio::select! {
                // An error concerns only that client, which sees its connection close.
                Some(_) = connections.join_next() => {}
                accepted = listener.accept() => match accepted {
                    Ok((socket, _)) if connections.len() < CONNECTIONS_MAX => {
                        connections.spawn(Arc::clone(&self).forward(socket));
                    }
                    _ => sleep(ACCEPT_PAUSE).await,
                },
            }
        }
    }

    async fn forward(self: Arc<Self>, mut socket: TcpStream) -> io::Result<()> {
        let mut secret = [0; 32];
        let mut remote = PublicKey([0; 32]);
        timeout(OPEN_TIMEOUT, socket.read_exact(&mut secret)).await??;
        timeout(OPEN_TIMEOUT, socket.read_exact(&mut remote.0)).await??;
        // The replica dials its members itself, so a client gains nothing from a further dial.
        let is_connected = remote == self.endpoint.key() || self.endpoint.is_connected_member(&remote);
        if Digest::of(&secret) != self.secret_digest || !is_connected {
            return Ok(());
        }
        let Some(_slot) = self.try_take_slot(remote) else { return Ok(()) };
        let mut stream = timeout(OPEN_TIMEOUT, self.endpoint.open(remote, &[])).await??;
        socket.set_nodelay(true)?;
        socket.write_u8(OPENED).await?;
        copy_bidirectional(&mut socket, &mut stream).await.map(drop)
    }

    fn try_take_slot(&self, remote: PublicKey) -> Option<Arc<()>> {
        let mut streams = lock(&self.streams);
        streams.retain(|_, slots| Arc::strong_count(slots) > 1);
        let slots = streams.entry(remote).or_default();
        (Arc::strong_count(slots) <= STREAMS_PER_KEY_MAX).then(|| Arc::clone(slots))
    }
}

/// A client's endpoint that also asks a [`Forwarder`] when its own dial is slow or fails.
#[derive(Debug)]
pub struct ForwardedClient {
    own: Endpoint,
    file: PathBuf,
}

impl ForwardedClient {
    /// Combines a client's endpoint with the file of a forwarder, which need not be running.
    #[must_use]
    pub const fn new(own: Endpoint, file: PathBuf) -> Self {
        Self { own, file }
    }

    /// Returns the client's own endpoint.
    #[must_use]
    pub const fn endpoint(&self) -> &Endpoint {
        &self.own
    }

    async fn try_through_replica(&self, remote: PublicKey) -> Option<Box<dyn OverlayStream>> {
        sleep(HEAD_START).await;
        // The file is read each time, because the replica may have restarted.
        let content = text_file::read_bytes(&self.file, FILE_BYTES).ok()?;
        let (secret, port) = content.split_last_chunk()?;
        let mut socket = TcpStream::connect((Ipv4Addr::LOCALHOST, u16::from_be_bytes(*port))).await.ok()?;
        socket.set_nodelay(true).ok()?;
        socket.write_all(&[secret, &remote.0[..]].concat()).await.ok()?;
        (socket.read_u8().await.ok()? == OPENED).then(|| stream::over_tcp(socket))
    }
}

impl Overlay for ForwardedClient {
    fn open<'a>(
        &'a self,
        remote: PublicKey,
        hints: &'a [SocketAddr],
    ) -> OverlayFuture<'a, io::Result<Box<dyn OverlayStream>>> {
        Box::pin(async move {
            let mut forwarded = Box::pin(self.try_through_replica(remote));
            let mut own = self.own.open(remote, hints);
            tokio::select! {
                opened = &mut own => match opened {
                    Err(error) => forwarded.await.ok_or(error),
                    opened => opened,
                },
                stream = &mut forwarded => match stream {
                    Some(stream) => Ok(stream),
                    None => own.await,
                },
            }
        })
    }

    fn accept(&self) -> OverlayFuture<'_, IncomingStream> {
        self.own.accept()
    }

    fn set_members(&self, members: &[PublicKey]) {
        self.own.set_members(members);
    }

    fn path(&self, remote: &PublicKey) -> Option<Path> {
        self.own.path(remote)
    }

    fn relays(&self) -> Vec<RelayState> {
        self.own.relays()
    }
}
