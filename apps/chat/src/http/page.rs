//! Serves the web app, whose files are built from `apps/chat/web/` and embedded in the binary.
//! Nothing is read from disk, so path traversal is impossible.

use axum::body::Body;
use axum::http::{HeaderMap, Method, StatusCode, Uri, header};
use axum::response::{AppendHeaders, IntoResponse, Response};
use include_dir::{Dir, include_dir};
use outvote::Route;
use outvote::replica::ApiError;
use outvote_operator::unstable::web::errors::no_such_route;
use outvote_operator::unstable::web::file_headers::{CODINGS, is_accepted, is_known, with_charset};
use outvote_sdk::Digest;
use std::collections::BTreeMap;
use std::sync::{LazyLock, OnceLock};

/// The directory must exist, but may be empty.
static DIST: Dir<'static> = include_dir!("$CARGO_MANIFEST_DIR/dist");

/// The embedded files by their paths.
static FILES: LazyLock<BTreeMap<&str, File>> = LazyLock::new(|| {
    let mut files = BTreeMap::new();
    let mut directories = vec![&DIST];
    while let Some(directory) = directories.pop() {
        directories.extend(directory.dirs());
        files.extend(directory.files().filter_map(|file| {
            Some((file.path().to_str()?, File { bytes: file.contents(), tag: OnceLock::new() }))
        }));
    }
    files
});

struct File {
    bytes: &'static [u8],
    /// The entity tag, which is computed when the file is first requested.
    tag: OnceLock<String>,
}

/// Files in this directory have a content hash in their names, so they can be cached forever.
const HASHED: &str = "assets/";
const IMMUTABLE: &str = "public, max-age=31536000, immutable";
const REVALIDATE: &str = "no-cache";

pub(crate) fn about() -> Route {
    Route::text("The web app", "text/html")
}

/// Serves a file of the web app. It is the fallback for every path that no other route matches.
pub(crate) async fn page(method: Method, uri: Uri, headers: HeaderMap) -> Response {
    let path = match uri.path() {
        "/" => "index.html",
        path => path.trim_start_matches('/'),
    };
    let Some(file) = FILES.get(path) else {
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
    let kind = with_charset(mime_guess::from_path(path).first_or_octet_stream().as_ref());
    let compressed = CODINGS.into_iter().find_map(|(coding, ending)| {
        let file =
            is_accepted(&headers, coding).then(|| FILES.get(format!("{path}.{ending}").as_str()))??;
        Some(([(header::CONTENT_ENCODING, coding)], file))
    });
    let (coding, file) = compressed.map_or((None, file), |(coding, file)| (Some(coding), file));
    let tag = file.tag.get_or_init(|| format!("\"{}\"", Digest::of(file.bytes).to_hex())).clone();
    let cached = if path.starts_with(HASHED) { IMMUTABLE } else { REVALIDATE };
    let is_known = is_known(&headers, &tag);
    let head = [(header::CONTENT_TYPE, kind), (header::CACHE_CONTROL, cached.into()), (header::ETAG, tag)];
    let vary = AppendHeaders([(header::VARY, "accept-encoding")]);
    if is_known {
        return (StatusCode::NOT_MODIFIED, head, vary, ()).into_response();
    }
    (head, vary, coding, Body::from(file.bytes)).into_response()
}

/// Returns the redirect target for a link whose `#` was encoded as `%23`, or twice as `%2523`, by a
/// mail program. The target is relative, because a proxy may serve the web app under a path prefix.
fn with_fragment(path: &str) -> Option<String> {
    let fragment = path.strip_prefix("/%")?.trim_start_matches("25").strip_prefix("23")?;
    Some(format!("./{}#{fragment}", "../".repeat(fragment.matches('/').count())))
}

fn not_built() -> ApiError {
    let message = "this program was built without the web app";
    ApiError::not_found(
        message,
        "build apps/chat/web/ first, then rebuild the program; `outvote chat` works without the web app",
    )
}
