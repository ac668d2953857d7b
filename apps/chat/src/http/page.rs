//! The page: files that were built from `web/` and compiled into the program. Nothing is read from
//! a disk, so no path leads out.

use axum::body::Body;
use axum::http::{HeaderMap, HeaderName, Method, StatusCode, Uri, header};
use axum::response::{AppendHeaders, IntoResponse, Response};
use outvote_node::{ApiError, Route, no_such_route};
use rust_embed::RustEmbed;

#[derive(RustEmbed)]
#[folder = "dist/"]
#[allow_missing = true]
struct Dist;

/// Files below this have a digest in their names: what a name stands for never changes.
const HASHED: &str = "assets/";
const FOR_EVER: &str = "public, max-age=31536000, immutable";
const ASK_EACH_TIME: &str = "no-cache";
/// The page's build puts compressed files beside the plain ones: codings with their endings, the
/// smaller first. Browsers offer Brotli over HTTPS and on their own machine only.
const CODINGS: [(&str, &str); 2] = [("br", "br"), ("gzip", "gz")];

pub(crate) fn about() -> Route {
    Route::text("The page", "text/html")
}

/// Whatever no other route serves.
pub(crate) async fn page(method: Method, uri: Uri, headers: HeaderMap) -> Response {
    let path = match uri.path() {
        "/" => "index.html",
        path => path.trim_start_matches('/'),
    };
    let Some(file) = Dist::get(path) else {
        if let Some(location) =
            with_fragment(uri.path()).filter(|_| matches!(method, Method::GET | Method::HEAD))
        {
            let head = [(header::LOCATION, location), (header::CACHE_CONTROL, "no-store".into())];
            return (StatusCode::SEE_OTHER, head).into_response();
        }
        return if path == "index.html" {
            not_built().into_response()
        } else {
            no_such_route().into_response()
        };
    };
    if method != Method::GET && method != Method::HEAD {
        return ([(header::ALLOW, "GET,HEAD")], super::error::wrong_method().await).into_response();
    }
    let kind = with_charset(file.metadata.mimetype());
    let compressed = CODINGS.into_iter().find_map(|(coding, ending)| {
        let file = is_accepted(&headers, coding).then(|| Dist::get(&format!("{path}.{ending}")))??;
        Some(([(header::CONTENT_ENCODING, coding)], file))
    });
    let (coding, file) = compressed.map_or((None, file), |(coding, file)| (Some(coding), file));
    let tag = format!("\"{}\"", hex::encode(file.metadata.sha256_hash()));
    let cached = if path.starts_with(HASHED) { FOR_EVER } else { ASK_EACH_TIME };
    let is_known = is_known(&headers, &tag);
    let head = [(header::CONTENT_TYPE, kind), (header::CACHE_CONTROL, cached.into()), (header::ETAG, tag)];
    let vary = AppendHeaders([(header::VARY, "accept-encoding")]);
    if is_known {
        return (StatusCode::NOT_MODIFIED, head, vary, ()).into_response();
    }
    // Without a copy: the bytes are part of the program.
    let body = match file.data {
        std::borrow::Cow::Borrowed(bytes) => Body::from(bytes),
        std::borrow::Cow::Owned(bytes) => Body::from(bytes),
    };
    (head, vary, coding, body).into_response()
}

/// Where a link leads whose `#` a mail program wrote as `%23`, or a second one as `%2523`. The
/// address is relative, since the page may be below a proxy's path.
fn with_fragment(path: &str) -> Option<String> {
    let fragment = path.strip_prefix("/%")?.trim_start_matches("25").strip_prefix("23")?;
    Some(format!("./{}#{fragment}", "../".repeat(fragment.matches('/').count())))
}

/// Whether the browser names this coding, and not with the weight 0, which refuses it.
fn is_accepted(headers: &HeaderMap, coding: &str) -> bool {
    items(headers, header::ACCEPT_ENCODING).any(|item| {
        let (name, weight) = item.split_once(';').unwrap_or((item, ""));
        let weight = weight.split_once('=').and_then(|(_, weight)| weight.trim().parse::<f32>().ok());
        name.trim().eq_ignore_ascii_case(coding) && weight.is_none_or(|weight| weight > 0.0)
    })
}

/// The items of a header that is a list, over all its lines.
fn items(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &str> {
    let lists = headers.get_all(name).into_iter().filter_map(|list| list.to_str().ok());
    lists.flat_map(|list| list.split(',')).map(str::trim)
}

/// Whether the browser, or a cache before it, has what this tag stands for. It may name several,
/// and a proxy that compresses calls them weak.
fn is_known(headers: &HeaderMap, tag: &str) -> bool {
    items(headers, header::IF_NONE_MATCH)
        .any(|one| one == "*" || one.strip_prefix("W/").unwrap_or(one) == tag)
}

fn with_charset(kind: &str) -> String {
    if kind.starts_with("text/") { format!("{kind}; charset=utf-8") } else { kind.into() }
}

fn not_built() -> ApiError {
    let message = "this program was built without the page";
    ApiError::not_found(message, "build web/ first, then the program; `outvote chat` works without it")
}
