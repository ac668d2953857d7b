//! The HTTPS client for `instant-acme`. An order takes about ten requests, so each one simply opens
//! its own connection. The library's default client would add HTTP/2 and a pool to every build.

use crate::http_exchange::{AnyError, exchange};
use crate::tls_client;
use bytes::Bytes;
use http_body_util::Full;
use hyper::header::RETRY_AFTER;
use hyper::{Request, Response, StatusCode};
use instant_acme::{BodyWrapper, BytesResponse};
use rustls::ClientConfig;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::net::TcpStream;
use url::{Host, Url};

/// The time limit for one request, from the DNS lookup to the end of the response.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Clone)]
pub(super) struct HttpClient {
    tls: Arc<ClientConfig>,
    /// The seconds for which an overloaded or rate-limiting authority last asked us to wait.
    /// `instant-acme` does not pass that header on with its error.
    retry_after: Arc<AtomicU64>,
}

impl HttpClient {
    pub(super) const fn new(tls: Arc<ClientConfig>, retry_after: Arc<AtomicU64>) -> Self {
        Self { tls, retry_after }
    }

    async fn send(self, request: Request<BodyWrapper<Bytes>>) -> Result<Response<Full<Bytes>>, AnyError> {
        let url = Url::parse(&request.uri().to_string())?;
        let host = match url.host().filter(|_| url.scheme() == "https") {
            // Neither the resolver nor TLS accepts brackets.
            Some(Host::Ipv6(ip)) => ip.to_string(),
            Some(host) => host.to_string(),
            None => return Err(format!("{url} is not an https:// URL").into()),
        };
        let stream = TcpStream::connect((host.as_str(), url.port().unwrap_or(443))).await?;
        let stream = tls_client::handshake(self.tls, &host, stream).await?;
        let response = exchange(stream, request).await?.map(Full::new);
        if matches!(response.status(), StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE) {
            let header = response.headers().get(RETRY_AFTER);
            let seconds = header.and_then(|value| value.to_str().ok()?.trim().parse().ok());
            self.retry_after.store(seconds.unwrap_or(0), Ordering::Relaxed);
        }
        Ok(response)
    }
}

impl instant_acme::HttpClient for HttpClient {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> Pin<Box<dyn Future<Output = Result<BytesResponse, instant_acme::Error>> + Send>> {
        let response = self.clone().send(request);
        Box::pin(async move {
            let response = tokio::time::timeout(REQUEST_TIMEOUT, response).await;
            let response = response.unwrap_or_else(|_| Err("the request timed out".into()));
            response.map(BytesResponse::from).map_err(instant_acme::Error::Other)
        })
    }
}
