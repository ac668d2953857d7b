//! A transport inside one process, for tests.

use super::Transport;
use outvote_types::PublicKey;
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::io::DuplexStream;
use tokio::sync::mpsc;

/// The buffer in each direction of a stream.
const BUFFER_BYTES: usize = 64 * 1024;
/// The streams that wait for one replica to accept them. Further callers of `open` wait their turn.
const WAITING_MAX: usize = 64;

type Incoming = (DuplexStream, Option<PublicKey>);
type Replicas = BTreeMap<PublicKey, mpsc::Sender<Incoming>>;

/// A network inside this process, so that tests need no ports. Clones share the network.
///
/// Give the value from [`new`](Self::new) to the clients, and one from
/// [`for_replica`](Self::for_replica) to each replica. To inject faults, wrap these values in a
/// [`Transport`] of your own.
#[derive(Clone, Debug, Default)]
pub struct MemoryTransport {
    replicas: Arc<Mutex<Replicas>>,
    own: Option<Arc<Inbox>>,
}

#[derive(Debug)]
struct Inbox {
    link_key: PublicKey,
    streams: tokio::sync::Mutex<mpsc::Receiver<Incoming>>,
}

impl MemoryTransport {
    /// Creates a new network, and returns a transport that only opens streams.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns a transport in the same network that also accepts the streams for this link key. It
    /// replaces any earlier transport for that key.
    #[must_use]
    pub fn for_replica(&self, link_key: PublicKey) -> Self {
        let (sender, streams) = mpsc::channel(WAITING_MAX);
        self.replicas().insert(link_key, sender);
        let inbox = Inbox { link_key, streams: streams.into() };
        Self { replicas: Arc::clone(&self.replicas), own: Some(Arc::new(inbox)) }
    }

    fn replicas(&self) -> MutexGuard<'_, Replicas> {
        // Ignoring poisoning is safe, because no panic can leave an entry half updated.
        self.replicas.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Transport for MemoryTransport {
    type Stream = DuplexStream;

    async fn open(&self, replica: PublicKey) -> io::Result<DuplexStream> {
        let absent = || {
            let reason = "no replica with this link key is running in this `MemoryTransport`";
            io::Error::new(io::ErrorKind::ConnectionRefused, reason)
        };
        let sender = self.replicas().get(&replica).cloned().ok_or_else(absent)?;
        let (ours, theirs) = tokio::io::duplex(BUFFER_BYTES);
        sender.send((theirs, self.own.as_ref().map(|own| own.link_key))).await.map_err(|_| absent())?;
        Ok(ours)
    }

    async fn accept(&self) -> io::Result<Incoming> {
        let reason = "a replica needs the transport that `MemoryTransport::for_replica` returns";
        let own = self.own.as_ref().ok_or_else(|| io::Error::new(io::ErrorKind::Unsupported, reason))?;
        let next = own.streams.lock().await.recv().await;
        next.ok_or_else(|| io::Error::other("a later `MemoryTransport::for_replica` has taken over this key"))
    }
}
