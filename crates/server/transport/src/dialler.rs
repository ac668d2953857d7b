//! Reconnection loops. A replica dials the peers with a higher index, and sends a *callback
//! request* to those with a lower index, which asks them to dial it.

use crate::dial::{Stream, explain, open_host, secure};
use crate::error::TransportError;
use crate::hello::{self, Class};
use crate::link;
use crate::links::Shared;
use crate::tls::ClientSide;
use outvote_types::{PublicKey, ReplicaId};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// A connection that lasted this long resets the reconnection backoff.
const STABLE_CONNECTION: Duration = Duration::from_secs(1);
/// The interval between callback requests while a peer is not connected.
const DIAL_REQUEST_INTERVAL: Duration = Duration::from_secs(1);

/// Maintains one connection to one peer until the transport stops.
pub(crate) struct Dialler {
    pub(crate) shared: Arc<Shared>,
    pub(crate) peer: ReplicaId,
    pub(crate) class: Class,
    pub(crate) side: ClientSide,
    pub(crate) ours: PublicKey,
}

impl Dialler {
    pub(crate) async fn run(self) {
        let limits = &self.shared.limits;
        let mut pause = limits.backoff_min;
        loop {
            let dialling = async {
                self.shared.connector.turn(self.shared.link_key(self.peer)).await;
                tokio::time::timeout(limits.handshake_timeout, self.connect()).await
            };
            let dialled = tokio::select! {
                dialled = dialling => dialled,
                () = self.shared.stopped() => return,
            };
            match dialled.unwrap_or_else(|_| Err(self.too_slow())) {
                Ok(stream) => {
                    let since = Instant::now();
                    link::serve(&self.shared, self.peer, self.class, stream).await;
                    if since.elapsed() >= STABLE_CONNECTION {
                        pause = limits.backoff_min;
                    }
                }
                Err(error) => self.shared.failed(self.peer, &error),
            }
            // F-N12: always wait the minimum backoff, because a liar could request callbacks
            // endlessly as a new process.
            let callback_requested = async {
                let callback_requested = self.shared.callback_requested(self.peer);
                tokio::time::sleep(limits.backoff_min).await;
                callback_requested.await;
            };
            tokio::select! {
                () = tokio::time::sleep(jittered(pause)) => {}
                () = callback_requested => {}
                () = self.shared.stopped() => return,
            }
            // F-N12: back off exponentially, so that repeated resets do not cause a connection
            // storm.
            pause = pause.saturating_mul(2).min(limits.backoff_max);
        }
    }

    async fn connect(&self) -> Result<Stream, TransportError> {
        call(&self.shared, self.peer, self.class, &self.side, self.ours).await
    }

    fn too_slow(&self) -> TransportError {
        let limit = self.shared.limits.handshake_timeout.as_millis();
        let limit_ms = u64::try_from(limit).unwrap_or(u64::MAX);
        TransportError::Deadline { address: self.shared.address(self.peer), limit_ms }
    }
}

/// Announces this process to a peer that should dial it, for as long as the two are not connected.
/// The peer can then skip its backoff. It also learns of this process if it is dialling another one
/// with the same key (D27). Over the overlay, the request also makes the connection that the peer's
/// streams then use, which matters if only this side can reach the other.
pub(crate) struct DialRequester {
    pub(crate) shared: Arc<Shared>,
    pub(crate) peer: ReplicaId,
    pub(crate) side: ClientSide,
    pub(crate) ours: PublicKey,
}

impl DialRequester {
    pub(crate) async fn run(self) {
        let limits = &self.shared.limits;
        loop {
            let request_callback = async {
                if !self.shared.is_up(self.peer) {
                    self.shared.connector.turn(self.shared.link_key(self.peer)).await;
                    let callback_requested =
                        call(&self.shared, self.peer, Class::CallbackRequest, &self.side, self.ours);
                    match tokio::time::timeout(limits.handshake_timeout, callback_requested).await {
                        Ok(Ok(_)) => {}
                        // Log only at debug level, because the dialling peer reports connection
                        // failures.
                        Ok(Err(error)) => {
                            tracing::debug!(peer = %self.peer, %error, "cannot ask the peer to connect")
                        }
                        Err(_) => tracing::debug!(peer = %self.peer, "timed out asking the peer to connect"),
                    }
                }
                tokio::time::sleep(jittered(DIAL_REQUEST_INTERVAL)).await;
            };
            tokio::select! {
                () = request_callback => {}
                () = self.shared.stopped() => return,
            }
        }
    }
}

/// Connects to a peer, and exchanges the greeting and the process IDs.
async fn call(
    shared: &Shared,
    peer: ReplicaId,
    class: Class,
    side: &ClientSide,
    ours: PublicKey,
) -> Result<Stream, TransportError> {
    let link_key = shared.link_key(peer);
    let address = &*shared.address(peer);
    let carrier = if shared.needs_overlay(peer) {
        shared.connector.open_by_key(link_key, address, &shared.limits).await?
    } else {
        open_host(address, &shared.limits).await?
    };
    let mut stream = secure(carrier, address, side, Some(ours), &shared.limits).await?;
    shared.connector.on_present(&link_key);
    // In TLS 1.3 the client finishes its handshake first, so a rejection of its key arrives only
    // here.
    let verdict = hello::greet(&mut stream, class, &shared.cluster)
        .await
        .map_err(|error| explain(address, side, Some(ours), error))?;
    if let Err(refusal) = verdict {
        return Err(TransportError::TurnedAway { address: address.into(), why: refusal.describe() });
    }
    shared.introduce(peer, &mut stream).await?;
    Ok(stream)
}

/// Returns 50 to 150 percent of `pause`, so that replicas do not all reconnect at once.
fn jittered(pause: Duration) -> Duration {
    let random = RandomState::new().hash_one(0u8) % 1024;
    pause.mul_f64(0.5 + random as f64 / 1024.0)
}
