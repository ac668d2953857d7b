//! `POST /api/v1/watch`: streams the signed responses to several queries whenever they change.

use crate::callers::{Callers, now};
use crate::extract::{Json, query_bytes};
use crate::gateway::locked;
use crate::listener_slots::{Caller, LISTENERS_MAX, UNBUFFERED, address_of};
use axum::body::Body;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::future::select_all;
use futures_util::stream::{self, BoxStream, StreamExt as _};
use outvote_client::Watch;
use outvote_node::schema::{self, fixed_bytes, list, maybe, object};
use outvote_node::{ApiError, Route};
use outvote_types::Digest;
use outvote_types::caller::CallerQuery;
use serde::Deserialize;
use serde_json::json;
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::sleep;

/// The limits of one stream: its number of queries, the size of each, and its duration.
const QUERIES_MAX: usize = 32;
const QUERY_BYTES_MAX: usize = 4096;
const DURATION_MAX: Duration = Duration::from_secs(600);
/// An empty line is sent this often, so that proxies keep an idle stream open.
const KEEP_ALIVE: Duration = Duration::from_secs(15);
const MEDIA_TYPE: &str = "application/x-ndjson";

pub(crate) fn about() -> Route {
    let about = "Watches up to 32 queries. Each line has the `index` of a query and its current \
        `response`, as in /api/v1/answers. A query's first response has an empty `answer` if its \
        digest is the query's entry in `known`";
    let mut questions = list(schema::query());
    questions["items"]["maxLength"] = json!(2 * QUERY_BYTES_MAX);
    questions["minItems"] = json!(1);
    questions["maxItems"] = json!(QUERIES_MAX);
    let mut known = list(maybe(fixed_bytes(size_of::<Digest>())));
    known["maxItems"] = json!(QUERIES_MAX);
    known["description"] = json!("has no more entries than `questions`");
    let mut body = object(&[("questions", questions), ("known", known)]);
    body["required"] = json!(["questions"]);
    Route::text(about, MEDIA_TYPE).body(body)
}

/// The JSON body of the request.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Questions {
    questions: Vec<String>,
    /// For each query, the digest of the response that the client already has, if any.
    #[serde(default)]
    known: Vec<Option<String>>,
}

impl Questions {
    fn decode(&self) -> Result<Vec<Vec<u8>>, ApiError> {
        if !(1..=QUERIES_MAX).contains(&self.questions.len()) {
            let message =
                format!("a stream watches 1 to {QUERIES_MAX} queries, not {}", self.questions.len());
            return Err(ApiError::bad_input(message, "change the number of entries in `questions`"));
        }
        if self.questions.iter().any(|text| text.len() > 2 * QUERY_BYTES_MAX) {
            return Err(ApiError::bad_input("a watched query exceeds 4 KiB", "watch a smaller query"));
        }
        self.questions.iter().map(|text| query_bytes(text)).collect()
    }

    fn known_digests(&self) -> Result<Vec<Option<Digest>>, ApiError> {
        let invalid = || {
            ApiError::bad_input(
                "`known` is invalid",
                "give one entry for each query: 64 hexadecimal digits, or null",
            )
        };
        if self.known.len() > self.questions.len() {
            return Err(invalid());
        }
        let digest = |text| hex::FromHex::from_hex(text).map(Digest).map_err(|_| invalid());
        self.known.iter().map(|text| text.as_ref().map(digest).transpose()).collect()
    }
}

/// The stream ends when a signature expires, the committee changes, or a slot is taken away.
pub(crate) async fn watch(
    State(callers): State<Callers>,
    caller: Caller,
    Json(questions): Json<Questions>,
) -> Result<Response, ApiError> {
    let queries = questions.decode()?;
    let known = questions.known_digests()?;
    let client = callers.gateway.broadcast_client().await?;
    let handles = queries.iter().map(|query| callers.admit(&client, query)).collect::<Result<Vec<_>, _>>()?;
    let slots = {
        let mut slots = locked(&callers.watches);
        // `admit` has verified each query's caller.
        let account_of =
            |query: &[u8]| callers.gateway.handle().known_account(&CallerQuery::parse(query)?.caller);
        let taken = queries.iter().map(|query| slots.take_as(address_of(caller), account_of(query)));
        taken.collect::<Option<Vec<_>>>().ok_or_else(busy)?
    };
    let expiries = queries.iter().filter_map(|query| Some(CallerQuery::parse(query)?.delegation?.expires.0));
    let duration =
        expiries.map(|us| Duration::from_micros(us).saturating_sub(now())).fold(DURATION_MAX, Ord::min);
    let node = callers.gateway.handle().clone();
    let epoch = client.committee().committee.epoch();
    let end = async move {
        tokio::select! {
            () = sleep(duration) => {}
            () = node.until_after(epoch) => {}
            _ = select_all(slots) => {}
        }
    };
    let watches = handles.iter().zip(queries).map(|(handle, query)| handle.watch(query));
    let changes = stream::select_all(
        watches.enumerate().map(|(index, watch)| lines(index, watch, known.get(index).copied().flatten())),
    );
    let pauses = stream::repeat(()).then(|()| sleep(KEEP_ALIVE)).map(|()| "\n".to_owned());
    let body = stream::select(changes, pauses).take_until(end).map(Ok::<_, Infallible>);
    Ok(([(header::CONTENT_TYPE, MEDIA_TYPE)], UNBUFFERED, Body::from_stream(body)).into_response())
}

/// Errors are skipped. The watch retries by itself, and clients must check for silence anyway.
fn lines(index: usize, watch: Watch, known: Option<Digest>) -> BoxStream<'static, String> {
    let next = move |(mut watch, known): (Watch, Option<Digest>)| async move {
        loop {
            if let Some(mut signed) = watch.next().await?.ok().and_then(|answered| answered.signed()) {
                if known.is_some_and(|known| known == Digest::of(&signed.answer.0)) {
                    signed.answer.0.clear();
                }
                // A response's JSON has line breaks only between its values.
                let response = signed.to_json().replace('\n', "");
                return Some((format!("{{\"index\":{index},\"response\":{response}}}\n"), (watch, None)));
            }
        }
    };
    stream::unfold((watch, known), next).boxed()
}

fn busy() -> ApiError {
    let message = format!("this gateway already serves {LISTENERS_MAX} watches, which is its limit");
    ApiError::new(StatusCode::TOO_MANY_REQUESTS, "busy", message, "connect to another replica")
}
