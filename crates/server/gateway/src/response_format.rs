//! The two formats in which a signed response travels. `docs/reference/answers.md` specifies both.

use crate::file_headers::is_listed;
use axum::body::Bytes;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use outvote_client::QueryResponse;
use outvote_types::{ReplicaId, Sequence, Signature, encode};
use std::convert::Infallible;

const JSON: &str = "application/json";
pub(crate) const BINARY: &str = "application/octet-stream";

/// The format that a request's `Accept` header selects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ResponseFormat {
    Json,
    /// Half the size of JSON, which needs two hexadecimal digits for each byte.
    Binary,
}

impl ResponseFormat {
    /// A client that accepts everything, or lists both types, may be unable to decode the bytes.
    fn accepted(headers: &HeaderMap) -> Self {
        if is_listed(headers, header::ACCEPT, BINARY) && !is_listed(headers, header::ACCEPT, JSON) {
            Self::Binary
        } else {
            Self::Json
        }
    }

    /// Serialises a signed response. The gateway never uses the `read_*` calls, so its responses
    /// always have a proof.
    pub(crate) fn encode(self, answered: &QueryResponse) -> Bytes {
        match self {
            Self::Json => answered.signed().map(|signed| signed.to_json()).unwrap_or_default().into(),
            Self::Binary => encode(&(signatures_of(answered), &answered.answer)).into(),
        }
    }

    /// Builds an HTTP response from the result of [`Self::encode`], which many callers can share.
    pub(crate) fn respond(self, body: Bytes) -> Response {
        let media_type = match self {
            Self::Json => JSON,
            Self::Binary => BINARY,
        };
        ([(header::CONTENT_TYPE, media_type), (header::VARY, "accept")], body).into_response()
    }
}

impl<S: Send + Sync> FromRequestParts<S> for ResponseFormat {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        Ok(Self::accepted(&parts.headers))
    }
}

/// Returns a response's signatures in ascending order of their signers.
pub(crate) fn signatures_of(answered: &QueryResponse) -> Vec<(ReplicaId, Sequence, Signature)> {
    let mut signatures: Vec<_> =
        answered.proof.iter().map(|one| (one.body.replica, one.body.sequence, one.signature)).collect();
    signatures.sort_unstable();
    signatures
}

#[cfg(test)]
mod tests {
    use super::ResponseFormat;
    use axum::http::{HeaderMap, HeaderValue, header};

    #[test]
    fn only_a_client_that_asks_for_bytes_and_not_for_json_gets_bytes() {
        assert_eq!(ResponseFormat::accepted(&HeaderMap::new()), ResponseFormat::Json);
        for (accept, expected) in [
            ("*/*", ResponseFormat::Json),
            ("text/html", ResponseFormat::Json),
            ("application/octet-stream, application/json", ResponseFormat::Json),
            ("application/octet-stream;q=0", ResponseFormat::Json),
            ("application/octet-stream", ResponseFormat::Binary),
            ("Application/Octet-Stream, */*;q=0.1", ResponseFormat::Binary),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(header::ACCEPT, HeaderValue::from_static(accept));
            assert_eq!(ResponseFormat::accepted(&headers), expected, "{accept}");
        }
    }
}
