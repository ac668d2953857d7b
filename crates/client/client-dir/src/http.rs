//! Minimal HTTP clients: one for a replica's own port, and one for a web app's public URL, which
//! may use HTTPS and may be behind a proxy.

use http_body_util::{BodyExt as _, Empty, Limited};
use hyper::body::Bytes;
use hyper::client::conn::http1;
use hyper::{Request, Uri, header};
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, RootCertStore};
use std::io;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

/// Sends `GET path` to `host` (`HOST:PORT`), and returns at most `bytes_max` bytes of the response,
/// including its headers. The caller sets the timeout.
pub async fn get(host: &str, path: &str, bytes_max: u64) -> io::Result<String> {
    let mut stream = TcpStream::connect(host).await?;
    stream
        .write_all(format!("GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n").as_bytes())
        .await?;
    let mut bytes = Vec::new();
    stream.take(bytes_max).read_to_end(&mut bytes).await?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Returns the body of the response to an `http://` or `https://` URL, whatever its status. It
/// follows no redirect, and fails if the body exceeds `bytes_max`. The caller sets the timeout.
pub(crate) async fn fetch(url: &str, bytes_max: usize) -> io::Result<Bytes> {
    let invalid = || io::Error::other("this is not a valid URL");
    let uri: Uri = url.parse().map_err(|_| invalid())?;
    let authority = uri.authority().ok_or_else(invalid)?;
    let is_https = uri.scheme_str() == Some("https");
    let host = authority.host().trim_matches(['[', ']']);
    let request = Request::get(uri.path()).header(header::HOST, authority.as_str());
    let request = request.body(Empty::new()).map_err(|_| invalid())?;
    let port = authority.port_u16().unwrap_or(if is_https { 443 } else { 80 });
    let stream = TcpStream::connect((host, port)).await?;
    if !is_https {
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

/// Trusts the system's root certificates, or those in `SSL_CERT_FILE` or `SSL_CERT_DIR` if set.
fn connector() -> io::Result<TlsConnector> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    if roots.is_empty() {
        return Err(io::Error::other(
            "no root certificates were found. Install the package ca-certificates, or set SSL_CERT_FILE to \
             a file that contains them",
        ));
    }
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let config = builder.map_err(io::Error::other)?.with_root_certificates(roots).with_no_client_auth();
    Ok(Arc::new(config).into())
}

fn explain_certificate_error(error: io::Error) -> io::Error {
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(rustls::Error::InvalidCertificate(reason)) => io::Error::other(format!(
            "its HTTPS certificate is not trusted ({reason}). If it comes from a private certificate \
             authority, set SSL_CERT_FILE to that authority's certificate"
        )),
        _ => error,
    }
}
