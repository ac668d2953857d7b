//! The content security policy of an application's own pages.

use axum::http::HeaderValue;
use std::sync::Arc;

/// Allows every kind of file from the page's own server, but no inline scripts or styles.
const DEFAULT: &str = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; \
    img-src 'self' data: blob:; media-src 'self' data: blob:; font-src 'self' data:; \
    connect-src 'self' {replicas}; object-src 'none'; frame-ancestors 'none'; base-uri 'self'; \
    form-action 'none'";

/// A response extension that replaces the server's strict policy. In its text, `{replicas}` stands
/// for the origins of the current members.
#[derive(Clone, Debug)]
pub struct PagePolicy(Arc<str>);

impl Default for PagePolicy {
    fn default() -> Self {
        Self(DEFAULT.into())
    }
}

impl PagePolicy {
    /// Joins the lines of a policy. Returns `None` unless it consists of printable ASCII.
    #[must_use]
    pub fn new(text: &str) -> Option<Self> {
        let text = text.split_ascii_whitespace().collect::<Vec<_>>().join(" ");
        text.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic()).then(|| Self(text.into()))
    }

    pub(super) fn header(&self, replicas: &str) -> Option<HeaderValue> {
        self.0.replace("{replicas}", replicas).try_into().ok()
    }
}
