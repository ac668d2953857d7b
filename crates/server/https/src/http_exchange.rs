//! One HTTP/1.1 request and its response over a connection that the caller has opened.

use bytes::Bytes;
use http_body_util::{BodyExt as _, Limited};
use hyper::body::Body;
use hyper::header::HOST;
use hyper::{Request, Response, Uri};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};

/// The maximum size of a response. The largest is a certificate chain of a few kilobytes.
const RESPONSE_BYTES_MAX: usize = 1 << 20;

pub(crate) type AnyError = Box<dyn std::error::Error + Send + Sync>;

/// Sends a request with an absolute URL, reads the response, and closes the connection. Redirects
/// are returned, not followed.
///
/// # Errors
/// Fails if the connection breaks, or if the response is malformed or too large.
pub async fn exchange<B>(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    mut request: Request<B>,
) -> Result<Response<Bytes>, AnyError>
where
    B: Body + 'static,
    B::Data: Send,
    B::Error: Into<AnyError>,
{
    let uri = std::mem::take(request.uri_mut());
    let authority = uri.authority().ok_or("the URL has no host")?;
    *request.uri_mut() = uri.path_and_query().cloned().map(Uri::from).unwrap_or_default();
    request.headers_mut().insert(HOST, authority.as_str().parse()?);
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    // The connection ends when the exchange drops the sender. Its errors reach the exchange.
    let exchange = async move {
        let (head, body) = sender.send_request(request).await?.into_parts();
        let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await?.to_bytes();
        Ok::<_, AnyError>(Response::from_parts(head, body))
    };
    tokio::join!(exchange, connection).0
}
