//! U25: offers the store of unconfirmed requests, the read marks and other users' receipts on the
//! client port, for clients without HTTP.

use super::marks::marks_for;
use super::unconfirmed::requests_for;
use super::{nonce_access, receipts};
use crate::marks::Marks;
use crate::unconfirmed::Unconfirmed;
use futures_util::StreamExt as _;
use futures_util::stream::poll_fn;
use outvote::unstable::messages::receive_client_calls;
use outvote_chat_core::StoreMessage;
use outvote_operator::unstable::web::Gateway;
use outvote_sdk::protocol::decode;
use serde_json::{Value, json};
use std::sync::Arc;

/// B1: the number of messages that are handled at once.
const IN_FLIGHT_MAX: usize = 16;
/// The length of all requests in a response, in hexadecimal. A response holds at most 1 MiB.
const LISTED_BYTES_MAX: usize = 1_000_000;

/// Starts the task that responds to the messages. It ends when the node stops.
pub(super) fn start(gateway: &Gateway, unconfirmed: &Arc<Unconfirmed>, marks: &Arc<Marks>) {
    let gateway = gateway.clone();
    let marks = Arc::clone(marks);
    let unconfirmed = Arc::clone(unconfirmed);
    let mut messages = receive_client_calls(unconfirmed.handle());
    let mut blocks = unconfirmed.handle().executed();
    tokio::spawn(async move {
        let unconfirmed = &unconfirmed;
        let marks = &marks;
        let gateway = &gateway;
        let messages = poll_fn(|context| messages.poll_recv(context));
        let responding = messages.for_each_concurrent(IN_FLIGHT_MAX, |call| async move {
            if let Some(response) = respond(gateway, unconfirmed, marks, &call.message).await {
                call.respond(&response);
            }
        });
        tokio::select! {
            () = responding => {}
            () = async { while blocks.next().await.is_some() {} } => {}
        }
    });
}

async fn respond(gateway: &Gateway, unconfirmed: &Unconfirmed, marks: &Marks, bytes: &[u8]) -> Option<Value> {
    Some(match decode(bytes).ok()? {
        StoreMessage::Receipt(query) => receipts::without_payload(gateway, query).await.ok()?,
        StoreMessage::NextNonce { device, query } => {
            nonce_access::check(gateway.handle(), device, query).await.ok()?;
            json!({"next_nonce": unconfirmed.handle().next_nonce(device).await?.0})
        }
        StoreMessage::Store(request) => json!({"stored": unconfirmed.admit(*request).await.is_ok()}),
        StoreMessage::List(query) => {
            let mut requests = requests_for(unconfirmed, query).await.ok()?;
            let mut bytes = 0;
            requests.retain(|request| {
                let fits = bytes + request.len() <= LISTED_BYTES_MAX;
                bytes += if fits { request.len() } else { 0 };
                fits
            });
            json!({"requests": requests})
        }
        StoreMessage::StoreMark(signed) => json!({"stored": marks.admit(&signed).await.is_ok()}),
        StoreMessage::ListMarks { query, room } => {
            json!({"marks": marks_for(marks, query, room.as_deref()).await.ok()?})
        }
    })
}
