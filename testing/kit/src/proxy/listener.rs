//! Accepts connections, connects each to the target, and resets them when required.

use super::conditions::{Direction, Link};
use super::control::{Control, Settings, Shared};
use super::relay::{Relay, RelayError};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::sleep;

/// The delay after `accept` fails, usually because file descriptors ran out.
const ACCEPT_PAUSE: Duration = Duration::from_millis(10);

/// A proxy between a target and its clients. Dropping it resets its connections and closes its
/// port.
#[derive(Debug)]
pub struct Proxy {
    address: SocketAddr,
    control: Control,
    accepting: JoinHandle<()>,
    _stop: watch::Sender<()>,
}

impl Proxy {
    /// Listens on `listen` (port 0 picks a free port), using the current tokio runtime. Random
    /// decisions depend only on the seed and the order of connections and reads.
    ///
    /// # Errors
    /// Fails if the address cannot be bound.
    pub async fn start(listen: SocketAddr, link: Link, seed: u64) -> io::Result<Self> {
        let listener = TcpListener::bind(listen).await?;
        let address = listener.local_addr()?;
        let (control, shared) = Control::new(link);
        let (ends, stop) = watch::channel(());
        let accepting = tokio::spawn(accept(listener, Arc::new(shared), stop, seed));
        Ok(Self { address, control, accepting, _stop: ends })
    }

    /// Returns the listening address.
    #[must_use]
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns a handle for changing the settings.
    #[must_use]
    pub fn control(&self) -> Control {
        self.control.clone()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        // The connections stop when `_stop` is dropped.
        self.accepting.abort();
    }
}

async fn accept(listener: TcpListener, shared: Arc<Shared>, stop: watch::Receiver<()>, seed: u64) {
    for number in 0..u64::MAX {
        let near = loop {
            match listener.accept().await {
                Ok((near, _)) => break near,
                Err(_) => sleep(ACCEPT_PAUSE).await,
            }
        };
        let counters = &shared.counters;
        counters.accepted.fetch_add(1, Ordering::Relaxed);
        counters.open.fetch_add(1, Ordering::Relaxed);
        let shared = Arc::clone(&shared);
        let stop = stop.clone();
        // Mix the values, so that adjacent seeds and connection numbers give unrelated random
        // streams.
        let seed =
            seed.wrapping_mul(0x9e37_79b9_7f4a_7c15).wrapping_add(number.wrapping_mul(0x2545_f491_4f6c_dd1d));
        tokio::spawn(async move {
            if join(near, &shared, stop, seed).await.is_err() {
                shared.counters.resets.fetch_add(1, Ordering::Relaxed);
            }
            shared.counters.open.fetch_sub(1, Ordering::Relaxed);
        });
    }
}

/// Serves one connection. An error means that it was reset.
async fn join(
    mut near: TcpStream,
    shared: &Shared,
    stop: watch::Receiver<()>,
    seed: u64,
) -> Result<(), RelayError> {
    let settings = shared.settings.clone();
    let Settings { link, generation } = *settings.borrow();
    // With zero linger, closing sends a reset. This is undone if both sides shut down cleanly.
    near.set_zero_linger()?;
    if link.is_down {
        return Err(RelayError);
    }
    let ends = reset_wanted(settings, stop, generation, link.reset_after);
    tokio::pin!(ends);
    let mut far = tokio::select! {
        far = dial(link.target) => far?,
        () = &mut ends => return Err(RelayError),
    };
    for socket in [&near, &far] {
        // Send small writes immediately.
        socket.set_nodelay(true)?;
    }
    let (near_reader, near_writer) = near.split();
    let (far_reader, far_writer) = far.split();
    let forward = Relay::new(shared, Direction::Forward, seed).run(near_reader, far_writer);
    let back = Relay::new(shared, Direction::Back, !seed).run(far_reader, near_writer);
    tokio::select! {
        done = async { tokio::try_join!(forward, back) } => done.map(drop)?,
        () = ends => return Err(RelayError),
    }
    // Both sides shut down cleanly, so let the kernel deliver what is still buffered.
    for socket in [near, far] {
        linger(&socket)?;
    }
    Ok(())
}

/// Opens a connection that is reset when dropped, even while it is still connecting.
async fn dial(target: SocketAddr) -> io::Result<TcpStream> {
    let socket = if target.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    socket.set_zero_linger()?;
    socket.connect(target).await
}

/// Restores the default closing behaviour.
fn linger(socket: &TcpStream) -> io::Result<()> {
    #[allow(deprecated, reason = "it is warned of for what it does with a time; with none it blocks nobody")]
    socket.set_linger(None)
}

/// Completes when this connection should be reset.
async fn reset_wanted(
    mut settings: watch::Receiver<Settings>,
    mut stop: watch::Receiver<()>,
    generation: u64,
    first_limit: Option<Duration>,
) {
    let begun = tokio::time::Instant::now();
    let mut limit = first_limit;
    loop {
        let too_old = async {
            match limit {
                Some(limit) => tokio::time::sleep_until(begun + limit).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            () = too_old => return,
            changed = settings.changed() => {
                let now = *settings.borrow_and_update();
                if changed.is_err() || now.generation != generation {
                    return;
                }
                limit = now.link.reset_after;
            }
            _ = stop.changed() => return,
        }
    }
}
