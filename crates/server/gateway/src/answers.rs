//! `/api/v1/answers`: runs any query, and returns the response with the signatures of `f + 1`
//! replicas.
//!
//! This replica collects the signatures through its internal client, so a browser needs to reach
//! only one replica. Responses are cached, and callers with the same query share one as long as it
//! is fresh enough for them.

use crate::error::{from_client, stopping};
use crate::extract::{Json, QueryString, query_bytes};
use crate::gateway::Gateway;
use crate::response_format::ResponseFormat;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use outvote_client::QueryResponse;
use outvote_node::schema::{self, count, hexadecimal, list, maybe, object, one_of, up_to};
use outvote_node::{ApiError, NodeHandle, Route};
use outvote_session::ANSWER_FORMAT;
use outvote_types::limits::MAX_QUERY_BYTES;
use outvote_types::{Digest, Epoch, Sequence};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{OwnedMutexGuard, Semaphore};
use tokio::time::{Instant, timeout};

/// The maximum number of concurrent queries to the replicas. It equals a replica's limit per
/// connection.
pub(crate) const IN_FLIGHT_MAX: usize = 64;
/// The cache's limits: the number of queries, and the total bytes of their responses (B1).
const KEPT_MAX: usize = 4096;
const KEPT_BYTES_MAX: usize = 32 << 20;
/// How long a cached response may be reused after newer blocks have been executed, provided that it
/// is as recent as the caller's `from` block.
const SHARED_FOR: Duration = Duration::from_millis(500);
/// How long to wait for this replica to execute the requested block.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(1);
/// How long to wait for the other replicas' signatures.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

const FROM: &str = "the earliest acceptable block for the response, numbered as in receipts; defaults to \
    the last block that this replica has executed";

fn described() -> Route {
    let signature = object(&[("replica", count()), ("sequence", count()), ("signature", hexadecimal())]);
    let signed = object(&[
        ("format", one_of(&[ANSWER_FORMAT])),
        ("question", hexadecimal()),
        ("answer", hexadecimal()),
        ("signatures", list(signature)),
    ]);
    let about = "Runs a query, and returns the response or rejection signed by f + 1 replicas. \
        `Accept: application/octet-stream` selects the binary format of docs/reference/answers.md";
    Route::new(about, signed)
}

/// Describes the GET route. `query_doc` describes the application's queries.
pub(crate) fn about(query_doc: &'static str) -> Route {
    described().required_query("question", query_doc, schema::query()).query("from", FROM, up_to(u64::MAX))
}

/// Describes the POST route.
pub(crate) fn about_long() -> Route {
    let mut body: Value = object(&[("question", schema::query()), ("from", maybe(up_to(u64::MAX)))]);
    body["required"] = json!(["question"]);
    described().body(body)
}

/// The request's parameters: the encoded query, and the oldest block at which it may be answered.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct AnswersQuery {
    question: String,
    from: Option<u64>,
}

impl AnswersQuery {
    /// Returns the query's bytes.
    pub(crate) fn bytes(&self) -> Result<Vec<u8>, ApiError> {
        let bytes = query_bytes(&self.question)?;
        if bytes.len() > MAX_QUERY_BYTES {
            return Err(ApiError::bad_input("the query exceeds 64 KiB", "send a smaller query"));
        }
        Ok(bytes)
    }
}

/// `GET /api/v1/answers?question=HEX&from=N`
pub(crate) async fn answer(
    State(answers): State<Answers>,
    format: ResponseFormat,
    QueryString(query): QueryString<AnswersQuery>,
) -> Result<Response, ApiError> {
    let query_bytes = query.bytes()?;
    let from = answers.reach(query.from.map(Sequence)).await?;
    let time_limit = answers.gateway.timeout_or(RESPONSE_TIMEOUT);
    let signed = answers.signed(query_bytes, from, format);
    let kept = timeout(time_limit, signed).await.map_err(|_| too_late())??;
    let lie = answers.handle.demo().falsified(&kept.answered);
    Ok(format.respond(lie.map_or_else(|| kept.body.clone(), |lie| format.encode(&lie))))
}

/// `POST /api/v1/answers`, for a query that is too long for a URL.
pub(crate) async fn answer_long(
    state: State<Answers>,
    format: ResponseFormat,
    Json(query): Json<AnswersQuery>,
) -> Result<Response, ApiError> {
    answer(state, format, QueryString(query)).await
}

pub(crate) fn too_late() -> ApiError {
    let message = "too few replicas signed the same response in time";
    ApiError::unavailable(message, "try another replica, or try again in a second")
}

/// Builds a response from already serialised JSON, which many callers can share.
pub(crate) fn json_response(json: Bytes) -> Response {
    ([(header::CONTENT_TYPE, "application/json")], json).into_response()
}

/// B1: runs work that involves other replicas, holding a permit of the semaphore `places`. The task
/// keeps its permit even if the caller disconnects. Otherwise, callers could start unbounded work
/// by disconnecting early.
pub async fn with_slot<T: Send + 'static>(
    places: &Arc<Semaphore>,
    work: impl Future<Output = Result<T, ApiError>> + Send + 'static,
) -> Result<T, ApiError> {
    let place = Arc::clone(places).acquire_owned().await.map_err(|_| stopping())?;
    let task = tokio::spawn(async move {
        let _place = place;
        work.await
    });
    task.await.map_err(|_| stopping())?
}

/// A cached response with its signatures.
struct CachedResponse {
    answered: QueryResponse,
    body: Bytes,
    asked_at: Instant,
    /// The epoch in which the response was signed. The signatures are invalid in later epochs.
    epoch: Epoch,
}

/// The cache entry of one query. The task that queries the replicas holds the lock, and callers
/// with the same query wait for its result.
type Slot = Arc<tokio::sync::Mutex<Option<Arc<CachedResponse>>>>;

/// The response cache. Its key has the digest of the whole query, including the caller's signature,
/// so members-only data reaches only callers who present that same signed query.
#[derive(Default)]
struct Slots {
    by_query: BTreeMap<(Digest, ResponseFormat), Slot>,
    /// The total bytes of all responses inserted since the last reset, including those that were
    /// replaced.
    bytes: usize,
}

/// Collects signed responses from the replicas, and caches them.
#[derive(Clone)]
pub(crate) struct Answers {
    handle: NodeHandle,
    gateway: Gateway,
    slots: Arc<Mutex<Slots>>,
    places: Arc<Semaphore>,
}

impl Answers {
    /// Creates an empty cache.
    pub(crate) fn new(handle: &NodeHandle, gateway: &Gateway) -> Self {
        let places = Arc::new(Semaphore::new(IN_FLIGHT_MAX));
        Self { handle: handle.clone(), gateway: gateway.clone(), slots: Arc::default(), places }
    }

    fn executed(&self) -> Sequence {
        *self.handle.last_executed().borrow()
    }

    /// Waits until this replica has executed block `from`, and returns that block's number. A query
    /// for a block that never arrives is not forwarded, because it would occupy a query slot on
    /// every replica.
    async fn reach(&self, from: Option<Sequence>) -> Result<Sequence, ApiError> {
        let Some(from) = from else { return Ok(self.executed()) };
        // A replica that has left the committee executes no more blocks, but its web app can still
        // read through it.
        if self.handle.place().is_none() {
            return Ok(from);
        }
        let mut executed = self.handle.last_executed();
        let time_limit = self.gateway.timeout_or(CATCH_UP_TIMEOUT);
        let reached = timeout(time_limit, executed.wait_for(|executed| *executed >= from)).await;
        if reached.is_ok_and(|reached| reached.is_ok()) {
            return Ok(from);
        }
        let message = format!(
            "this replica has executed up to block {}, and has not reached block {from} yet",
            self.executed()
        );
        Err(ApiError::unavailable(message, "try another replica"))
    }

    fn slots(&self) -> MutexGuard<'_, Slots> {
        // Ignore lock poisoning: the map stays consistent even if a holder panicked.
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn slot(&self, query: Digest, format: ResponseFormat) -> Slot {
        let mut slots = self.slots();
        if slots.by_query.len() >= KEPT_MAX || slots.bytes > KEPT_BYTES_MAX {
            // Clear the whole cache. Popular queries are cached again after one round trip.
            *slots = Slots::default();
        }
        Arc::clone(slots.by_query.entry((query, format)).or_default())
    }

    async fn signed(
        &self,
        query: Vec<u8>,
        from: Sequence,
        format: ResponseFormat,
    ) -> Result<Arc<CachedResponse>, ApiError> {
        let slot = self.slot(Digest::of(&query), format).lock_owned().await;
        let serves = |kept: &&Arc<CachedResponse>| {
            let sequence = kept.answered.sequence;
            let is_latest = sequence >= self.executed() && self.handle.place().is_some();
            kept.epoch == self.handle.committee().committee.epoch()
                && sequence >= from
                && (is_latest || kept.asked_at.elapsed() < SHARED_FOR)
        };
        match slot.as_ref().filter(serves) {
            Some(kept) => Ok(Arc::clone(kept)),
            None => with_slot(&self.places, self.clone().collect(query, from, format, slot)).await,
        }
    }

    async fn collect(
        self,
        query: Vec<u8>,
        from: Sequence,
        format: ResponseFormat,
        mut slot: OwnedMutexGuard<Option<Arc<CachedResponse>>>,
    ) -> Result<Arc<CachedResponse>, ApiError> {
        let client = self.gateway.request_client().await?;
        let asked_at = Instant::now();
        let epoch = client.committee().committee.epoch();
        let answered =
            client.query_at(query, from.max(self.executed())).await.map_err(|error| from_client(&error))?;
        let body = format.encode(&answered);
        self.slots().bytes += body.len() + answered.answer.length();
        Ok(Arc::clone(slot.insert(Arc::new(CachedResponse { answered, body, asked_at, epoch }))))
    }
}
