//! Tries the subscriptions and messages of the replicas' client ports.

use super::queries::{my_rooms, secret_entry};
use super::routes::new_message;
use super::world::{OWN, Role, World, mentions, secret};
use crate::cluster::PATIENCE;
use crate::marks;
use crate::unconfirmed::text;
use outvote_chat::{ChatOperation, ChatQuestion, StoreMessage};
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::protocol::{Nonce, Sequence, encode};
use outvote_sdk::unstable::route_messages::send_route_messages;
use outvote_sdk::{Answer, Digest, KeyPair};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// The client protocol's messages that could reveal another client's data.
pub(super) const MESSAGES: [&str; 4] = ["WatchQuery", "Follow", "ReceiptAt", "Inspect"];

/// Replicas respond to a forbidden request for a receipt as if it did not exist yet, so the client
/// would wait for ever.
const SILENCE: Duration = Duration::from_millis(300);

pub(super) async fn is_granted(world: &World, role: Role, name: &str, room: &str, is_expected: bool) -> bool {
    if name == "WatchQuery" {
        let first = world.client.watch(world.signed(role, &secret_entry(world, room))).next().await;
        return matches!(first.unwrap().unwrap().answer, Answer::Done(_));
    }
    let key = if role == Role::Operator { &world.replica_key } else { &world.people[&role].key };
    let client = world.cluster.replicas.client().await.unwrap();
    let client = client.open(Arc::new(KeyPair::from_seed(*key.seed())), Some(Nonce(1))).await.unwrap();
    match name {
        "Follow" => client.follow(Sequence(1)).await.unwrap().next().await.unwrap().is_ok(),
        "ReceiptAt" => {
            let message = &world.rooms[room].message;
            let block = Sequence(message["sequence"].as_u64().unwrap());
            let position = message["position"].as_u64().unwrap().try_into().unwrap();
            let guess = vec![text(room, &secret(room)).encode()];
            let receipt = client.receipt_at_with_payloads(block, position, guess);
            timeout(if is_expected { PATIENCE } else { SILENCE }, receipt)
                .await
                .is_ok_and(|receipt| receipt.is_ok())
        }
        "Inspect" => {
            let report = async || client.inspect(ReplicaId(0), &world.host.public().to_hex()).await.ok();
            outvote_testkit::until_async("replica 0 responds", PATIENCE, report).await.contains("next_nonce")
        }
        other => panic!("the table lists {other}, which this test does not know"),
    }
}

/// Returns replica 0's response, which is empty if it closes the connection.
async fn send(world: &World, message: &StoreMessage) -> String {
    let responses = send_route_messages(&world.client, ReplicaId(0), &[encode(message)]).await;
    String::from_utf8(responses.unwrap_or_default().concat()).unwrap()
}

pub(super) async fn is_message_granted(
    world: &mut World,
    role: Role,
    kind: &StoreMessage,
    room: &str,
) -> bool {
    let query = world.signed(role, &my_rooms());
    let (message, wanted) = match kind {
        StoreMessage::NextNonce { .. } => {
            let query = world.signed(role, &ChatQuestion::Rules {});
            (StoreMessage::NextNonce { device: world.host.public(), query }, "next_nonce".into())
        }
        StoreMessage::Store(_) => {
            let (request, said) = new_message(world, role, room, "the client port");
            send(world, &StoreMessage::Store(Box::new(request))).await;
            return world.host_sees(&said).await;
        }
        StoreMessage::List(_) => (StoreMessage::List(query), secret(room)),
        StoreMessage::StoreMark(_) => {
            let person = &world.people[&role];
            (
                StoreMessage::StoreMark(marks::mark(person, room, 2).sign(&person.key, &world.clients())),
                "true".into(),
            )
        }
        StoreMessage::ListMarks { .. } => {
            (StoreMessage::ListMarks { query, room: Some(room.into()) }, world.rooms[room].mark.clone())
        }
        StoreMessage::Receipt(_) => {
            let digest = Digest::of(&text(room, &secret(room)).encode());
            (StoreMessage::Receipt(world.signed(role, &secret_entry(world, room))), digest.to_hex())
        }
    };
    mentions(&send(world, &message).await, &wanted)
}

/// The replicas still store a deleted message's block. Its receipt must not bring the text back.
pub(super) async fn check_deleted_message(world: &mut World) {
    let posted = world.host_does(text(OWN, "a regret")).await;
    let index = posted["index"].as_u64().unwrap();
    world.host_does(ChatOperation::HideMessage { room: OWN.into(), index }).await;
    let entry = ChatQuestion::Entries { room: OWN.into(), before: Some(index + 1), after: None, limit: 1 };
    assert_eq!(send(world, &StoreMessage::Receipt(world.signed(Role::Member, &entry))).await, "{}");
    let by_author = world.host.signed_query(&world.cluster, &entry);
    let response = send(world, &StoreMessage::Receipt(hex::decode(&by_author).unwrap())).await;
    let digest = Digest::of(&text(OWN, "a regret").encode()).to_hex();
    assert!(response.contains(&digest) && !mentions(&response, "a regret"), "{response}");
    let place = format!("sequence={}&position={}", posted["sequence"], posted["position"]);
    let response = world.cluster.get(0, &format!("/api/v1/receipts?{place}&question={by_author}")).await;
    assert_eq!(response.error(), (404, "no-receipt".into()));
}
