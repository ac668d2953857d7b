//! Sends messages to the application's routes on one replica, without HTTP.

use crate::client::Client;
use outvote_transport::{FrameReader, FrameWriter, Limits};
use outvote_types::{Blob, ReplicaId, ToClient, ToReplica, decode, encode};
use std::fmt;

/// Sends the messages one after another, and returns the replica's unverified responses in JSON.
/// Returns `None` if the replica cannot be reached or takes no such messages. It then closes the
/// connection, which is therefore not the client's usual one. The caller sets the timeout.
pub async fn send_route_messages(
    client: &Client,
    replica: ReplicaId,
    messages: &[Vec<u8>],
) -> Option<Vec<Vec<u8>>> {
    let mut connection = RouteConnection::open(client, replica).await?;
    let mut responses = Vec::new();
    for message in messages {
        responses.push(connection.call(message).await?);
    }
    Some(responses)
}

/// A connection for [`send_route_messages`] that stays open, which saves a handshake for each call.
pub struct RouteConnection {
    reader: FrameReader,
    writer: FrameWriter,
}

impl RouteConnection {
    /// Returns `None` if the replica cannot be reached. The caller sets the timeout.
    pub async fn open(client: &Client, replica: ReplicaId) -> Option<Self> {
        let file = client.committee();
        let key = file.committee.member(replica)?.link_key;
        let (reader, writer) =
            client.connector().connect(file.address(replica)?, key, &Limits::default()).await.ok()?;
        Some(Self { reader, writer })
    }

    /// Sends a message, and returns the replica's unverified response in JSON. Drop the connection
    /// if this returns `None` or is cancelled, because a response does not name its message.
    pub async fn call(&mut self, message: &[u8]) -> Option<Vec<u8>> {
        self.writer.send(&[encode(&ToReplica::RouteMessage(Blob::new(message.to_vec())?))]).await.ok()?;
        loop {
            if let ToClient::Report { id: 0, json } = decode(&self.reader.next().await.ok()??).ok()? {
                return Some(json.into_inner());
            }
        }
    }
}

impl fmt::Debug for RouteConnection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RouteConnection")
    }
}
