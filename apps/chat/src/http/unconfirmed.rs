//! `/api/v1/unconfirmed`: takes a signed request that has to wait for the quorum, and shows the
//! waiting messages to the readers of their rooms.

use super::ask::{bytes, query_schema};
use super::authorization::reader_of;
use super::changes::person_of;
use super::requests::decode_checked;
use crate::unconfirmed::{Refusal, Unconfirmed};
use axum::extract::State;
use axum::http::StatusCode;
use outvote::replica::ApiError;
use outvote::{AppRoutes, Route};
use outvote_operator::unstable::web::extract::{Json, QueryString};
use outvote_operator::unstable::web::schema::{flag, hexadecimal, list, object};
use outvote_operator::unstable::web::submission::Submission;
use outvote_operator::unstable::web::with_slot;
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;
use tokio::sync::Semaphore;

/// B1: the number of requests that are checked and stored at once.
const IN_FLIGHT_MAX: usize = 16;

#[derive(Clone)]
struct Service {
    unconfirmed: Arc<Unconfirmed>,
    places: Arc<Semaphore>,
}

pub(super) fn routes(unconfirmed: &Arc<Unconfirmed>) -> AppRoutes {
    let storing =
        "Stores a signed request with one operation, and submits it when the replicas can execute it";
    let listing =
        "The signed requests that post or withdraw an unconfirmed message in a room that you may read";
    let storing = Route::new(storing, object(&[("stored", flag())])).body(Submission::schema());
    let listing = Route::new(listing, object(&[("requests", list(hexadecimal()))]));
    let listing = listing.required_query("question", "a signed query for your rooms", query_schema());
    let places = Arc::new(Semaphore::new(IN_FLIGHT_MAX));
    AppRoutes::new()
        .get("/api/v1/unconfirmed", listing, show)
        .post("/api/v1/unconfirmed", storing, store)
        .with_state(Service { unconfirmed: Arc::clone(unconfirmed), places })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RoomsQuery {
    question: String,
}

/// `GET /api/v1/unconfirmed?question=HEX`
async fn show(
    State(Service { unconfirmed, .. }): State<Service>,
    QueryString(query): QueryString<RoomsQuery>,
) -> Result<axum::Json<Value>, ApiError> {
    let requests = requests_for(&unconfirmed, bytes(&query.question)?).await?;
    Ok(axum::Json(json!({"requests": requests})))
}

/// U11: returns the requests that the signer of a query for their rooms may see, in hexadecimal.
pub(super) async fn requests_for(unconfirmed: &Unconfirmed, query: Vec<u8>) -> Result<Vec<String>, ApiError> {
    let (device, _) = reader_of(unconfirmed.handle(), query).await?;
    let shown = unconfirmed.shown_to(person_of(unconfirmed.handle(), device).await).await;
    Ok(shown.ok_or_else(|| error_of(Refusal::Unavailable))?.into_iter().map(hex::encode).collect())
}

/// `POST /api/v1/unconfirmed`
async fn store(
    State(Service { unconfirmed, places }): State<Service>,
    Json(submission): Json<Submission>,
) -> Result<axum::Json<Value>, ApiError> {
    let request = decode_checked(&submission)?;
    with_slot(&places, async move { unconfirmed.admit(request).await.map_err(error_of) }).await?;
    Ok(axum::Json(json!({"stored": true})))
}

fn error_of(refusal: Refusal) -> ApiError {
    match refusal {
        Refusal::Malformed => ApiError::bad_input(
            "an unconfirmed request cannot have this form",
            "sign each operation as a request of its own, in the flat form",
        ),
        Refusal::Invalid(error) => error,
        Refusal::Stranger => ApiError::new(
            StatusCode::FORBIDDEN,
            "not-a-device",
            "the request's session key is not a current device of a registered user",
            "send the request to /api/v1/submit instead",
        ),
        Refusal::WrongNonce => ApiError::new(
            StatusCode::CONFLICT,
            "wrong-nonce",
            "the request's nonce is already taken, or an earlier request is missing",
            "hand over a session's requests in order, and get their outcomes from /api/v1/submit",
        ),
        Refusal::TooMany(subject) => ApiError::new(
            StatusCode::TOO_MANY_REQUESTS,
            "too-many",
            format!("this replica has reached its limit of unconfirmed requests for {subject}"),
            "keep the request, and send it again when more replicas are running",
        ),
        Refusal::Unavailable => ApiError::unavailable(
            "this replica is not a member, is repairing its state or is shutting down",
            "use another replica",
        ),
        Refusal::Disk(error) => {
            tracing::warn!("could not store a request in data/unconfirmed; check the disk: {error}");
            ApiError::unavailable(
                "this replica could not write the request to its disk",
                "use another replica",
            )
        }
    }
}
