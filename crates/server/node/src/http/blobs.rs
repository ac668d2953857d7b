//! The HTTP routes that upload and download blobs. All but the route for pieces translate to the
//! client port's messages.

use super::error::ApiError;
use super::{AppRoutes, Route, schema};
use crate::serving::{NodeHandle, PIECE_BYTES, Pacer, Piece, PieceError};
use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::StreamExt as _;
use futures_util::stream::{self, BoxStream};
use hyper::body::{Frame, SizeHint};
use outvote_types::blob_transfer::{
    BlobAction, BlobBytes, BlobCredential, BlobRefusal, BlobRequest, BlobResponse,
};
use outvote_types::limits::MAX_QUERY_BYTES;
use outvote_types::{Blob, BlobId, encode};
use serde_json::json;
use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

/// The start of every blob route's path.
pub(super) const PREFIX: &str = "/api/v1/blobs/";
const MANIFEST: &str = "/api/v1/blobs/{id}/manifest";
const CHUNK: &str = "/api/v1/blobs/{id}/{chunk}";
/// Blobs have no other media type, so that a browser never displays or executes one.
pub(super) const MEDIA_TYPE: &str = "application/octet-stream";

type Outcome = Result<Response, ApiError>;

pub(super) fn routes(handle: &NodeHandle) -> AppRoutes {
    let of_blob = |route: Route| {
        let id = json!({"type": "string", "pattern": "^[0-9a-f]{88}$"});
        let longest = "Query ".len() + 2 * MAX_QUERY_BYTES;
        route.path_of("id", "The blob's ID", id).required_header(
            "Authorization",
            "`Query`, a space, and the hexadecimal query that the application checks",
            json!({"type": "string", "pattern": "^Query ([0-9a-fA-F]{2})+$", "maxLength": longest}),
        )
    };
    let of_chunk = |route| of_blob(route).path_of("chunk", "The chunk's number, from 0", schema::up_to(511));
    let upload = |summary| Route::new(summary, schema::object(&[])).binary_body();
    let report = schema::object(&[
        ("has_manifest", schema::flag()),
        ("missing", schema::list(schema::count())),
        ("approvals", schema::list(schema::hexadecimal())),
    ]);
    let about_status =
        Route::new("The chunks that this replica lacks, and the approvals that it knows", report);
    let about_piece = upload(
        "Uploads a piece of a chunk: the chunk's number and the offset within it, each as four \
         little-endian bytes, and then the piece",
    );
    AppRoutes::new()
        .put(MANIFEST, of_blob(upload("Uploads a reserved blob's manifest")), put_manifest)
        .get(MANIFEST, of_blob(Route::text("Downloads a blob's manifest", MEDIA_TYPE)), get_manifest)
        .put(CHUNK, of_chunk(upload("Uploads one chunk of a reserved blob")), put_chunk)
        .get(CHUNK, of_chunk(Route::text("Downloads one chunk of a blob", MEDIA_TYPE)), get_chunk)
        .put("/api/v1/blobs/{id}/pieces", of_blob(about_piece), put_piece)
        .get("/api/v1/blobs/{id}/status", of_blob(about_status), status)
        .with_state(handle.clone())
}

async fn put_manifest(
    node: State<NodeHandle>,
    Path(id): Path<String>,
    headers: HeaderMap,
    body: Bytes,
) -> Outcome {
    answer(&node, &id, &headers, BlobAction::PutManifest(part(body)?)).await
}

async fn put_chunk(
    node: State<NodeHandle>,
    Path((id, chunk)): Path<(String, String)>,
    headers: HeaderMap,
    body: Bytes,
) -> Outcome {
    answer(&node, &id, &headers, BlobAction::PutChunk(chunk_number(&chunk)?, part(body)?)).await
}

async fn put_piece(
    node: State<NodeHandle>,
    Path(id): Path<String>,
    headers: HeaderMap,
    body: Bytes,
) -> Outcome {
    let id = blob_id(&id)?;
    let query = access_query(&headers)?;
    let piece = parse_piece(&body).ok_or_else(|| refused(BlobRefusal::Invalid))?;
    let service = node.blobs().ok_or_else(|| refused(BlobRefusal::Unknown))?;
    match service.put_piece(id, query.into_inner(), piece).await {
        Ok(()) => Ok(Json(json!({})).into_response()),
        Err(PieceError::Refused(refusal)) => Err(refused(refusal)),
        Err(PieceError::Misplaced) => Err(ApiError::new(
            StatusCode::CONFLICT,
            "blob-piece-misplaced",
            "the piece does not follow the bytes that this replica has of its chunk",
            "send the chunk again from offset 0, or whole",
        )),
    }
}

fn parse_piece(body: &[u8]) -> Option<Piece<'_>> {
    let (chunk, rest) = body.split_first_chunk()?;
    let (offset, bytes) = rest.split_first_chunk()?;
    Some(Piece { chunk: u32::from_le_bytes(*chunk), offset: u32::from_le_bytes(*offset), bytes })
}

async fn get_manifest(node: State<NodeHandle>, Path(id): Path<String>, headers: HeaderMap) -> Outcome {
    answer(&node, &id, &headers, BlobAction::GetManifest).await
}

async fn get_chunk(
    node: State<NodeHandle>,
    Path((id, chunk)): Path<(String, String)>,
    headers: HeaderMap,
) -> Outcome {
    answer(&node, &id, &headers, BlobAction::GetChunk(chunk_number(&chunk)?)).await
}

async fn status(node: State<NodeHandle>, Path(id): Path<String>, headers: HeaderMap) -> Outcome {
    answer(&node, &id, &headers, BlobAction::Status).await
}

fn part(body: Bytes) -> Result<BlobBytes, ApiError> {
    BlobBytes::new(body.into()).ok_or_else(|| refused(BlobRefusal::Invalid))
}

fn chunk_number(text: &str) -> Result<u32, ApiError> {
    text.parse().map_err(|_| ApiError::bad_input("the chunk number is invalid", "number the chunks from 0"))
}

fn blob_id(text: &str) -> Result<BlobId, ApiError> {
    text.parse::<BlobId>().map_err(|error| ApiError::bad_input("the blob ID is invalid", error.to_string()))
}

fn access_query(headers: &HeaderMap) -> Result<Blob<MAX_QUERY_BYTES>, ApiError> {
    let value = headers.get(header::AUTHORIZATION).ok_or_else(|| refused(BlobRefusal::Denied))?;
    let query = value.to_str().ok().and_then(|value| hex::decode(value.strip_prefix("Query ")?).ok());
    query.and_then(Blob::new).ok_or_else(|| {
        ApiError::bad_input(
            "the Authorization header is malformed",
            "send `Authorization: Query HEX`, with the query's bytes in hexadecimal",
        )
    })
}

async fn answer(node: &NodeHandle, id: &str, headers: &HeaderMap, action: BlobAction) -> Outcome {
    let id = blob_id(id)?;
    let query = access_query(headers)?;
    let request = BlobRequest { id, credential: BlobCredential::Query(query), action };
    let service = node.blobs().ok_or_else(|| refused(BlobRefusal::Unknown))?;
    match service.answer(request).await {
        BlobResponse::Done => Ok(Json(json!({})).into_response()),
        BlobResponse::Bytes(bytes) => {
            let headers = [(header::CONTENT_TYPE, MEDIA_TYPE), (header::CONTENT_DISPOSITION, "attachment")];
            let body = PacedBody::new(bytes.into_inner().into(), Arc::clone(&service.pacer));
            Ok((headers, Body::new(body)).into_response())
        }
        BlobResponse::Status(status) => {
            let approvals: Vec<_> = status.approvals.iter().map(|item| hex::encode(encode(item))).collect();
            let status = json!({
                "has_manifest": status.has_manifest,
                "missing": *status.missing,
                "approvals": approvals,
            });
            Ok(Json(status).into_response())
        }
        BlobResponse::Refused(refusal) => Err(refused(refusal)),
    }
}

fn refused(refusal: BlobRefusal) -> ApiError {
    let (status, code, hint) = match refusal {
        BlobRefusal::Denied => (
            StatusCode::FORBIDDEN,
            "blob-denied",
            "send a query that allows this transfer in `Authorization`",
        ),
        BlobRefusal::Unknown => (
            StatusCode::NOT_FOUND,
            "blob-unknown",
            "the blob was deleted, has expired or was never reserved, unless another replica knows it",
        ),
        BlobRefusal::Missing => (
            StatusCode::NOT_FOUND,
            "blob-missing",
            "download from another replica, or upload the manifest first",
        ),
        BlobRefusal::Invalid => (
            StatusCode::BAD_REQUEST,
            "blob-invalid",
            "upload exactly the bytes for which the blob was reserved",
        ),
        BlobRefusal::DiskFull => (
            StatusCode::INSUFFICIENT_STORAGE,
            "disk-full",
            "use another replica, and ask this replica's operator to free disk space",
        ),
        BlobRefusal::Unavailable => (StatusCode::SERVICE_UNAVAILABLE, "unavailable", "use another replica"),
    };
    ApiError::new(status, code, refusal.to_string(), hint)
}

/// A body that is sent at the rate limit. It reports its exact length, so that it counts against
/// the budget for unread responses.
struct PacedBody {
    remaining: usize,
    pieces: BoxStream<'static, Bytes>,
}

impl PacedBody {
    fn new(bytes: Bytes, pacer: Arc<Pacer>) -> Self {
        let remaining = bytes.len();
        let pieces = stream::unfold((bytes, pacer), |(mut bytes, pacer)| async move {
            let piece =
                Some(bytes.split_to(bytes.len().min(PIECE_BYTES))).filter(|piece| !piece.is_empty())?;
            pacer.before_sending(piece.len()).await;
            Some((piece, (bytes, pacer)))
        });
        Self { remaining, pieces: pieces.fuse().boxed() }
    }
}

impl hyper::body::Body for PacedBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let piece = std::task::ready!(self.pieces.poll_next_unpin(context));
        self.remaining -= piece.as_ref().map_or(0, Bytes::len);
        Poll::Ready(piece.map(|piece| Ok(Frame::data(piece))))
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.remaining as u64)
    }
}
