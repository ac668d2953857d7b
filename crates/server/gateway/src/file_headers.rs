//! The headers with which browsers choose and cache files.

use axum::http::{HeaderMap, HeaderName, header};

/// The content encodings and file extensions of the precompressed files, with the smaller encoding
/// first. Browsers accept Brotli only over HTTPS and on localhost.
pub const CODINGS: [(&str, &str); 2] = [("br", "br"), ("gzip", "gz")];

/// Returns true if `Accept-Encoding` lists this encoding with a weight other than 0.
pub fn is_accepted(headers: &HeaderMap, coding: &str) -> bool {
    is_listed(headers, header::ACCEPT_ENCODING, coding)
}

/// Returns true if a header such as `Accept` lists this value with a weight other than 0.
pub(crate) fn is_listed(headers: &HeaderMap, header: HeaderName, value: &str) -> bool {
    items(headers, header).any(|item| {
        let (name, weight) = item.split_once(';').unwrap_or((item, ""));
        let weight = weight.split_once('=').and_then(|(_, weight)| weight.trim().parse::<f32>().ok());
        name.trim().eq_ignore_ascii_case(value) && weight.is_none_or(|weight| weight > 0.0)
    })
}

/// Returns the items of a comma-separated header, across all occurrences of the header.
pub(crate) fn items(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &str> {
    let lists = headers.get_all(name).into_iter().filter_map(|list| list.to_str().ok());
    lists.flat_map(|list| list.split(',')).map(str::trim)
}

/// Returns true if `If-None-Match` matches this entity tag, so the browser or a cache already has
/// the file. The header may list several tags, and a compressing proxy may have marked them as
/// weak.
pub fn is_known(headers: &HeaderMap, tag: &str) -> bool {
    items(headers, header::IF_NONE_MATCH)
        .any(|item| item == "*" || item.strip_prefix("W/").unwrap_or(item) == tag)
}

/// Declares a textual media type as UTF-8.
pub fn with_charset(kind: &str) -> String {
    if kind.starts_with("text/") { format!("{kind}; charset=utf-8") } else { kind.into() }
}
