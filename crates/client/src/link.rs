//! One link: connect, move frames both ways, connect again.

use crate::send_queue::{Queued, SendQueue, queue};
use outvote_session::CommitteeFile;
use outvote_transport::{FrameReader, FrameWriter, Limits, TransportError, connect_client};
use outvote_types::client::ToClient;
use outvote_types::{PublicKey, ReplicaId, decode};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

/// Messages and link changes that wait for the pool's task at most; beyond it the links stop
/// reading.
const MAX_QUEUED_EVENTS: usize = 1024;
/// Bytes of a replica's messages that the pool's task has yet to deal with at most; beyond it the
/// link is not read. All links share its queue, and what has some hundred kilobytes may take it
/// tens of milliseconds to judge: the others' answers would wait for half a minute behind a
/// thousand of a liar's.
const MAX_UNHEARD_BYTES: u32 = 1 << 20;
/// What a message counts of them at least: short ones may have signatures to be judged, too.
const MIN_MESSAGE_BYTES: u32 = 4096;
/// Frames written together at most.
const MAX_FRAMES_PER_WRITE: usize = 64;
/// The first pause before connecting again.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
/// The longest pause before connecting again.
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

/// A link that lived this long was a good one: the next pause before connecting starts small again.
/// One that a liar ends at once must not cost this client a handshake at every turn.
const GOOD_LINK: Duration = Duration::from_secs(1);

/// What a link tells the task that owns the pool.
pub(crate) enum LinkEvent {
    /// It is up; frames go in here until it is down.
    Up(ReplicaId, SendQueue),
    /// It is down, or could not be made.
    Down(ReplicaId, String),
    /// A message came. It counts against its link's bound until its permit is dropped.
    Message(ReplicaId, Box<ToClient>, OwnedSemaphorePermit),
}

/// Keeps a link to each member up, for as long as somebody listens.
pub(crate) fn serve_all(file: &CommitteeFile) -> mpsc::Receiver<LinkEvent> {
    let (events, happened) = mpsc::channel(MAX_QUEUED_EVENTS);
    for (id, (member, address)) in
        (0..).map(ReplicaId).zip(file.committee.members.iter().zip(&file.addresses))
    {
        tokio::spawn(serve(id, address.clone(), member.link_key, Limits::default(), events.clone()));
    }
    happened
}

pub(crate) async fn serve(
    replica: ReplicaId,
    address: String,
    key: PublicKey,
    limits: Limits,
    events: mpsc::Sender<LinkEvent>,
) {
    let mut pause = FIRST_PAUSE;
    loop {
        let why = match connect_client(&address, key, &limits).await {
            Ok((reader, writer)) => {
                let since = Instant::now();
                let (queue, frames) = queue();
                if events.send(LinkEvent::Up(replica, queue)).await.is_err() {
                    return;
                }
                let why = tokio::select! {
                    why = read(replica, reader, &events) => why,
                    why = write(writer, frames) => why,
                };
                if since.elapsed() >= GOOD_LINK {
                    pause = FIRST_PAUSE;
                }
                why
            }
            Err(error) => error.to_string(),
        };
        tracing::debug!(replica = replica.0, %address, %why, "link down");
        if events.send(LinkEvent::Down(replica, why)).await.is_err() {
            return;
        }
        tokio::select! {
            () = tokio::time::sleep(pause) => {}
            () = events.closed() => return,
        }
        pause = (pause * 2).min(LONGEST_PAUSE);
    }
}

async fn read(replica: ReplicaId, mut reader: FrameReader, events: &mpsc::Sender<LinkEvent>) -> String {
    let room = Arc::new(Semaphore::new(MAX_UNHEARD_BYTES as usize));
    loop {
        let frame = match reader.next().await {
            Ok(Some(frame)) => frame,
            Ok(None) => return "the replica closed the connection".into(),
            Err(error) => return error.to_string(),
        };
        let message = match decode::<ToClient>(&frame) {
            Ok(message) => Box::new(message),
            Err(error) => return format!("the replica sent bytes that are no message: {error}"),
        };
        // B3: replicas are served in turn, so that one that says much slows only itself.
        let bytes = u32::try_from(frame.len()).unwrap_or(u32::MAX);
        let counted = bytes.clamp(MIN_MESSAGE_BYTES, MAX_UNHEARD_BYTES);
        let is_heard = match Arc::clone(&room).acquire_many_owned(counted).await {
            Ok(turn) => events.send(LinkEvent::Message(replica, message, turn)).await.is_ok(),
            Err(_) => false,
        };
        if !is_heard {
            return "nobody listens any more".into();
        }
    }
}

async fn write(mut writer: FrameWriter, mut frames: mpsc::Receiver<Queued>) -> String {
    let mut together = Vec::with_capacity(MAX_FRAMES_PER_WRITE);
    while frames.recv_many(&mut together, MAX_FRAMES_PER_WRITE).await > 0 {
        let sent: Result<(), TransportError> = writer.send(&together).await;
        if let Err(error) = sent {
            return error.to_string();
        }
        together.clear();
    }
    writer.close().await;
    "closed by this client".into()
}
