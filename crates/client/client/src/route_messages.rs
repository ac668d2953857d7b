//! Sends messages to the application's routes on one replica, without HTTP.

use crate::client::Client;
use outvote_transport::Limits;
use outvote_types::{Blob, ReplicaId, ToClient, ToReplica, decode, encode};

/// Sends the messages one after another, and returns the replica's unverified responses in JSON.
/// Returns `None` if the replica cannot be reached or takes no such messages. It then closes the
/// connection, which is therefore not the client's usual one. The caller sets the timeout.
pub async fn send_route_messages(
    client: &Client,
    replica: ReplicaId,
    messages: &[Vec<u8>],
) -> Option<Vec<Vec<u8>>> {
    let file = client.committee();
    let key = file.committee.member(replica)?.link_key;
    let (mut reader, mut writer) =
        client.connector().connect(file.address(replica)?, key, &Limits::default()).await.ok()?;
    let mut responses = Vec::new();
    for message in messages {
        writer.send(&[encode(&ToReplica::RouteMessage(Blob::new(message.clone())?))]).await.ok()?;
        responses.push(loop {
            if let ToClient::Report { id: 0, json } = decode(&reader.next().await.ok()??).ok()? {
                break json.into_inner();
            }
        });
    }
    Some(responses)
}
