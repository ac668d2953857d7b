//! Normalises equivalent forms of a request's path.

use axum::http::Uri;

/// A request extension that records that the path ended in a slash before it was normalised.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct TrailingSlash;

/// Rewrites `/status/` and `//status` to `/status`. Users add trailing slashes. Double slashes come
/// from proxies that serve a replica under a path prefix: replacing `/app` with `/` turns
/// `/app/status` into `//status`.
pub(crate) fn clean(target: &mut Uri) {
    let path = target.path().trim_matches('/');
    if target.path().len() <= path.len() + 1 {
        return;
    }
    let query = target.query().map(|query| format!("?{query}")).unwrap_or_default();
    let mut parts = target.clone().into_parts();
    parts.path_and_query = format!("/{path}{query}").parse().ok();
    if let Ok(clean) = Uri::from_parts(parts) {
        *target = clean;
    }
}
