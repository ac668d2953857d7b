//! Extractors for paths, URL parameters and bodies, which report failures in the common error
//! format.

use axum::body::Bytes;
use axum::extract::{FromRequest, FromRequestParts, Path, Query, Request};
use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use encoding_rs::Encoding;
use outvote_node::ApiError;
use outvote_types::PublicKey;
use outvote_util::fs::text_file;
use serde::Deserialize;
use serde::de::DeserializeOwned;

/// One percent-decoded segment of a path.
pub struct Segment(pub String);

impl<S: Send + Sync> FromRequestParts<S> for Segment {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        match Path::<String>::from_request_parts(parts, state).await {
            Ok(Path(text)) => Ok(Self(dots(text))),
            Err(error) => Err(ApiError::bad_input(error.body_text(), "percent-encode the name as UTF-8")),
        }
    }
}

/// Unescapes the names `.` and `..`. Browsers treat them as relative path segments even when
/// percent-encoded, so clients prefix them with the control character U+0001, which no valid name
/// contains.
fn dots(text: String) -> String {
    match text.as_str() {
        "\u{1}." => ".".into(),
        "\u{1}.." => "..".into(),
        _ => text,
    }
}

/// The parsed query string of a URL. Unknown parameters are rejected, so that a typo does not
/// silently change the request's meaning.
pub struct QueryString<T>(pub T);

impl<S: Send + Sync, T: DeserializeOwned> FromRequestParts<S> for QueryString<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, ApiError> {
        match Query::try_from_uri(&parts.uri) {
            Ok(Query(asked)) => Ok(Self(asked)),
            Err(error) => Err(ApiError::bad_input(error.body_text(), "see /openapi.json")),
        }
    }
}

/// The input of a route that accepts no parameters or fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NoParameters {}

/// A parsed JSON request body.
pub struct Json<T>(pub T);

impl<S: Send + Sync, T: DeserializeOwned> FromRequest<S> for Json<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &S) -> Result<Self, ApiError> {
        // F-W04: requiring this content type prevents cross-site request forgery, because a browser
        // sends it to another origin only after a CORS preflight.
        let kind = request.headers().get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let kind = kind.and_then(|kind| kind.split(';').next());
        let is_json = kind.is_some_and(|kind| kind.trim().eq_ignore_ascii_case("application/json"));
        if !is_json {
            let status = StatusCode::UNSUPPORTED_MEDIA_TYPE;
            return Err(ApiError::new(
                status,
                "not-json",
                "the request body is not JSON",
                "send content-type: application/json",
            ));
        }
        let bytes = Bytes::from_request(request, state).await.map_err(|error| {
            ApiError::new(error.status(), "bad-body", error.body_text(), "a request may have at most 1 MiB")
        })?;
        // A body that comes from a file may have a byte order mark. The JSON parser checks plain
        // UTF-8 itself, so other bodies are not read twice.
        let decoded = Encoding::for_bom(&bytes).map(|_| text_file::decode(&bytes)).transpose();
        let decoded = decoded.map_err(|error| {
            ApiError::bad_input(format!("the request body is not text: {error}"), "send it as UTF-8")
        })?;
        let text = decoded.as_ref().map_or(&bytes[..], String::as_bytes);
        serde_json::from_slice(text).map(Self).map_err(|error| {
            ApiError::bad_input(
                format!("the request body has the wrong format: {error}"),
                "see /openapi.json",
            )
        })
    }
}

/// Parses a public key from hexadecimal.
pub fn key(text: &str) -> Result<PublicKey, ApiError> {
    PublicKey::from_hex(text).ok_or_else(|| {
        ApiError::bad_input("this is not a valid public key", "a key has 64 hexadecimal digits")
    })
}

/// Parses an optional public key from hexadecimal.
pub fn optional_key(text: Option<&str>) -> Result<Option<PublicKey>, ApiError> {
    text.map(key).transpose()
}

/// Decodes the hexadecimal `question` parameter.
pub fn query_bytes(query: &str) -> Result<Vec<u8>, ApiError> {
    hex::decode(query).map_err(|error| {
        ApiError::bad_input(format!("question: {error}"), "send the query's canonical bytes in hexadecimal")
    })
}
