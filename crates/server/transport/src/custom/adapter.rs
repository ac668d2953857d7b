//! Presents an application's [`Transport`] as an [`Overlay`].

use super::watched::{TIMING, local_pair, watch};
use super::{Absences, Transport};
use crate::accept::ACCEPT_PAUSE;
use crate::failure_log::FailureLog;
use crate::overlay::{IncomingStream, Overlay, OverlayFuture, OverlayStream, Path, RelayState};
use outvote_types::PublicKey;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::task::Poll;
use std::time::Instant;
use tokio::sync::{Mutex, mpsc};

/// The accepted streams that wait for the listener, for example between two epochs.
const WAITING_MAX: usize = 64;

/// A [`Transport`] as a trait object.
trait AnyTransport: Send + Sync {
    fn open_any(&self, replica: PublicKey) -> OverlayFuture<'_, io::Result<Box<dyn OverlayStream>>>;
    fn accept_any(&self) -> OverlayFuture<'_, io::Result<IncomingStream>>;
}

impl<T: Transport> AnyTransport for T {
    fn open_any(&self, replica: PublicKey) -> OverlayFuture<'_, io::Result<Box<dyn OverlayStream>>> {
        Box::pin(async move { Ok(watch(self.open(replica).await?, TIMING)) })
    }

    fn accept_any(&self) -> OverlayFuture<'_, io::Result<IncomingStream>> {
        Box::pin(async {
            let (stream, key) = self.accept().await?;
            Ok(IncomingStream { stream: watch(stream, TIMING), key, address: None })
        })
    }
}

pub(crate) struct Adapter {
    transport: Arc<dyn AnyTransport>,
    /// A replica's link key. Streams to it stay in memory, because few peers can dial themselves.
    own: Option<PublicKey>,
    pub(crate) absences: Absences,
    accepted: mpsc::Sender<IncomingStream>,
    waiting: Mutex<mpsc::Receiver<IncomingStream>>,
}

impl Adapter {
    /// Creates an adapter that only opens streams.
    pub(crate) fn new<T: Transport>(transport: Arc<T>) -> Self {
        Self::with(transport, None)
    }

    /// Creates an adapter of the same transport for the replica with this link key.
    pub(crate) fn for_replica(&self, link_key: PublicKey) -> Self {
        Self::with(Arc::clone(&self.transport), Some(link_key))
    }

    fn with(transport: Arc<dyn AnyTransport>, own: Option<PublicKey>) -> Self {
        let (accepted, waiting) = mpsc::channel(WAITING_MAX);
        Self { transport, own, absences: Absences::default(), accepted, waiting: waiting.into() }
    }

    /// Accepts streams for ever. The listener cannot do this itself, because it cancels its calls.
    pub(crate) async fn accept_all(&self) {
        let failures = FailureLog::default();
        loop {
            match without_panic(self.transport.accept_any()).await {
                Ok(stream) => {
                    // A peer in another epoch connects only as a client, which proves no key.
                    if let Some(key) = &stream.key {
                        self.absences.on_present(key);
                    }
                    // Sending cannot fail, because this adapter owns the receiver.
                    drop(self.accepted.send(stream).await);
                }
                Err(error) => {
                    if failures.count(Instant::now(), &error.to_string().into()) {
                        tracing::warn!(%error, "the application's transport cannot accept streams");
                    }
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            }
        }
    }
}

/// Turns a panic into an error. It would otherwise end the task that reconnects to a peer.
async fn without_panic<T>(mut call: OverlayFuture<'_, io::Result<T>>) -> io::Result<T> {
    std::future::poll_fn(|cx| {
        catch_unwind(AssertUnwindSafe(|| call.as_mut().poll(cx)))
            .unwrap_or_else(|_| Poll::Ready(Err(io::Error::other("the application's transport panicked"))))
    })
    .await
}

impl Overlay for Adapter {
    fn open<'a>(
        &'a self,
        remote: PublicKey,
        _: &'a [SocketAddr],
    ) -> OverlayFuture<'a, io::Result<Box<dyn OverlayStream>>> {
        Box::pin(async move {
            if self.own != Some(remote) {
                return without_panic(self.transport.open_any(remote)).await;
            }
            let [ours, theirs] = local_pair();
            let incoming = IncomingStream::new(theirs, remote, Some((Ipv4Addr::LOCALHOST, 0).into()));
            self.accepted.send(incoming).await.map_err(|_| io::ErrorKind::NotConnected)?;
            Ok(ours)
        })
    }

    fn accept(&self) -> OverlayFuture<'_, IncomingStream> {
        Box::pin(async {
            match self.waiting.lock().await.recv().await {
                Some(stream) => stream,
                // The channel never closes, because this adapter owns a sender.
                None => std::future::pending().await,
            }
        })
    }

    fn set_members(&self, _: &[PublicKey]) {}

    fn path(&self, _: &PublicKey) -> Option<Path> {
        Some(Path::Custom)
    }

    fn relays(&self) -> Vec<RelayState> {
        Vec::new()
    }
}
