//! Relays caller queries, which a user has signed for this gateway to present once.

use crate::answers::{self, Answers, AnswersQuery, IN_FLIGHT_MAX, too_late, with_slot};
use crate::error::from_client;
use crate::extract::Json;
use crate::gateway::Gateway;
use crate::listener_slots::ListenerSlots;
use crate::response_format::ResponseFormat;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use outvote_client::{Client, QueryResponse, Relay, RelayError};
use outvote_node::schema::{count, hexadecimal, object};
use outvote_node::{ApiError, Route};
use outvote_types::caller::CallerQuery;
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};
use tokio::sync::Semaphore;
use tokio::time::timeout;

/// How long a caller query may take, including its wait for a slot.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(8);

/// The state of the routes for queries and watches.
#[derive(Clone)]
pub(crate) struct Callers {
    pub(crate) gateway: Gateway,
    pub(crate) watches: Arc<Mutex<ListenerSlots>>,
    /// Creating a relay fails only if the system has no random numbers.
    relay: Arc<Result<Relay, RelayError>>,
    anonymous: Answers,
    places: Arc<Semaphore>,
}

impl Callers {
    pub(crate) fn new(gateway: &Gateway) -> Self {
        Self {
            gateway: gateway.clone(),
            watches: Arc::default(),
            relay: Arc::new(Relay::new()),
            anonymous: Answers::new(gateway.handle(), gateway),
            places: Arc::new(Semaphore::new(IN_FLIGHT_MAX)),
        }
    }

    pub(crate) fn relay(&self) -> Result<&Relay, ApiError> {
        self.relay.as_ref().as_ref().map_err(refused)
    }

    /// Returns the handle that may send this query, after checking its signature if it has one.
    pub(crate) fn admit(&self, client: &Client, query: &[u8]) -> Result<Client, ApiError> {
        if !CallerQuery::is_marked(query) {
            return Ok(client.clone());
        }
        self.relay()?.admit(client, query).map_err(|error| refused(&error))
    }

    /// Checks a caller query, and returns its latest response.
    pub(crate) async fn query_latest(self, query: Vec<u8>) -> Result<QueryResponse, ApiError> {
        let places = Arc::clone(&self.places);
        let asking = with_slot(&places, async move {
            let client = self.admit(&self.gateway.client().await?, &query)?;
            client.query_latest(query).await.map_err(|error| from_client(&error))
        });
        timeout(RESPONSE_TIMEOUT, asking).await.map_err(|_| too_late())?
    }
}

fn refused(error: &RelayError) -> ApiError {
    if error.code() == "unavailable" {
        return ApiError::unavailable(error.to_string(), "try another replica");
    }
    let hint = "sign each query afresh, with the current presenter and time from /api/v1/gateway";
    ApiError::new(StatusCode::BAD_REQUEST, error.code(), error.to_string(), hint)
}

/// Returns the time since 1970 by this machine's clock.
pub(crate) fn now() -> Duration {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default()
}

pub(crate) fn about() -> Route {
    let about = "The keys to which a caller query for this gateway is addressed, and its clock";
    Route::new(
        about,
        object(&[("presenter", hexadecimal()), ("link_key", hexadecimal()), ("time_us", count())]),
    )
}

/// `GET /api/v1/gateway`
pub(crate) async fn describe(State(callers): State<Callers>) -> Result<axum::Json<Value>, ApiError> {
    let handle = callers.gateway.handle();
    let member = handle.committee().committee.members.get(usize::from(handle.me().0));
    Ok(axum::Json(json!({
        "presenter": callers.relay()?.presenter().to_hex(),
        // A node outside the committee relays queries, but serves no blobs.
        "link_key": hex::encode(member.map_or([0; 32], |member| member.link_key.0)),
        "time_us": u64::try_from(now().as_micros()).unwrap_or_default(),
    })))
}

/// `POST /api/v1/answers`. A caller's response is always the latest, and is never cached.
pub(crate) async fn answer(
    State(callers): State<Callers>,
    format: ResponseFormat,
    Json(query): Json<AnswersQuery>,
) -> Result<Response, ApiError> {
    let bytes = query.bytes()?;
    if !CallerQuery::is_marked(&bytes) {
        return answers::answer_long(State(callers.anonymous), format, Json(query)).await;
    }
    let answered = callers.query_latest(bytes).await?;
    Ok(format.respond(format.encode(&answered)))
}
