//! The handle of an endpoint, through which the transport opens and accepts streams.

use crate::error::OverlayError;
use crate::records::AddressRecords;
use crate::settings::Settings;
use crate::shared::{DialRequest, Shared, Socket, lock};
use crate::{driver, stream};
use iroh::SecretKey;
use outvote_crypto::KeyPair;
use outvote_transport::overlay::{IncomingStream, Overlay, OverlayFuture, OverlayStream, Path, RelayState};
use outvote_types::PublicKey;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use tokio::sync::{mpsc, oneshot};

/// The streams that wait for the transport, and the dial requests that wait for the thread. Senders
/// wait their turn beyond this.
const QUEUE_MAX: usize = 64;

#[derive(Debug)]
enum Thread {
    NotStarted(mpsc::Receiver<DialRequest>),
    Running(JoinHandle<()>),
    Ended,
}

/// One key on the overlay. It opens its UDP socket and starts its thread, `overlay`, only when it
/// first dials or when [`Endpoint::bind`] is called.
#[derive(Debug)]
pub struct Endpoint {
    shared: Arc<Shared>,
    dials: mpsc::Sender<DialRequest>,
    incoming: tokio::sync::Mutex<mpsc::Receiver<IncomingStream>>,
    thread: Mutex<Thread>,
}

impl Endpoint {
    /// Creates the endpoint of the replica with this link key.
    #[must_use]
    pub fn for_replica(link_key: &KeyPair, settings: Settings) -> Self {
        Self::new(SecretKey::from_bytes(&link_key.seed()), true, settings)
    }

    /// Creates an endpoint that only dials, with a new random key. A client must not use the link
    /// key even if it can read it, because relays would send it the replica's packets.
    #[must_use]
    pub fn for_client(settings: Settings) -> Self {
        Self::new(SecretKey::generate(), false, settings)
    }

    fn new(secret: SecretKey, is_replica: bool, settings: Settings) -> Self {
        let (accepted, incoming) = mpsc::channel(QUEUE_MAX);
        let (dials, requests) = mpsc::channel(QUEUE_MAX);
        let shared = Arc::new(Shared::new(secret, is_replica, settings, accepted));
        Self { shared, dials, incoming: incoming.into(), thread: Mutex::new(Thread::NotStarted(requests)) }
    }

    /// Opens the UDP socket now, and returns its direct addresses as far as they are known.
    ///
    /// # Errors
    /// Fails if the port is in use or the operating system refuses it.
    pub async fn bind(&self) -> Result<Vec<SocketAddr>, OverlayError> {
        let failed = |why| OverlayError::Bind { address: self.shared.settings.listen, why };
        self.start().map_err(|error| failed(error.to_string()))?;
        match self.socket_when(|socket| !matches!(socket, Socket::Closed)).await {
            Socket::Open { addresses, .. } => Ok(addresses),
            Socket::Failed(why) => Err(failed(why)),
            Socket::Closed => Err(failed(closed().to_string())),
        }
    }

    /// Waits until the endpoint has reached a relay, which tells it its public address, and has
    /// saved its addresses. This does not wait for a relay if there is none. The caller must apply
    /// a timeout.
    pub async fn until_settled(&self) {
        self.socket_when(|socket| matches!(socket, Socket::Open { is_settled: true, .. })).await;
    }

    async fn socket_when(&self, is_wanted: impl FnMut(&Socket) -> bool) -> Socket {
        let mut socket = self.shared.socket.subscribe();
        tokio::select! {
            Ok(socket) = socket.wait_for(is_wanted) => socket.clone(),
            () = self.shared.stopping() => Socket::Closed,
        }
    }

    /// Sets the direct addresses at which the endpoint with this key is dialled.
    pub fn set_addresses(&self, key: PublicKey, addresses: &[SocketAddr]) {
        self.shared.peers().set(key, addresses.iter().copied());
    }

    /// Replaces the URLs of the relays that members run. They are used besides those in the
    /// settings.
    pub fn set_member_relays(&self, urls: &[String]) {
        self.shared.book().listed_relays = urls.to_vec();
        self.shared.apply_records();
    }

    /// Sets the address records to start with, and the link keys of the members whose records the
    /// endpoint keeps up to date.
    pub fn set_records(&self, records: AddressRecords, members: &[PublicKey]) {
        self.shared.book().records = records;
        self.shared.follow_members(members);
    }

    /// Returns the key of each connected endpoint, and its address unless it is relayed.
    #[must_use]
    pub fn connected(&self) -> Vec<(PublicKey, Option<SocketAddr>)> {
        self.shared.connections().remotes()
    }

    /// Tells all peers that the endpoint closes, and blocks until its thread has ended. Dropping
    /// the endpoint does the same.
    pub fn close(&self) {
        self.shared.is_stopping.send_replace(true);
        let thread = std::mem::replace(&mut *lock(&self.thread), Thread::Ended);
        if let Thread::Running(thread) = thread {
            // A panic was reported when it happened.
            let _ = thread.join();
        }
        // A stream keeps the port in use. If the queue is locked, a listener is emptying it.
        if let Ok(mut incoming) = self.incoming.try_lock() {
            while incoming.try_recv().is_ok() {}
        }
    }

    /// Returns the key that this endpoint proves to others.
    #[must_use]
    pub fn key(&self) -> PublicKey {
        self.shared.key()
    }

    pub(crate) fn is_connected_member(&self, key: &PublicKey) -> bool {
        let connections = self.shared.connections();
        connections.is_member(key) && connections.path(key).is_some()
    }

    fn start(&self) -> io::Result<()> {
        let mut thread = lock(&self.thread);
        *thread = match std::mem::replace(&mut *thread, Thread::Ended) {
            Thread::NotStarted(requests) => {
                let shared = Arc::clone(&self.shared);
                let builder = thread::Builder::new().name("overlay".into());
                Thread::Running(builder.spawn(move || driver::run(&shared, requests))?)
            }
            running @ Thread::Running(_) => running,
            Thread::Ended => return Err(closed()),
        };
        Ok(())
    }

    async fn open_stream(
        &self,
        remote: PublicKey,
        hints: &[SocketAddr],
    ) -> io::Result<Box<dyn OverlayStream>> {
        if remote == self.shared.key() {
            let [ours, theirs] = stream::local_pair();
            let incoming = IncomingStream::new(theirs, remote, Some((Ipv4Addr::LOCALHOST, 0).into()));
            self.shared.incoming.send(incoming).await.map_err(|_| closed())?;
            return Ok(ours);
        }
        let mut newest = self.shared.connections().newest(&remote);
        if newest.is_none() {
            self.start()?;
            let (done, outcome) = oneshot::channel();
            self.dials
                .send(DialRequest { remote, hints: hints.to_vec(), done })
                .await
                .map_err(|_| closed())?;
            outcome.await.map_err(|_| closed())?.map_err(io::Error::other)?;
            newest = self.shared.connections().newest(&remote);
        }
        let (connection, count) = newest.ok_or_else(|| io::Error::other("it closed the connection"))?;
        Ok(stream::over_quic(connection.open_bi().await.map_err(io::Error::other)?, count))
    }
}

fn closed() -> io::Error {
    io::Error::new(io::ErrorKind::NotConnected, "this program's UDP socket is restarting or closed")
}

impl Drop for Endpoint {
    fn drop(&mut self) {
        self.close();
    }
}

impl Overlay for Endpoint {
    fn open<'a>(
        &'a self,
        remote: PublicKey,
        hints: &'a [SocketAddr],
    ) -> OverlayFuture<'a, io::Result<Box<dyn OverlayStream>>> {
        Box::pin(self.open_stream(remote, hints))
    }

    fn accept(&self) -> OverlayFuture<'_, IncomingStream> {
        Box::pin(async {
            match self.incoming.lock().await.recv().await {
                Some(stream) => stream,
                // The channel never closes, because `shared` owns a sender.
                None => std::future::pending().await,
            }
        })
    }

    fn set_members(&self, members: &[PublicKey]) {
        self.shared.connections().set_members(members);
        self.shared.follow_members(members);
    }

    fn path(&self, remote: &PublicKey) -> Option<Path> {
        self.shared.connections().path(remote)
    }

    fn relays(&self) -> Vec<RelayState> {
        self.shared.relays().states()
    }

    fn direct_addresses(&self) -> OverlayFuture<'_, io::Result<Vec<SocketAddr>>> {
        Box::pin(async { self.bind().await.map_err(io::Error::other) })
    }
}
