//! A single route for all queries, signed or not. The chat's own rules reject callers who may not
//! read the data.

use super::error::ask_bytes;
use axum::Json;
use axum::extract::State;
use outvote::replica::ApiError;
use outvote::{NodeHandle, Route};
use outvote_chat_core::{ChatAnswer, ChatQuestion};
use outvote_operator::unstable::web::extract;
use outvote_operator::unstable::web::extract::QueryString;
pub(super) use outvote_operator::unstable::web::extract::query_bytes as bytes;
use outvote_operator::unstable::web::schema::{self, count, object, open_object, text};
use outvote_sdk::unstable::encoding::MAX_QUERY_BYTES;
use serde::Deserialize;
use serde_json::{Value, json};

/// The OpenAPI description of the `question` parameter.
pub(super) const QUERY_DOC: &str = "the query's canonical bytes in hexadecimal; queries about private \
    rooms must be signed, and so must nearly all others outside a demo";

/// Returns the schema of a `question` parameter. No query of the chat is empty.
pub(super) fn query_schema() -> Value {
    let mut query = schema::bytes(MAX_QUERY_BYTES);
    query["description"] = "bytes that encode no query of the chat are rejected".into();
    query
}

fn answers() -> Route {
    let result =
        open_object(&[("kind", text())], "the `kind` field determines which other fields are present");
    let answer = object(&[("sequence", count()), ("answer", result)]);
    Route::new("Runs a query against this replica's state", answer)
}

pub(crate) fn about() -> Route {
    answers().required_query("question", QUERY_DOC, query_schema())
}

pub(crate) fn about_long() -> Route {
    answers().body(object(&[("question", query_schema())]))
}

pub(crate) fn about_rules() -> Route {
    Route::new("The chat's rules version", object(&[("version", count())]))
}

/// The request's parameters: the encoded query in hexadecimal.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct AskQuery {
    question: String,
}

/// `GET /api/v1/ask?question=HEX`
pub(crate) async fn ask(
    State(handle): State<NodeHandle>,
    QueryString(query): QueryString<AskQuery>,
) -> Result<Json<Value>, ApiError> {
    let (sequence, answer) = ask_bytes(&handle, bytes(&query.question)?).await?;
    Ok(Json(json!({"sequence": sequence.0, "answer": answer})))
}

/// `POST /api/v1/ask`, for a query that is too long for a URL.
pub(crate) async fn ask_long(
    state: State<NodeHandle>,
    extract::Json(query): extract::Json<AskQuery>,
) -> Result<Json<Value>, ApiError> {
    ask(state, QueryString(query)).await
}

/// `GET /api/v1/rules`
pub(crate) async fn rules(State(handle): State<NodeHandle>) -> Result<Json<Value>, ApiError> {
    let version = match ask_bytes(&handle, ChatQuestion::Rules {}.encode()).await {
        Ok((_, ChatAnswer::Rules { version, .. })) => version,
        // Rules version 1 rejects the `Rules` query as unknown.
        Err(error) if error.code() == "bad-operation" => 1,
        Err(error) => return Err(error),
        Ok(_) => return Err(super::error::unexpected()),
    };
    Ok(Json(json!({"version": version})))
}
