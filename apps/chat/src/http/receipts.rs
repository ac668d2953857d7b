//! Serves the receipts of messages. A receipt contains its message, so only users who may read the
//! room can fetch it.

use super::authorization::{LocalReader, is_by_invitation};
use super::changes::person_of;
use super::error::{ask, ask_bytes, from_client};
use super::local_view::READER;
use axum::extract::State;
use axum::http::StatusCode;
use outvote::replica::ApiError;
use outvote::unstable::local::last_executed;
use outvote::{NodeHandle, Route};
use outvote_chat_core::{ChatAnswer, ChatOperation, ChatQuestion, EditTag, EntryView, is_personal};
use outvote_operator::unstable::web::Gateway;
use outvote_operator::unstable::web::extract::{QueryString, optional_key};
use outvote_operator::unstable::web::schema::{key, up_to};
use outvote_operator::unstable::web::submission::{RECEIPT_TIMEOUT, receipt_schema};
use outvote_sdk::client::ClientError;
use outvote_sdk::protocol::Sequence;
use outvote_sdk::{Digest, PublicKey, Receipt};
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;

const QUERY_DOC: &str = "a signed query, in hexadecimal, for entries that include the message; required \
    for private rooms, and for all rooms outside a demo";

pub(crate) fn about() -> Route {
    Route::new(
        "The receipt of an operation, by the block and position that its message lists",
        receipt_schema(),
    )
    .required_query("sequence", "the block that executed it", up_to(u64::MAX))
    .required_query("position", "its position in that block's results", up_to(u32::MAX.into()))
    .query("reader", READER, key())
    .query("question", QUERY_DOC, super::ask::query_schema())
}

/// How long to wait for a receipt from a block that this replica has already executed. The other
/// replicas should have executed it too, or will shortly.
const EXECUTION_TIMEOUT: Duration = Duration::from_secs(1);

/// The URL parameters of a request for a receipt.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ReceiptQuery {
    sequence: u64,
    position: u32,
    reader: Option<String>,
    /// For a message that is not public, a signed `Entries` query whose response includes the
    /// message.
    question: Option<String>,
}

/// `GET /api/v1/receipts?sequence=S&position=P`
pub(crate) async fn receipt(
    State(gateway): State<Gateway>,
    QueryString(query): QueryString<ReceiptQuery>,
) -> Result<axum::Json<Receipt>, ApiError> {
    let handle = gateway.handle();
    let reader = optional_key(query.reader.as_deref())?;
    let sequence = Sequence(query.sequence);
    let mut payloads = Vec::new();
    if let Some(signed_query) = &query.question {
        let (room, entries) = entries_of(handle, super::ask::bytes(signed_query)?).await?;
        let is_wanted = |entry: &&EntryView| (entry.sequence, entry.position) == (sequence.0, query.position);
        if let Some(entry) = entries.iter().find(is_wanted) {
            payloads = payloads_of(handle, &room, entry).await;
        }
    }
    // G34: require authentication even for public rooms, because blocks from before rules version 5
    // do not conceal their messages.
    let is_public = !is_by_invitation(handle).await;
    if !is_public && query.question.is_none() {
        let hint = "add `question`, a signed query for entries that include the message";
        let message = "only users of this chat may fetch receipts";
        return Err(ApiError::new(StatusCode::FORBIDDEN, "invitation-needed", message, hint));
    }
    let Some(block) = handle.origin().block(sequence) else {
        let message = format!("block {sequence} was committed by an earlier committee");
        let hint = "a receipt that was saved at the time is still valid, and can be verified with that \
                committee's file";
        return Err(ApiError::new(StatusCode::NOT_FOUND, "earlier-committee", message, hint));
    };
    match look_up(&gateway, block, query.position, payloads.clone()).await? {
        Lookup::Found(receipt) => {
            if is_of_entry(handle, &receipt, &payloads)
                || is_public && is_for(reader, &receipt, handle).await?
            {
                return Ok(axum::Json(*receipt));
            }
        }
        Lookup::Forgotten { .. } => {
            let message =
                format!("the replicas no longer store block {sequence}, so they cannot issue its receipts");
            let hint = "a receipt that was saved earlier is still valid";
            return Err(ApiError::new(StatusCode::GONE, "receipt-forgotten", message, hint));
        }
        Lookup::Missing => {}
    }
    // Return the same error for a missing receipt as for one that the caller may not see.
    let message = format!("there is no receipt for position {} of block {}", query.position, query.sequence);
    let hint = "use the message's sequence and position, or try again in a moment; a private room requires a \
            signed `question`";
    Err(ApiError::new(StatusCode::NOT_FOUND, "no-receipt", message, hint))
}

/// Returns true if a receipt may be shown to the reader of the entry with these possible payloads.
pub(super) fn is_of_entry(handle: &NodeHandle, receipt: &Receipt, payloads: &[Vec<u8>]) -> bool {
    // A private chat's replicas show this one every payload, including that of a deleted message.
    payloads.contains(&receipt.operation.payload.0) || !handle.is_private() && !payloads.is_empty()
}

/// Responds to `StoreMessage::Receipt`. The client supplies the payload, so the author of a deleted
/// or edited message can confirm its original text, but nobody can read it again.
pub(super) async fn without_payload(gateway: &Gateway, query: Vec<u8>) -> Result<Value, ApiError> {
    let handle = gateway.handle();
    let user = match ChatQuestion::decode(&query) {
        Ok(ChatQuestion::Signed { reader, .. }) => Some(person_of(handle, reader).await),
        _ => None,
    };
    let (_, entries) = entries_of(handle, query).await?;
    let is_erased = |entry: &EntryView| entry.hidden || EditTag::of(&entry.notify).is_some();
    let entry = entries.first().filter(|entry| !is_erased(entry) || Some(entry.key) == user);
    let place =
        entry.and_then(|entry| Some((handle.origin().block(Sequence(entry.sequence))?, entry.position)));
    let Some((block, position)) = place else { return Ok(json!({})) };
    Ok(match look_up(gateway, block, position, Vec::new()).await? {
        Lookup::Found(mut receipt) => {
            let payload = std::mem::take(&mut receipt.operation.payload.0);
            json!({"receipt": receipt, "payload": Digest::of(&payload).to_hex()})
        }
        Lookup::Forgotten { oldest } => json!({"oldest": oldest.0}),
        Lookup::Missing => json!({}),
    })
}

pub(super) enum Lookup {
    Found(Box<Receipt>),
    Forgotten { oldest: Sequence },
    Missing,
}

/// Collects a receipt from the replicas, without any access check.
pub(super) async fn look_up(
    gateway: &Gateway,
    block: Sequence,
    position: u32,
    payloads: Vec<Vec<u8>>,
) -> Result<Lookup, ApiError> {
    let client = gateway.member_client().await?;
    let asking = client.receipt_at_with_payloads(block, position, payloads);
    // If this replica has executed the block, a missing receipt will not appear later, so use the
    // shorter timeout.
    let is_executed = *last_executed(gateway.handle()).borrow() >= block;
    let time_limit = gateway.timeout_or(if is_executed { EXECUTION_TIMEOUT } else { RECEIPT_TIMEOUT });
    match tokio::time::timeout(time_limit, asking).await {
        Ok(Ok(receipt)) => Ok(Lookup::Found(Box::new(receipt))),
        Err(_) | Ok(Err(ClientError::Deadline)) => Ok(Lookup::Missing),
        Ok(Err(ClientError::StreamGone { oldest })) => Ok(Lookup::Forgotten { oldest }),
        Ok(Err(error)) => Err(from_client(&error)),
    }
}

/// Runs the caller's `Entries` query, and returns its room and the entries. Anybody who may read an
/// entry may fetch its receipt.
pub(super) async fn entries_of(
    handle: &NodeHandle,
    query: Vec<u8>,
) -> Result<(String, Vec<EntryView>), ApiError> {
    let inner = match ChatQuestion::decode(&query) {
        Ok(ChatQuestion::Signed { question, .. } | ChatQuestion::Vouched { question, .. }) => {
            ChatQuestion::decode(&question)
        }
        other => other,
    };
    let (Ok(ChatQuestion::Entries { room, .. }), (_, ChatAnswer::Entries { entries, .. })) =
        (inner, ask_bytes(handle, query).await?)
    else {
        let hint = "send a query for entries that include the message";
        return Err(ApiError::bad_input("this query is not a query for a room's entries", hint));
    };
    Ok((room, entries))
}

/// Returns the possible payloads of the operation that posted an entry.
pub(super) async fn payloads_of(handle: &NodeHandle, room: &str, entry: &EntryView) -> Vec<Vec<u8>> {
    let query = ChatQuestion::MessageBlob { room: room.into(), index: entry.index };
    match LocalReader::signing(handle).ask(&query).await {
        Ok(ChatAnswer::MessageBlob { id, approvals }) => vec![entry.blob_payload(room, id, approvals)],
        _ => entry.payloads(room),
    }
}

/// Returns true if `reader` may see the receipt. It applies the access check for the room's history
/// to the current state.
async fn is_for(reader: Option<PublicKey>, receipt: &Receipt, handle: &NodeHandle) -> Result<bool, ApiError> {
    let operation = &receipt.operation;
    // G56: the gateway knows the concealed payloads that it submitted, and must not pass them on.
    if is_personal(&operation.payload.0, operation.query) {
        return Ok(false);
    }
    let Some(room) = room_of(&operation.payload.0, operation.query) else { return Ok(true) };
    let query = ChatQuestion::History { room, before: Some(0), after: None, limit: 1, reader };
    match ask(handle, &query).await {
        Ok(_) => Ok(true),
        Err(error) if ["no-such-room", "not-a-member"].contains(&error.code()) => Ok(false),
        Err(error) => Err(error),
    }
}

/// Returns the room that an operation or an ordered query refers to.
fn room_of(payload: &[u8], is_query: bool) -> Option<String> {
    if is_query {
        return match ChatQuestion::decode(payload).ok()? {
            ChatQuestion::Members { room, .. } | ChatQuestion::History { room, .. } => Some(room),
            // The other queries are public. Access to a user's list of rooms is checked where rooms
            // are listed.
            _ => None,
        };
    }
    ChatOperation::decode(payload).ok()?.room().map(Into::into)
}
