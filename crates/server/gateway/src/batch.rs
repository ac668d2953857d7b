//! `POST /api/v1/submit-batch`: submits several requests over one of a browser's few connections.

use crate::extract::Json;
use crate::gateway::Gateway;
use crate::submission::{Submission, outcome_of, outcome_schema};
use axum::extract::State;
use axum::http::StatusCode;
use futures_util::future::join_all;
use outvote_node::schema::{list, object, text};
use outvote_node::{ApiError, Route};
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;
use tokio::sync::Semaphore;

const REQUESTS_MAX: usize = 32;
/// Batches can take only a quarter of the gateway's pending requests. A few connections could
/// otherwise take them all, and block `/api/v1/submit` too.
const PENDING_BATCHES_MAX: usize = 32;

#[derive(Clone)]
pub(crate) struct Batches {
    gateway: Gateway,
    pending: Arc<Semaphore>,
}

impl Batches {
    pub(crate) fn new(gateway: &Gateway) -> Self {
        Self { gateway: gateway.clone(), pending: Arc::new(Semaphore::new(PENDING_BATCHES_MAX)) }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Batch {
    requests: Vec<Submission>,
}

pub(crate) fn about() -> Route {
    let result = json!({"oneOf": [outcome_schema(), object(&[("error", text())])]});
    let about = "Submits up to 32 independent requests, and returns the outcome or the error code of each";
    Route::new(about, object(&[("results", list(result))]))
        .body(object(&[("requests", list(Submission::schema()))]))
}

pub(crate) async fn submit(
    State(batches): State<Batches>,
    Json(batch): Json<Batch>,
) -> Result<axum::Json<Value>, ApiError> {
    if !(1..=REQUESTS_MAX).contains(&batch.requests.len()) {
        let message = format!("a batch must have 1 to {REQUESTS_MAX} requests");
        return Err(ApiError::bad_input(message, "send further requests in another batch"));
    }
    let requests = batch.requests.iter().map(Submission::decode).collect::<Result<Vec<_>, _>>()?;
    let _permit = batches.pending.try_acquire().map_err(|_| {
        let message = "too many batches are pending on this replica";
        ApiError::new(StatusCode::TOO_MANY_REQUESTS, "busy", message, "send each request to /api/v1/submit")
    })?;
    let outcomes = join_all(requests.into_iter().map(|request| outcome_of(&batches.gateway, request))).await;
    let results: Vec<Value> =
        outcomes.into_iter().map(|one| one.unwrap_or_else(|error| json!({"error": error.code()}))).collect();
    Ok(axum::Json(json!({"results": results})))
}
