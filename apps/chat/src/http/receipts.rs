//! The route that returns a receipt by block and position. A receipt contains the message, so only
//! users who may read the room can fetch it.

use super::authorization::{LocalReader, is_by_invitation};
use super::error::{ask, ask_bytes, from_client};
use super::extract::{QueryString, optional_key};
use super::gateway::Gateway;
use super::local_view::READER;
use axum::extract::State;
use axum::http::StatusCode;
use outvote_chat_core::{ChatAnswer, ChatOperation, ChatQuestion, is_personal};
use outvote_client::{ClientError, Receipt};
use outvote_gateway::submission::{RECEIPT_TIMEOUT, receipt_schema};
use outvote_node::schema::{key, up_to};
use outvote_node::{ApiError, NodeHandle, Route};
use outvote_types::{PublicKey, Sequence};
use serde::Deserialize;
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
    State((gateway, handle)): State<(Gateway, NodeHandle)>,
    QueryString(query): QueryString<ReceiptQuery>,
) -> Result<axum::Json<Receipt>, ApiError> {
    let reader = optional_key(query.reader.as_deref())?;
    let sequence = Sequence(query.sequence);
    let payloads = match &query.question {
        Some(signed_query) => {
            visible_to_caller(&handle, super::ask::bytes(signed_query)?, (sequence, query.position)).await?
        }
        None => Vec::new(),
    };
    let is_proven = !payloads.is_empty();
    // G34: require authentication even for public rooms, because blocks from before rules version 5
    // do not conceal their messages.
    let is_public = !is_by_invitation(&handle).await;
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
    let client = gateway.client().await?;
    let asking = client.receipt_at_with_payloads(block, query.position, payloads);
    // If this replica has executed the block, a missing receipt will not appear later, so use the
    // shorter timeout.
    let me = handle.report().replicas.into_iter().find(|replica| replica.id == handle.me().0);
    let is_executed = me.is_some_and(|me| me.executed >= block.0);
    let time_limit = gateway.timeout_or(if is_executed { EXECUTION_TIMEOUT } else { RECEIPT_TIMEOUT });
    let receipt = match tokio::time::timeout(time_limit, asking).await {
        Ok(Ok(receipt)) => Some(receipt),
        Err(_) | Ok(Err(ClientError::Deadline)) => None,
        Ok(Err(ClientError::StreamGone { .. })) => {
            let message =
                format!("the replicas no longer store block {sequence}, so they cannot issue its receipts");
            let hint = "a receipt that was saved earlier is still valid";
            return Err(ApiError::new(StatusCode::GONE, "receipt-forgotten", message, hint));
        }
        Ok(Err(error)) => return Err(from_client(&error)),
    };
    if let Some(receipt) = receipt
        && (is_proven || is_public && is_for(reader, &receipt, &handle).await?)
    {
        return Ok(axum::Json(receipt));
    }
    // Return the same error for a missing receipt as for one that the caller may not see.
    let message = format!("there is no receipt for position {} of block {}", query.position, query.sequence);
    let hint = "use the message's sequence and position, or try again in a moment; a private room requires a \
            signed `question`";
    Err(ApiError::new(StatusCode::NOT_FOUND, "no-receipt", message, hint))
}

/// Runs the caller's `Entries` query and, if the response includes the entry at this position,
/// returns the possible payloads of the operation that posted it. Anybody who may read an entry may
/// fetch its receipt.
async fn visible_to_caller(
    handle: &NodeHandle,
    query: Vec<u8>,
    (sequence, position): (Sequence, u32),
) -> Result<Vec<Vec<u8>>, ApiError> {
    let room = match ChatQuestion::decode(&query) {
        Ok(ChatQuestion::Signed { question: query, .. }) => ChatQuestion::decode(&query),
        other => other,
    };
    let (Ok(ChatQuestion::Entries { room, .. }), (_, ChatAnswer::Entries { entries, .. })) =
        (room, ask_bytes(handle, query).await?)
    else {
        let hint = "send a query for entries that include the message";
        return Err(ApiError::bad_input("this query is not a query for a room's entries", hint));
    };
    let entry = entries.into_iter().find(|entry| (entry.sequence, entry.position) == (sequence.0, position));
    let Some(entry) = entry else { return Ok(Vec::new()) };
    let replica = LocalReader { handle: handle.clone(), signs_queries: true };
    Ok(match replica.ask(&ChatQuestion::MessageBlob { room: room.clone(), index: entry.index }).await {
        Ok(ChatAnswer::MessageBlob { id, approvals }) => vec![entry.blob_payload(&room, id, approvals)],
        _ => entry.payloads(&room),
    })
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
