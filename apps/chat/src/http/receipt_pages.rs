//! `GET /api/v1/receipt-pages`: serves the receipts of many messages at once, for an export. The
//! fields that the receipts of one block have in common are sent once.

use super::receipts::{Lookup, entries_of, is_of_entry, look_up, payloads_of};
use axum::Json;
use axum::extract::State;
use futures_util::{StreamExt as _, stream};
use outvote::Route;
use outvote::replica::ApiError;
use outvote_chat_core::EntryView;
use outvote_operator::unstable::web::Gateway;
use outvote_operator::unstable::web::extract::QueryString;
use outvote_operator::unstable::web::schema::{count, list, object, open_object};
use outvote_sdk::Receipt;
use outvote_sdk::protocol::Sequence;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::time::Duration;

/// The maximum number of receipts in a page (B1).
const PAGE_MAX: usize = 64;
/// The number of receipts that are collected from the replicas concurrently.
const AT_ONCE: usize = 8;
/// A page has the receipts that arrive within this time. The web app waits for five seconds.
const PAGE_TIMEOUT: Duration = Duration::from_secs(3);
/// The fields in which the receipts of one block differ.
const OWN_FIELDS: [&str; 4] = ["operation", "payload_path", "result", "result_path"];

pub(crate) fn about() -> Route {
    let part = || open_object(&[], "some of the fields that docs/reference/receipt.md describes");
    let item = object(&[("index", count()), ("shared", count()), ("own", part())]);
    let about = "The receipts of the first 64 messages that a query returns, as far as they are available. \
            The receipt of the message `index` has the fields of `own`, and those of the item of `shared` \
            with the given number";
    Route::new(about, object(&[("shared", list(part())), ("receipts", list(item))])).required_query(
        "question",
        "a signed query for a room's entries, in hexadecimal",
        super::ask::query_schema(),
    )
}

/// The URL parameters of a request for a page.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PageQuery {
    question: String,
}

/// `GET /api/v1/receipt-pages?question=HEX`
pub(crate) async fn page(
    State(gateway): State<Gateway>,
    QueryString(query): QueryString<PageQuery>,
) -> Result<Json<Value>, ApiError> {
    let (room, mut entries) = entries_of(gateway.handle(), super::ask::bytes(&query.question)?).await?;
    entries.retain(|entry| entry.is_message() && !entry.hidden);
    entries.truncate(PAGE_MAX);
    let found: Vec<Option<(u64, Box<Receipt>)>> = stream::iter(entries)
        .map(|entry| receipt_of(gateway.clone(), room.clone(), entry))
        .buffer_unordered(AT_ONCE)
        .take_until(tokio::time::sleep(PAGE_TIMEOUT))
        .collect()
        .await;
    let mut shared: Vec<Map<String, Value>> = Vec::new();
    let mut receipts = Vec::new();
    for (index, receipt) in found.into_iter().flatten() {
        let Value::Object(mut fields) = json!(receipt) else { continue };
        let own: Map<String, Value> =
            OWN_FIELDS.into_iter().filter_map(|name| fields.remove_entry(name)).collect();
        let number = shared.iter().position(|known| *known == fields).unwrap_or(shared.len());
        if number == shared.len() {
            shared.push(fields);
        }
        receipts.push(json!({"index": index, "shared": number, "own": own}));
    }
    Ok(Json(json!({"shared": shared, "receipts": receipts})))
}

/// Returns a message's index and receipt. `GET /api/v1/receipts` tells why one is missing.
async fn receipt_of(gateway: Gateway, room: String, entry: EntryView) -> Option<(u64, Box<Receipt>)> {
    let handle = gateway.handle();
    let block = handle.origin().block(Sequence(entry.sequence))?;
    let payloads = payloads_of(handle, &room, &entry).await;
    match look_up(&gateway, block, entry.position, payloads.clone()).await {
        Ok(Lookup::Found(receipt)) if is_of_entry(handle, &receipt, &payloads) => {
            Some((entry.index, receipt))
        }
        _ => None,
    }
}
