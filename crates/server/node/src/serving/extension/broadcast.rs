//! Short messages from an application to all other members, which the node sends on connections of
//! its own and may drop.

use super::messages::{Connection, Inbox, SendError, limited};
use crate::serving::{NodeHandle, ServingState};
use futures_util::future::join_all;
use outvote_types::client::MAX_BROADCAST_BYTES;
use outvote_types::{Blob, ReplicaId, ToReplica};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::broadcast::{Receiver, Sender};
use tokio::sync::mpsc;

/// B1: the number of messages that wait for a slow peer. Older ones are dropped.
const OUTGOING_MAX: usize = 1024;
/// B1: the number of messages that wait for the application.
const INCOMING_MAX: usize = 256;
/// The minimum time between two connections to one peer.
const RECONNECT_PAUSE: Duration = Duration::from_secs(1);

type Message = Blob<MAX_BROADCAST_BYTES>;

/// The broadcasts on their way from and to the application.
#[derive(Debug)]
pub(crate) struct Broadcasts {
    outgoing: Sender<Message>,
    pub(crate) incoming: Inbox<Vec<u8>>,
}

impl Default for Broadcasts {
    fn default() -> Self {
        Self { outgoing: Sender::new(OUTGOING_MAX), incoming: Inbox::default() }
    }
}

/// Sends a message of at most 128 bytes to all other members, without waiting. A member that is
/// offline or slow misses it, and a node that is not a member sends nothing.
///
/// # Errors
/// Fails if the message is too long.
pub fn broadcast(handle: &NodeHandle, message: Vec<u8>) -> Result<(), SendError> {
    // Sending fails only if this node has no peers or is not a member.
    let _ = handle.state.extension.broadcasts.outgoing.send(limited(message)?);
    Ok(())
}

/// Returns the messages that other replicas [`broadcast`]. Anybody can send them, so authenticate
/// each one. Only the first call's receiver gets any.
#[must_use]
pub fn receive_broadcasts(handle: &NodeHandle) -> mpsc::Receiver<Vec<u8>> {
    handle.state.extension.broadcasts.incoming.open(INCOMING_MAX)
}

/// Sends the application's broadcasts to the other members until the epoch ends.
pub(crate) async fn send_broadcasts(state: Arc<ServingState>) {
    let identity = state.identity();
    let members = (0..).map(ReplicaId).take(identity.committee.committee.members.len());
    join_all(members.filter(|id| *id != identity.me).map(|id| send_to(&state, id))).await;
}

async fn send_to(state: &ServingState, peer: ReplicaId) {
    let mut queue = state.extension.broadcasts.outgoing.subscribe();
    while let Some(first) = next_message(&mut queue).await {
        if state.status.reaches(peer) {
            let earliest = tokio::time::Instant::now() + RECONNECT_PAUSE;
            run_connection(state, peer, first, &mut queue).await;
            tokio::time::sleep_until(earliest).await;
        }
    }
}

/// Connects to a peer, and sends `first` and all later messages until the connection ends.
async fn run_connection(
    state: &ServingState,
    peer: ReplicaId,
    first: ToReplica,
    queue: &mut Receiver<Message>,
) -> Option<()> {
    let mut connection = Connection::connect(state, peer).await?;
    connection.write(first).await.ok()?;
    loop {
        tokio::select! {
            message = next_message(queue) => connection.write(message?).await.ok()?,
            // Reading detects a closed connection before the next message is lost on it.
            () = connection.closed() => return None,
        }
    }
}

async fn next_message(queue: &mut Receiver<Message>) -> Option<ToReplica> {
    loop {
        match queue.recv().await {
            Ok(message) => return Some(ToReplica::Broadcast(message)),
            Err(RecvError::Lagged(_)) => {}
            Err(RecvError::Closed) => return None,
        }
    }
}
