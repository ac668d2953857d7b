//! A minimal HTTP client for a web app's URL, which may use HTTPS and may be behind a proxy.

use http_body_util::{BodyExt as _, Empty, Limited};
use hyper::body::Bytes;
use hyper::client::conn::http1;
use hyper::{Request, header};
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use rustls_platform_verifier::BuilderVerifierExt as _;
use std::io;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use url::{Position, Url};

/// Returns the body of the response to an `http://` or `https://` URL, whatever its status. It
/// follows no redirect, and fails if the body exceeds `bytes_max`. The caller sets the timeout.
pub async fn fetch(url: &str, bytes_max: usize) -> io::Result<Bytes> {
    let invalid = || io::Error::other("this is not a valid URL");
    let url = Url::parse(url).map_err(|_| invalid())?;
    let host = url.host_str().ok_or_else(invalid)?.trim_matches(['[', ']']);
    let port = url.port_or_known_default().ok_or_else(invalid)?;
    let authority = &url[Position::BeforeHost..Position::AfterPort];
    let request = Request::get(url.path()).header(header::HOST, authority);
    let request = request.body(Empty::new()).map_err(|_| invalid())?;
    let stream = TcpStream::connect((host, port)).await?;
    if url.scheme() == "http" {
        return exchange(stream, request, bytes_max).await;
    }
    let name = ServerName::try_from(host.to_owned()).map_err(|_| invalid())?;
    let stream = connector()?.connect(name, stream).await.map_err(explain_certificate_error)?;
    exchange(stream, request, bytes_max).await
}

async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    request: Request<Empty<Bytes>>,
    bytes_max: usize,
) -> io::Result<Bytes> {
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await.map_err(io::Error::other)?;
    // The connection ends once this future has dropped `sender`.
    let body = async move {
        let response = sender.send_request(request).await.map_err(io::Error::other)?;
        let body = Limited::new(response.into_body(), bytes_max).collect().await;
        Ok(body.map_err(io::Error::other)?.to_bytes())
    };
    // A failed connection also fails the response, so its own result is not needed.
    tokio::join!(body, connection).0
}

/// Lets the operating system decide which certificates to trust.
fn connector() -> io::Result<TlsConnector> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let builder = builder.map_err(io::Error::other)?.with_platform_verifier().map_err(|error| {
        io::Error::other(format!(
            "no root certificates were found ({error}). Install the package ca-certificates, or set \
             SSL_CERT_FILE to a file that contains them"
        ))
    })?;
    Ok(Arc::new(builder.with_no_client_auth()).into())
}

fn explain_certificate_error(error: io::Error) -> io::Error {
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(rustls::Error::InvalidCertificate(reason)) => io::Error::other(format!(
            "its HTTPS certificate is not trusted ({reason}). If it comes from a private certificate \
             authority, add that authority's certificate to this system's, or on Linux name its file in \
             SSL_CERT_FILE"
        )),
        _ => error,
    }
}
