//! Probes a replica's web server over plain HTTP.

use outvote_operator::common::http;
use std::time::Duration;

/// How long the web server may take to respond.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The size limit for the body of a response.
const RESPONSE_BYTES_MAX: usize = 64 << 10;

/// The body of the response to `/livez`, or `None` if the server does not respond.
pub(crate) async fn livez(http_address: &str) -> Option<String> {
    get(http_address, "/livez").await
}

/// Like [`livez`], for any path.
pub(crate) async fn get(http_address: &str, path: &str) -> Option<String> {
    let url = format!("http://{http_address}{path}");
    let body = tokio::time::timeout(TIMEOUT, http::fetch(&url, RESPONSE_BYTES_MAX)).await.ok()?.ok()?;
    Some(String::from_utf8_lossy(&body).into_owned())
}
