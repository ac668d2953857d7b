//! Maintains the connection to one replica: connects, transfers frames in both directions, and
//! reconnects with backoff.

use crate::send_queue::{Queued, SendQueue, queue};
use outvote_session::CommitteeFile;
use outvote_transport::{Connector, FrameReader, FrameWriter, Limits, TransportError, VersionMismatch};
use outvote_types::client::ToClient;
use outvote_types::{PublicKey, ReplicaId, decode};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

/// The maximum number of events queued for the driver. When the queue is full, the connections stop
/// reading.
const MAX_QUEUED_EVENTS: usize = 1024;
/// The maximum number of bytes from one replica that may wait for the driver. At this limit, the
/// connection stops reading. All connections share the driver's queue, and verifying a message of a
/// few hundred kilobytes can take tens of milliseconds. Without the limit, a thousand messages from
/// a liar could delay the other replicas' responses by half a minute.
const MAX_UNPROCESSED_BYTES: u32 = 1 << 20;
/// The minimum size that a message counts against `MAX_UNPROCESSED_BYTES`, because short messages
/// can also contain signatures to verify.
const MIN_MESSAGE_BYTES: u32 = 4096;
/// The maximum number of frames per write.
const MAX_FRAMES_PER_WRITE: usize = 64;
/// The initial delay before reconnecting.
const INITIAL_BACKOFF: Duration = Duration::from_millis(50);
/// The maximum delay before reconnecting.
const MAX_BACKOFF: Duration = Duration::from_secs(2);

/// The reconnection backoff is reset only if the connection lasted this long. Otherwise, a liar
/// that disconnects immediately could make the client perform handshakes continuously.
const STABLE_CONNECTION: Duration = Duration::from_secs(1);

/// An event that a connection's task sends to the driver.
pub(crate) enum LinkEvent {
    /// The connection is established. The queue accepts outgoing frames until it closes. The
    /// duration is that of the handshake.
    Up(ReplicaId, SendQueue, Duration),
    /// The connection closed or could not be established.
    Down(ReplicaId, String, Option<VersionMismatch>),
    /// A message arrived. It counts against the connection's byte limit until the permit is
    /// dropped.
    Message(ReplicaId, Box<ToClient>, OwnedSemaphorePermit),
}

/// Spawns one task per member that keeps a connection open until the returned receiver is dropped.
pub(crate) fn serve_all(file: &CommitteeFile, connector: &Connector) -> mpsc::Receiver<LinkEvent> {
    let (events, receiver) = mpsc::channel(MAX_QUEUED_EVENTS);
    for (id, (member, address)) in
        (0..).map(ReplicaId).zip(file.committee.members.iter().zip(&file.addresses))
    {
        tokio::spawn(serve(
            connector.clone(),
            id,
            address.clone(),
            member.link_key,
            Limits::default(),
            events.clone(),
        ));
    }
    receiver
}

pub(crate) async fn serve(
    connector: Connector,
    replica: ReplicaId,
    address: String,
    key: PublicKey,
    limits: Limits,
    events: mpsc::Sender<LinkEvent>,
) {
    let mut backoff = INITIAL_BACKOFF;
    let mut is_warned = false;
    let mut handshake = Duration::ZERO;
    let started = Instant::now();
    // The first attempt never waits, so that a new client soon learns who is unreachable.
    let mut connected = connector.connect(&address, key, &limits).await;
    if connected.is_ok() {
        handshake = started.elapsed();
    }
    loop {
        let mismatch = connected.as_ref().err().and_then(TransportError::version_mismatch);
        let reason = match connected {
            Ok((reader, writer)) => {
                let since = Instant::now();
                let (queue, frames) = queue();
                if events.send(LinkEvent::Up(replica, queue, handshake)).await.is_err() {
                    return;
                }
                let reason = tokio::select! {
                    reason = read(replica, reader, &events) => reason,
                    reason = write(writer, frames) => reason,
                };
                if since.elapsed() >= STABLE_CONNECTION {
                    backoff = INITIAL_BACKOFF;
                }
                reason
            }
            Err(error) => error.to_string(),
        };
        tracing::debug!(replica = replica.0, %address, %reason, "connection to replica is down");
        // M18: keep trying, because the replica's operator may be about to change its program.
        if mismatch.is_some() && !std::mem::replace(&mut is_warned, true) {
            tracing::warn!(replica = replica.0, "{reason}");
        }
        if events.send(LinkEvent::Down(replica, reason, mismatch)).await.is_err() {
            return;
        }
        let reconnecting = async {
            tokio::time::sleep(backoff).await;
            connector.reconnect(&address, key, &limits).await
        };
        // This may wait for news of an absent replica, so its duration is no measurement.
        connected = tokio::select! {
            connected = reconnecting => connected,
            () = events.closed() => return,
        };
        backoff = (backoff * 2).min(MAX_BACKOFF);
    }
}

async fn read(replica: ReplicaId, mut reader: FrameReader, events: &mpsc::Sender<LinkEvent>) -> String {
    let budget = Arc::new(Semaphore::new(MAX_UNPROCESSED_BYTES as usize));
    loop {
        let frame = match reader.next().await {
            Ok(Some(frame)) => frame,
            Ok(None) => return "the replica closed the connection".into(),
            Err(error) => return error.to_string(),
        };
        let message = match decode::<ToClient>(&frame) {
            Ok(message) => Box::new(message),
            Err(error) => return format!("the replica sent a malformed message: {error}"),
        };
        // B3: each replica has its own byte limit, so a replica that floods the client delays only
        // its own messages.
        let bytes = u32::try_from(frame.len()).unwrap_or(u32::MAX);
        let counted = bytes.clamp(MIN_MESSAGE_BYTES, MAX_UNPROCESSED_BYTES);
        let is_delivered = match Arc::clone(&budget).acquire_many_owned(counted).await {
            Ok(permit) => events.send(LinkEvent::Message(replica, message, permit)).await.is_ok(),
            Err(_) => false,
        };
        if !is_delivered {
            return "the client has shut down".into();
        }
    }
}

async fn write(mut writer: FrameWriter, mut frames: mpsc::Receiver<Queued>) -> String {
    let mut pending_frames = Vec::with_capacity(MAX_FRAMES_PER_WRITE);
    while frames.recv_many(&mut pending_frames, MAX_FRAMES_PER_WRITE).await > 0 {
        let sent: Result<(), TransportError> = writer.send(&pending_frames).await;
        if let Err(error) = sent {
            return error.to_string();
        }
        pending_frames.clear();
    }
    writer.close().await;
    "closed by this client".into()
}

#[cfg(test)]
mod tests {
    use super::{LinkEvent, serve};
    use outvote_crypto::KeyPair;
    use outvote_transport::{
        ClientConnection, Connector, Limits, LinkKey, Links, LinksConfig, PeerAddress, bind,
    };
    use outvote_types::client::ToClient;
    use outvote_types::{Blob, BoundedVec, Committee, Epoch, Mode, Parameters, PublicKey, ReplicaId, encode};
    use std::net::SocketAddr;
    use std::sync::Arc;
    use std::time::Duration;
    use tokio::sync::mpsc;
    use tokio::time::timeout;

    const PATIENCE: Duration = Duration::from_secs(30);

    /// No handshake ends because the machine stands still for some seconds.
    fn limits() -> Limits {
        Limits { handshake_timeout: PATIENCE, ..Limits::default() }
    }

    fn key(seed: u8) -> LinkKey {
        LinkKey::new(KeyPair::from_seed([seed; 32]))
    }

    /// A member that does nothing but to let clients in: its links, its address, its key and the
    /// clients.
    fn member() -> (Links, String, PublicKey, mpsc::Receiver<ClientConnection>) {
        let listener = bind(SocketAddr::from(([127, 0, 0, 1], 0))).unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let own = key(1);
        let committee = Committee {
            genesis_salt: [7; 32],
            epoch: Epoch(0),
            mode: Mode::Byzantine,
            demo: true,
            parameters: Parameters::default(),
            members: BoundedVec::default(),
        };
        // The other one is nowhere.
        let members = vec![
            PeerAddress { link_key: own.public_key(), address: address.clone() },
            PeerAddress { link_key: key(2).public_key(), address: "127.0.0.1:1".into() },
        ];
        let config = LinksConfig {
            me: ReplicaId(0),
            cluster: (&committee).into(),
            members,
            limits: limits(),
            urgent: None,
        };
        let (gateway, clients) = mpsc::channel(1);
        let sink = Arc::new(|_: outvote_transport::LinkEvent| {});
        let links = Links::start(config, &own, listener, sink, Some(gateway)).unwrap();
        (links, address, own.public_key(), clients)
    }

    // B3: all connections share the queue of the task that checks replicas' messages. A liar's
    // messages can be slow to check, and the other replicas' messages would wait behind all of
    // them.
    #[tokio::test]
    async fn a_chatty_replica_is_not_read_until_its_earlier_messages_are_processed() {
        let (_links, address, public, mut clients) = member();
        let (events, mut happened) = mpsc::channel(1024);
        tokio::spawn(serve(Connector::default(), ReplicaId(0), address, public, limits(), events));
        let mut replica = clients.recv().await.unwrap();
        tokio::spawn(async move {
            let long = encode(&ToClient::Report { id: 1, json: Blob::new(vec![b' '; 300_000]).unwrap() });
            replica.writer.send(&vec![long; 20]).await.unwrap();
            // It stays there until the test is over.
            let _ = replica.reader.next().await;
        });
        // With its queue the client would close the link.
        let up = happened.recv().await;
        assert!(matches!(up, Some(LinkEvent::Up(..))));
        // A megabyte together.
        let mut unheard = Vec::new();
        for _ in 0..3 {
            unheard.push(timeout(PATIENCE, happened.recv()).await.unwrap().unwrap());
        }
        let another = timeout(Duration::from_millis(500), happened.recv()).await;
        assert!(another.is_err(), "more is read than may wait");
        drop(unheard);
        for _ in 3..20 {
            let next = timeout(PATIENCE, happened.recv()).await.unwrap();
            assert!(matches!(next, Some(LinkEvent::Message(..))));
        }
    }
}
