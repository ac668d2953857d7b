//! Makes one request to a push service (RFC 8030), and interprets the response.
//!
//! An endpoint is user input. The sender resolves its name once, discards every address that is not
//! globally routable, and connects to a remaining address. It follows no redirects and uses no
//! proxy.
//!
//! A push replaces a waiting one with the same topic. The topic is a hash of the endpoint and of a
//! secret that the replica draws when it starts, so a liar cannot replace another replica's push.

use super::endpoint::{Endpoint, is_global};
use super::failures::Failure;
use super::network::{Network, Stream};
use super::vapid::Tokens;
use super::{PushConfig, locked};
use axum::body::Body;
use axum::http::{HeaderMap, Request, StatusCode, header};
use data_encoding::BASE64URL_NOPAD;
use outvote_chat_core::PushSubscription;
use outvote_operator::unstable::web::outgoing;
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Digest, KeyPair};
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, Weak};
use std::time::{Duration, UNIX_EPOCH};
use tokio::sync::Semaphore;
use tokio::time::timeout;

/// The time limit for a request, from the name's resolution to the end of the response.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// The time limit for connecting to an address that is not the host's last one.
const ADDRESS_TIMEOUT: Duration = Duration::from_secs(3);
/// B1: the number of concurrent requests to one host.
const REQUESTS_PER_HOST_MAX: usize = 16;
/// B1: the number of pushes that are running or waiting for one host.
const QUEUE_PER_HOST_MAX: usize = 512;
/// B1: the number of hosts with running requests. A wildcard allows any number of hosts.
const HOSTS_MAX: usize = 64;

/// Sends pushes. Each host has its own queue, so a host that hangs delays no other.
pub struct Sender<N> {
    config: PushConfig,
    network: N,
    request_timeout: Duration,
    tokens: Mutex<Tokens>,
    /// The random secret from which topics are derived. Without one, pushes have no topic.
    topic_secret: Option<[u8; 32]>,
    /// Each host's request slots. Every queued push holds one reference.
    queues: Mutex<BTreeMap<String, Weak<Semaphore>>>,
}

impl<N: Network> Sender<N> {
    /// Creates a sender that contacts only the push services that `config` allows.
    pub fn new(config: PushConfig, network: N) -> Self {
        Self {
            config,
            network,
            request_timeout: REQUEST_TIMEOUT,
            tokens: Mutex::default(),
            topic_secret: KeyPair::generate().ok().map(|key| *key.seed()),
            queues: Mutex::default(),
        }
    }

    /// Replaces the time limit of ten seconds for a request.
    #[must_use]
    pub fn with_timeout(self, request_timeout: Duration) -> Self {
        Self { request_timeout, ..self }
    }

    /// Returns the host of a subscription, or an empty string if its endpoint is not allowed.
    pub(super) fn allowed_host(&self, subscription: &PushSubscription) -> String {
        Endpoint::check(&subscription.endpoint, &self.config)
            .map(|endpoint| endpoint.host)
            .unwrap_or_default()
    }

    /// Sends the subscription's payload once.
    ///
    /// # Errors
    /// Fails unless the push service accepts the push.
    pub async fn send(&self, now: WallTime, subscription: &PushSubscription) -> Result<(), Failure> {
        let endpoint =
            Endpoint::check(&subscription.endpoint, &self.config).ok_or(Failure::EndpointNotAllowed)?;
        let request = self.request(now, &endpoint, subscription)?;
        let queue =
            self.join_queue(&endpoint.host).ok_or_else(|| Failure::unavailable("its queue is full"))?;
        let _slot = queue.acquire().await.map_err(Failure::unavailable)?;
        let exchange = async {
            let stream = self.connect(&endpoint).await?;
            outgoing::exchange(stream, request).await.map_err(Failure::unavailable)
        };
        let response = timeout(self.request_timeout, exchange).await;
        let response = response.map_err(|_| Failure::unavailable("the request timed out"))??;
        interpret(now, response.status(), response.headers())
    }

    fn request(
        &self,
        now: WallTime,
        endpoint: &Endpoint,
        subscription: &PushSubscription,
    ) -> Result<Request<Body>, Failure> {
        let token =
            locked(&self.tokens).authorization(now, subscription, &endpoint.origin, &self.config.contact);
        let mut request = Request::post(endpoint.url.clone())
            .header(header::AUTHORIZATION, token.ok_or(Failure::BadKey)?)
            .header("ttl", "604800")
            .header("urgency", "high")
            .header(header::CONTENT_LENGTH, subscription.payload.len());
        // The push service replaces a waiting push that has the same topic, so other replicas must
        // not be able to guess it. RFC 8030 allows 32 characters, and Apple decodes them as base64.
        if let Some(secret) = &self.topic_secret {
            let digest = Digest::of_parts(&[b"outvote push topic", secret, subscription.endpoint.as_bytes()]);
            request = request.header("topic", BASE64URL_NOPAD.encode(&digest.0[..24]));
        }
        if !subscription.payload.is_empty() {
            request = request
                .header(header::CONTENT_ENCODING, "aes128gcm")
                .header(header::CONTENT_TYPE, "application/octet-stream");
        }
        request.body(Body::from(subscription.payload.clone())).map_err(|_| Failure::EndpointNotAllowed)
    }

    /// Returns the host's request slots, or `None` if there is no room in its queue.
    fn join_queue(&self, host: &str) -> Option<Arc<Semaphore>> {
        let mut queues = locked(&self.queues);
        if let Some(queue) = queues.get(host).and_then(Weak::upgrade) {
            return (Arc::strong_count(&queue) <= QUEUE_PER_HOST_MAX).then_some(queue);
        }
        queues.retain(|_, queue| queue.strong_count() > 0);
        (queues.len() < HOSTS_MAX).then(|| {
            let queue = Arc::new(Semaphore::new(REQUESTS_PER_HOST_MAX));
            queues.insert(host.into(), Arc::downgrade(&queue));
            queue
        })
    }

    /// Resolves the name once and connects to a checked address, so that a second DNS response
    /// cannot redirect the request.
    async fn connect(&self, endpoint: &Endpoint) -> Result<Box<dyn Stream>, Failure> {
        let addresses = match endpoint.test_address {
            Some(address) => vec![address],
            None => candidates(self.network.resolve(&endpoint.host).await.map_err(Failure::unavailable)?),
        };
        let (last, others) = addresses.split_last().ok_or(Failure::AddressNotAllowed)?;
        let tls_name = endpoint.uses_tls.then_some(endpoint.host.as_str());
        for address in others {
            if let Ok(Ok(stream)) = timeout(ADDRESS_TIMEOUT, self.network.connect(*address, tls_name)).await {
                return Ok(stream);
            }
        }
        self.network.connect(*last, tls_name).await.map_err(Failure::unavailable)
    }
}

/// Returns the first public address, and as a fallback the next one, preferably of the other IP
/// version. A host often has a broken route for one version.
fn candidates(mut addresses: Vec<IpAddr>) -> Vec<SocketAddr> {
    addresses.retain(|address| is_global(*address));
    if let Some((first, others)) = addresses.split_first_mut() {
        others.sort_by_key(|address| address.is_ipv4() == first.is_ipv4());
    }
    addresses.into_iter().take(2).map(|address| SocketAddr::new(address, 443)).collect()
}

fn interpret(now: WallTime, status: StatusCode, headers: &HeaderMap) -> Result<(), Failure> {
    match status.as_u16() {
        200..300 => Ok(()),
        404 | 410 => Err(Failure::Gone),
        413 => Err(Failure::TooLarge),
        // Microsoft's push service throttles with 406.
        status @ (406 | 429 | 500..600) => Err(Failure::Unavailable {
            reason: format!("HTTP status {status}"),
            retry_after: retry_after(now, headers).unwrap_or_default(),
        }),
        status => Err(Failure::Rejected(status)),
    }
}

/// Parses `Retry-After`, which is a number of seconds or a date.
fn retry_after(now: WallTime, headers: &HeaderMap) -> Option<Duration> {
    let value = headers.get(header::RETRY_AFTER)?.to_str().ok()?.trim();
    value.parse().ok().map(Duration::from_secs).or_else(|| {
        let date = httpdate::parse_http_date(value).ok()?.duration_since(UNIX_EPOCH).ok()?;
        date.checked_sub(Duration::from_micros(now.0))
    })
}
