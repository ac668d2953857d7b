//! `POST /api/v1/seen`: receives a device's acknowledgement of messages, and tells the device how
//! its subscription is doing.

use crate::push::{Failure, Notifier, Seen, SeenError};
use axum::extract::State;
use axum::http::StatusCode;
use outvote::Route;
use outvote::replica::ApiError;
use outvote_operator::unstable::web::extract::Json;
use outvote_operator::unstable::web::schema::{fixed_bytes, maybe, object, one_of, text};
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;

pub(crate) fn about() -> Route {
    let response = object(&[
        ("subscription", one_of(&["none", "active", "gone"])),
        ("error", maybe(object(&[("code", text()), ("message", text())]))),
    ]);
    let about = "Acknowledges the messages up to a block, so that replicas send no more pushes for them";
    Route::new(about, response).body(object(&[("seen", fixed_bytes(Seen::SIGNED_BYTES))]))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct SeenBody {
    seen: String,
}

pub(crate) async fn seen(
    State(notifier): State<Arc<Notifier>>,
    Json(body): Json<SeenBody>,
) -> Result<axum::Json<Value>, ApiError> {
    let mut signed = vec![0; Seen::SIGNED_BYTES];
    hex::decode_to_slice(&body.seen, &mut signed).map_err(|error| {
        ApiError::bad_input(format!("seen: {error}"), "send the 105 bytes of a signed Seen in hexadecimal")
    })?;
    let status = notifier.on_http_seen(signed).await.map_err(refusal)?;
    let subscription = match status.failure {
        Some(Failure::Gone) => "gone",
        _ if status.is_subscribed => "active",
        _ => "none",
    };
    let error = status.failure.map(|failure| json!({"code": failure.code(), "message": failure.to_string()}));
    Ok(axum::Json(json!({"subscription": subscription, "error": error})))
}

fn refusal(error: SeenError) -> ApiError {
    match error {
        SeenError::BadSignature => ApiError::new(
            StatusCode::BAD_REQUEST,
            "bad-signature",
            "the acknowledgement has an invalid signature",
            "sign with the device's key and this cluster's client_domain, which /api/v1/cluster returns",
        ),
        SeenError::NotADevice => ApiError::new(
            StatusCode::FORBIDDEN,
            "not-a-device",
            "the key is not a current device of a registered user",
            "register, or link this device again",
        ),
        SeenError::Busy => ApiError::new(
            StatusCode::TOO_MANY_REQUESTS,
            "busy",
            "this replica has received too many acknowledgements",
            "try again in ten seconds, or use another replica",
        ),
        SeenError::Unavailable => ApiError::unavailable(
            "this replica is repairing its state or shutting down",
            "use another replica",
        ),
    }
}
