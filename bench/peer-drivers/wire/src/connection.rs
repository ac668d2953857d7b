//! The client side of a connection.

use crate::frame::{Frame, READ_BYTES, write};
use std::collections::HashMap;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::io::BufReader;
use tokio::net::TcpStream;
use tokio::sync::{mpsc, oneshot};

type Waiting = Arc<Mutex<HashMap<u64, oneshot::Sender<Frame>>>>;

fn locked(waiting: &Waiting) -> MutexGuard<'_, HashMap<u64, oneshot::Sender<Frame>>> {
    // A map stays valid even if a holder panicked.
    waiting.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The client end of a connection.
#[derive(Clone, Debug)]
pub struct Connection {
    next: Arc<AtomicU64>,
    waiting: Waiting,
    frames: mpsc::UnboundedSender<Frame>,
}

impl Connection {
    /// Connects.
    ///
    /// # Errors
    /// Fails if nothing listens at `address`.
    pub async fn open(address: &str) -> io::Result<Self> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let (read, half) = stream.into_split();
        let (frames, outgoing) = mpsc::unbounded_channel();
        let waiting = Waiting::default();
        tokio::spawn(write(half, outgoing));
        let answered = waiting.clone();
        tokio::spawn(async move {
            let mut read = BufReader::with_capacity(READ_BYTES, read);
            while let Ok(frame) = Frame::read(&mut read).await {
                if let Some(caller) = locked(&answered).remove(&frame.id) {
                    // The caller may have given up.
                    let _ = caller.send(frame);
                }
            }
            // Dropping the senders tells the callers that no response will come.
            locked(&answered).clear();
        });
        Ok(Self { next: Arc::default(), waiting, frames })
    }

    /// Sends a request, and waits for the response.
    ///
    /// # Errors
    /// Fails if the connection closes first.
    pub async fn ask(&self, kind: u8, body: Vec<u8>) -> io::Result<Frame> {
        let broken = || io::Error::from(io::ErrorKind::BrokenPipe);
        let id = self.next.fetch_add(1, Ordering::Relaxed);
        let (sender, receiver) = oneshot::channel();
        locked(&self.waiting).insert(id, sender);
        if self.frames.send(Frame { id, kind, body }).is_err() {
            locked(&self.waiting).remove(&id);
            return Err(broken());
        }
        receiver.await.map_err(|_| broken())
    }
}
