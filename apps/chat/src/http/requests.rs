//! The route that submits a signed request, and returns its outcome and receipt.

use super::changes::person_of;
use axum::extract::State;
use outvote::Route;
use outvote::replica::ApiError;
use outvote_chat_core::{ChatAnswer, ChatError, ChatOperation};
use outvote_operator::unstable::web::Gateway;
use outvote_operator::unstable::web::extract::Json;
use outvote_operator::unstable::web::schema::{count, list, maybe, object, one_of, open_object, text};
use outvote_operator::unstable::web::submission::{RECEIPT_TIMEOUT, Submission, receipt_of, receipt_schema};
use outvote_sdk::Answer;
use outvote_sdk::client::untyped::Outcome;
use outvote_sdk::protocol::Request;
use serde_json::{Value, json};
use std::time::Duration;

/// How long to wait for the receipt of a rejected operation. It is short, because a request that
/// was never executed has no receipt.
const REJECTED_RECEIPT_TIMEOUT: Duration = Duration::from_secs(1);

pub(crate) fn about_submit() -> Route {
    let result = open_object(
        &[("kind", text())],
        "the result of an operation; the `kind` field determines which other fields are present",
    );
    let committed = object(&[
        ("outcome", one_of(&["committed"])),
        ("sequence", count()),
        ("answer", maybe(result.clone())),
        ("answers", list(maybe(result))),
        ("receipt", maybe(receipt_schema())),
    ]);
    let rejected = object(&[
        ("outcome", one_of(&["rejected"])),
        ("code", text()),
        ("reason", text()),
        ("receipt", maybe(receipt_schema())),
    ]);
    let pending = object(&[("outcome", one_of(&["pending"]))]);
    let about = "Submits a signed request, and returns its outcome and the receipt of its first operation";
    Route::new(about, json!({"oneOf": [committed, rejected, pending]})).body(Submission::schema())
}

/// Decodes a request, and refuses one that would publish an invitation link.
pub(super) fn decode_checked(submission: &Submission) -> Result<Request, ApiError> {
    let request = submission.decode()?;
    let operations = request.body.operations.iter().filter(|operation| !operation.query);
    let mut read = operations.filter_map(|operation| ChatOperation::decode(&operation.payload).ok());
    if read.any(|operation| operation.refers_to_invitation()) {
        let hint = "to join, open the whole link instead; other users can read names";
        return Err(ApiError::bad_input("a name in this request contains part of an invitation link", hint));
    }
    Ok(request)
}

/// `POST /api/v1/submit`
pub(crate) async fn submit(
    State(gateway): State<Gateway>,
    Json(submission): Json<Submission>,
) -> Result<axum::Json<Value>, ApiError> {
    let request = decode_checked(&submission)?;
    let (client, finished) = gateway.submit(request.clone()).await?;
    let asked = &request.body.operations;
    let session = request.body.session;
    let opens_direct = asked.iter().any(|operation| {
        matches!(ChatOperation::decode(&operation.payload), Ok(ChatOperation::OpenDirect { .. }))
    });
    let by = if opens_direct { person_of(gateway.handle(), session).await } else { session };
    // Results omit rooms and users, so restore them from the request.
    let completed = |index: usize, answer: &Answer| {
        let operation = asked.get(index).filter(|operation| !operation.query);
        let operation = operation.and_then(|operation| ChatOperation::decode(&operation.payload).ok());
        operation.map_or_else(|| answer.clone(), |operation| operation.completed(&by, answer))
    };
    Ok(axum::Json(match finished.outcome {
        Outcome::Committed(committed) => {
            let receipt = receipt_of(&client, &request, RECEIPT_TIMEOUT).await;
            let results: Vec<Value> = committed
                .results
                .iter()
                .enumerate()
                .map(|(index, result)| shown(&completed(index, &result.answer)))
                .collect();
            json!({
                "outcome": "committed",
                "sequence": gateway.origin().number_of(committed.sequence).0,
                "answer": results.first(),
                "answers": results,
                "receipt": receipt,
            })
        }
        Outcome::Rejected(rejected) => {
            let receipt = receipt_of(&client, &request, REJECTED_RECEIPT_TIMEOUT).await;
            let reason = match completed(0, &Answer::refused(&rejected.code, &rejected.reason)) {
                Answer::Refused { message, .. } => message,
                Answer::Done(_) => rejected.reason,
            };
            json!({"outcome": "rejected", "code": rejected.code, "reason": reason, "receipt": receipt})
        }
        Outcome::Pending => json!({"outcome": "pending"}),
    }))
}

/// Converts a result to JSON. A rejection becomes `{"kind":"refused","code","message"}`.
fn shown(answer: &Answer) -> Value {
    match ChatAnswer::parse(answer) {
        Ok(answer) => json!(answer),
        Err(ChatError::Refused { code, message }) => {
            json!({"kind": "refused", "code": code, "message": message})
        }
        Err(ChatError::Foreign(_)) => Value::Null,
    }
}
