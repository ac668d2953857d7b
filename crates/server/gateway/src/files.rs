//! Serves a directory of static files, such as an application's web page.

use crate::answers::with_slot;
use crate::error::{stopping, wrong_method};
use crate::file_headers::{CODINGS, is_accepted, is_known, items, with_charset};
use axum::Extension;
use axum::body::{Body, to_bytes};
use axum::http::{HeaderMap, Method, Request, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use mime_guess::Mime;
use outvote_node::{ApiError, AppRoutes, PagePolicy, TrailingSlash};
use outvote_types::Digest;
use outvote_util::os::is_plain_name;
use percent_encoding::percent_decode_str;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;
use tokio::sync::Semaphore;
use tower_http::services::ServeFile;

/// A response is read whole, so that a slow client keeps no file open. These two limits bound the
/// memory that reading takes (B1).
const FILE_BYTES_MAX: usize = 8 << 20;
const READS_MAX: usize = 4;
const INDEX: &str = "index.html";

/// The answer to a path that has passed the checks.
enum Choice {
    Redirect(String),
    File(PublicFile),
}

/// A file that may be served.
struct PublicFile {
    path: PathBuf,
    media_type: Mime,
    /// The content encoding, if the file is a compressed copy of the requested one.
    coding: Option<&'static str>,
    /// The entity tag, which is a digest of the content. A modification time differs between
    /// replicas, and reproducible builds give every version of a file the same one.
    tag: String,
}

/// Serves the files below `root`, which must be canonical, for every path that has no route.
pub fn static_files(root: PathBuf, policy: PagePolicy) -> AppRoutes {
    let places = Arc::new(Semaphore::new(READS_MAX));
    let serve = move |method: Method,
                      uri: Uri,
                      headers: HeaderMap,
                      slash: Option<Extension<TrailingSlash>>| async move {
        if method != Method::GET && method != Method::HEAD {
            return Err(if uri.path().starts_with("/api/") { not_found() } else { wrong_method().await });
        }
        let reading = async move {
            let choosing = move || Ok((choose(&root, &uri, slash.is_some(), &headers)?, headers));
            let chosen: Result<_, ApiError> =
                tokio::task::spawn_blocking(choosing).await.map_err(|_| stopping())?;
            match chosen? {
                (Choice::Redirect(target), _) => {
                    Ok((StatusCode::SEE_OTHER, [(header::LOCATION, target)]).into_response())
                }
                (Choice::File(file), headers) => read(file, method, headers).await,
            }
        };
        let response = with_slot(&places, reading).await?;
        Ok((Extension(policy), response))
    };
    AppRoutes::new().map(|router| router.fallback(serve))
}

fn is_visible(path: &Path) -> bool {
    path.iter().all(|name| !name.as_encoded_bytes().starts_with(b"."))
}

/// Returns a file's canonical path, unless the file is missing, hidden or outside `root`.
fn public_file(root: &Path, path: &Path) -> Option<PathBuf> {
    let file = root.join(path).canonicalize().ok()?;
    (is_visible(file.strip_prefix(root).ok()?) && file.is_file()).then_some(file)
}

/// Returns the file for a URL's path. A browser that navigates to a path without a file gets the
/// main page, whose scripts interpret the path.
fn locate(root: &Path, path: &Path, headers: &HeaderMap) -> Option<PathBuf> {
    let is_deep_link =
        !path.starts_with("api") && items(headers, header::ACCEPT).any(|kind| kind.starts_with("text/html"));
    public_file(root, path)
        .or_else(|| public_file(root, &path.join(INDEX)))
        .or_else(|| public_file(root, Path::new(INDEX)).filter(|_| is_deep_link))
}

/// Returns the encoding and the path of a compressed copy that is not older than `file`.
fn compressed_copy(root: &Path, file: &Path, headers: &HeaderMap) -> Option<(&'static str, PathBuf)> {
    // Some compressors give the copy the original's time, but only in whole seconds.
    let modified_s = |path: &Path| {
        Some(path.metadata().ok()?.modified().ok()?.duration_since(SystemTime::UNIX_EPOCH).ok()?.as_secs())
    };
    CODINGS.into_iter().filter(|(coding, _)| is_accepted(headers, coding)).find_map(|(coding, ending)| {
        let copy = public_file(root, &file.with_added_extension(ending))?;
        (modified_s(&copy)? >= modified_s(file)?).then_some((coding, copy))
    })
}

/// Decides which file a request gets. tower-http's `ServeDir` would also serve hidden files, links
/// that leave the directory, and outdated compressed copies.
fn choose(root: &Path, uri: &Uri, has_slash: bool, headers: &HeaderMap) -> Result<Choice, ApiError> {
    let path = percent_decode_str(uri.path()).decode_utf8().map_err(|_| not_found())?;
    // Check the names before the file system sees them. On Windows, merely resolving a path with
    // backslashes can connect to another host.
    if !path.split('/').all(|name| matches!(name, "" | ".") || is_plain_name(name)) {
        return Err(not_found());
    }
    let path = Some(Path::new(path.trim_start_matches('/')))
        .filter(|path| is_visible(path))
        .ok_or_else(not_found)?;
    if !has_slash && public_file(root, &path.join(INDEX)).is_some() {
        // The page's relative links need the slash. The target is relative, because a proxy may
        // serve the files under a path prefix.
        let name = uri.path().rsplit('/').next().unwrap_or_default();
        let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
        return Ok(Choice::Redirect(format!("./{name}/{query}")));
    }
    let original = locate(root, path, headers).ok_or_else(not_found)?;
    let kind = with_charset(mime_guess::from_path(&original).first_or_octet_stream().as_ref());
    let (coding, copy) = compressed_copy(root, &original, headers).unzip();
    let file = copy.unwrap_or(original);
    if file.metadata().is_ok_and(|metadata| metadata.len() > FILE_BYTES_MAX as u64) {
        let message = "this file exceeds 8 MiB";
        let hint = "split it, or serve it from another web server";
        return Err(ApiError::new(StatusCode::FORBIDDEN, "file-too-large", message, hint));
    }
    let bytes = std::fs::read(&file).map_err(|_| not_found())?;
    let tag = format!("\"{}\"", Digest::of(&bytes).to_hex());
    Ok(Choice::File(PublicFile {
        path: file,
        media_type: kind.parse().map_err(|_| not_found())?,
        coding,
        tag,
    }))
}

/// Reads a file, or the part of it that the request's range selects.
async fn read(file: PublicFile, method: Method, headers: HeaderMap) -> Result<Response, ApiError> {
    let caching = [
        (header::ETAG, file.tag.as_str()),
        (header::CACHE_CONTROL, "no-cache"),
        (header::VARY, "accept-encoding"),
    ];
    if is_known(&headers, &file.tag) {
        return Ok((StatusCode::NOT_MODIFIED, caching, ()).into_response());
    }
    // `ServeFile` gets no conditions, because it would judge them by the modification time.
    let mut request = Request::new(());
    *request.method_mut() = method;
    let is_unchanged = headers.get(header::IF_RANGE).is_none_or(|tag| tag.as_bytes() == file.tag.as_bytes());
    if let Some(range) = headers.get(header::RANGE).filter(|_| is_unchanged) {
        request.headers_mut().insert(header::RANGE, range.clone());
    }
    let mut service =
        ServeFile::new_with_mime(&file.path, &file.media_type).ignore_multi_range_requests(true);
    let (mut head, body) = service.try_call(request).await.map_err(|_| not_found())?.into_parts();
    head.headers.remove(header::LAST_MODIFIED);
    let bytes = to_bytes(Body::new(body), FILE_BYTES_MAX).await.map_err(|_| not_found())?;
    let coding = file.coding.filter(|_| head.status.is_success());
    let coding = coding.map(|coding| [(header::CONTENT_ENCODING, coding)]);
    Ok((caching, coding, Response::from_parts(head, Body::from(bytes))).into_response())
}

fn not_found() -> ApiError {
    ApiError::not_found("no route or readable file has this path", "see /openapi.json for the routes")
}
