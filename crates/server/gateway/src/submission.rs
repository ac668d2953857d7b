//! `POST /api/v1/submit`: submits a signed request, and returns its receipt.

use crate::extract::Json;
use crate::gateway::Gateway;
use axum::extract::State;
use outvote_client::{Client, Outcome, Receipt};
use outvote_node::schema::{bytes, hexadecimal, maybe, object, one_of, open_object, text};
use outvote_node::{ApiError, Route};
use outvote_types::limits::MAX_REQUEST_BYTES;
use outvote_types::{Request, decode, nested};
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::timeout;

/// How long to wait for the receipt of a committed operation. Some replicas may still be executing
/// its block.
pub const RECEIPT_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the schema of a receipt.
pub fn receipt_schema() -> Value {
    open_object(
        &[("format", text()), ("cluster", hexadecimal())],
        "docs/reference/receipt.md describes every field",
    )
}

/// The JSON body of `POST /api/v1/submit`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Submission {
    request: String,
}

impl Submission {
    /// Returns the schema of the body.
    pub fn schema() -> Value {
        let mut request = bytes(MAX_REQUEST_BYTES);
        request["description"] = "the canonical bytes of a signed Request".into();
        object(&[("request", request)])
    }

    /// Decodes the request, without verifying its signatures.
    pub fn decode(&self) -> Result<Request, ApiError> {
        let bytes = hex::decode(&self.request).map_err(|error| {
            ApiError::bad_input(
                format!("request: {error}"),
                "send the canonical bytes of a Request in hexadecimal",
            )
        })?;
        let request = decode(&bytes).map_err(|error| {
            ApiError::bad_input(error.to_string(), "the canonical bytes of a Request in hexadecimal")
        })?;
        // M15: the routes, and the browsers that read stored requests, know only the flat form.
        if nested::is_nested(&request) {
            return Err(ApiError::bad_input(
                "request: the nested form is not accepted over HTTP",
                "sign the request in the flat form",
            ));
        }
        Ok(request)
    }
}

pub(crate) fn outcome_schema() -> Value {
    let outcome = one_of(&["committed", "rejected", "pending"]);
    object(&[("outcome", outcome), ("receipt", maybe(receipt_schema()))])
}

pub(crate) fn about() -> Route {
    let about = "Submits a signed request, and returns the receipt of its first operation";
    Route::new(about, outcome_schema()).body(Submission::schema())
}

/// Only a caller who holds the whole signed request gets its receipt, so a stranger learns nothing.
pub(crate) async fn submit(
    State(gateway): State<Gateway>,
    Json(submission): Json<Submission>,
) -> Result<axum::Json<Value>, ApiError> {
    Ok(axum::Json(outcome_of(&gateway, submission.decode()?).await?))
}

/// Submits a request, and returns its outcome and its receipt.
pub(crate) async fn outcome_of(gateway: &Gateway, request: Request) -> Result<Value, ApiError> {
    let (client, finished) = gateway.submit(request.clone()).await?;
    let outcome = match finished.outcome {
        Outcome::Committed(_) => "committed",
        Outcome::Rejected(_) => "rejected",
        Outcome::Pending => return Ok(json!({"outcome": "pending", "receipt": null})),
    };
    let receipt = receipt_of(&client, &request, RECEIPT_TIMEOUT).await;
    Ok(json!({"outcome": outcome, "receipt": receipt}))
}

/// Fetches the receipt of a request's first operation, unless that fails or times out.
pub async fn receipt_of(client: &Client, request: &Request, time_limit: Duration) -> Option<Receipt> {
    timeout(time_limit, client.receipt_for_request(request, 0)).await.ok()?.ok()
}
