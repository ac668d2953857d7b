//! `/api/v1/marks`: takes a device's read mark, and shows marks to the members of their rooms.

use super::ask::{bytes, query_schema};
use super::authorization::reader_of;
use crate::marks::{Marks, Refusal};
use axum::extract::State;
use axum::http::StatusCode;
use outvote::replica::ApiError;
use outvote::{AppRoutes, Route};
use outvote_operator::unstable::web::extract::{Json, QueryString};
use outvote_operator::unstable::web::schema::{flag, hexadecimal, list, object, text};
use outvote_operator::unstable::web::with_slot;
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;
use tokio::sync::Semaphore;

/// B1: the number of requests that are handled at once.
const IN_FLIGHT_MAX: usize = 16;

#[derive(Clone)]
struct Service {
    marks: Arc<Marks>,
    places: Arc<Semaphore>,
}

pub(super) fn routes(marks: &Arc<Marks>) -> AppRoutes {
    let storing = "Stores a device's signed read mark outside the log, and passes it to the other replicas";
    let storing = Route::new(storing, object(&[("stored", flag())])).body(object(&[("mark", hexadecimal())]));
    let listing = "The signed read marks that you may see in a room, or your own marks in all rooms";
    let listing = Route::new(listing, object(&[("marks", list(hexadecimal()))]))
        .required_query("question", "a signed query for your rooms", query_schema())
        .query("room", "the room's name", text());
    let places = Arc::new(Semaphore::new(IN_FLIGHT_MAX));
    AppRoutes::new()
        .get("/api/v1/marks", listing, show)
        .post("/api/v1/marks", storing, store)
        .with_state(Service { marks: Arc::clone(marks), places })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct MarksQuery {
    question: String,
    room: Option<String>,
}

/// `GET /api/v1/marks?question=HEX&room=NAME`
async fn show(
    State(Service { marks, places }): State<Service>,
    QueryString(query): QueryString<MarksQuery>,
) -> Result<axum::Json<Value>, ApiError> {
    let question = bytes(&query.question)?;
    let listing = async move { marks_for(&marks, question, query.room.as_deref()).await };
    let marks = with_slot(&places, listing).await?;
    Ok(axum::Json(json!({"marks": marks})))
}

/// U32: returns the marks that the signer of a query for their rooms may see, in hexadecimal.
pub(super) async fn marks_for(
    marks: &Marks,
    query: Vec<u8>,
    room: Option<&str>,
) -> Result<Vec<String>, ApiError> {
    let (device, _) = reader_of(marks.handle(), query).await?;
    let shown = marks.shown_to(device, room).await.ok_or_else(|| error_of(Refusal::Unavailable))?;
    Ok(shown.into_iter().map(hex::encode).collect())
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct MarkBody {
    mark: String,
}

/// `POST /api/v1/marks`
async fn store(
    State(Service { marks, places }): State<Service>,
    Json(body): Json<MarkBody>,
) -> Result<axum::Json<Value>, ApiError> {
    let signed = hex::decode(&body.mark).map_err(|error| {
        ApiError::bad_input(format!("mark: {error}"), "send a signed mark in hexadecimal")
    })?;
    with_slot(&places, async move { marks.admit(&signed).await.map_err(error_of) }).await?;
    Ok(axum::Json(json!({"stored": true})))
}

fn error_of(refusal: Refusal) -> ApiError {
    match refusal {
        Refusal::BadSignature => ApiError::new(
            StatusCode::BAD_REQUEST,
            "bad-signature",
            "the mark is malformed or has an invalid signature",
            "sign with the device's key and this cluster's client_domain, which /api/v1/cluster returns",
        ),
        Refusal::NotADevice => ApiError::new(
            StatusCode::FORBIDDEN,
            "not-a-device",
            "the mark's key is not a current device of the mark's user",
            "register, or link this device again",
        ),
        Refusal::NoSuchRoom => ApiError::new(
            StatusCode::NOT_FOUND,
            "no-such-room",
            "the mark's room does not exist or is private",
            "spell the room's name as in the list of your rooms",
        ),
        Refusal::WrongTime => ApiError::new(
            StatusCode::BAD_REQUEST,
            "wrong-time",
            "the mark's time is more than a day ahead of this replica's clock",
            "check the device's clock",
        ),
        Refusal::Busy => ApiError::new(
            StatusCode::TOO_MANY_REQUESTS,
            "busy",
            "this replica has received too many marks from you",
            "try again in ten seconds",
        ),
        Refusal::Unavailable => ApiError::unavailable(
            "this replica is repairing its state or shutting down",
            "use another replica",
        ),
    }
}
