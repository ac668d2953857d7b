//! The relay that a member with an HTTPS listener runs for its cluster. It forwards encrypted QUIC
//! packets between endpoints that cannot reach each other.

mod discovery;
pub(crate) mod frame;
mod slots;
mod socket;

use crate::error::with_causes;
use crate::relay_list::bearer_token;
use crate::shared::lock;
use aws_lc_rs::{constant_time, digest};
use axum::Router;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use hyper::upgrade::OnUpgrade;
use iroh_relay::KeyCache;
use iroh_relay::http::{CLIENT_AUTH_HEADER, ProtocolVersion, RELAY_PROBE_RELATIVE_PATH, RELAY_RELATIVE_PATH};
use iroh_relay::protos::handshake::{self, Mechanism};
use iroh_relay::server::client::Config;
use iroh_relay::server::clients::Clients;
use iroh_relay::server::streams::RelayedStream;
use iroh_relay::server::{Access, Metrics, OnDisconnectGuard};
use outvote_types::{Digest, PublicKey};
use slots::{Slot, Slots};
use socket::Socket;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Arc, Mutex};
use std::time::Duration;

pub use discovery::{AddressDiscovery, DISCOVERY_PORT};

/// The time from the HTTP request to the proof of the endpoint's key.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(5);
/// The packets that wait for an endpoint which reads slowly. Further ones are dropped.
const MEMBER_QUEUE_MAX: usize = 256;
const STRANGER_QUEUE_MAX: usize = 32;
const CACHED_KEYS_MAX: usize = 256;
/// The constant that a WebSocket server hashes with the client's key (RFC 6455).
const WEBSOCKET_GUID: &[u8] = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

/// The reason for refusing a non-member when all places for non-members are taken.
pub(crate) const FULL: &str = "this relay has too many connections";
const OTHER_SESSION: &str = "the login is not signed for this TLS session; if a proxy ends TLS in front of the \
     relay, its replica must be set up to run behind a proxy";

/// A relay for the endpoints of one cluster. It is cheap to clone.
#[derive(Clone, Debug)]
pub struct Relay {
    authorization: Arc<str>,
    clients: Clients,
    slots: Arc<Mutex<Slots>>,
    keys: KeyCache,
    metrics: Arc<Metrics>,
}

impl Relay {
    /// Creates a relay that admits endpoints which know this cluster ID.
    #[must_use]
    pub fn new(cluster: Digest) -> Self {
        Self {
            authorization: format!("Bearer {}", bearer_token(cluster)).into(),
            clients: Clients::default(),
            slots: Arc::default(),
            keys: KeyCache::new(CACHED_KEYS_MAX),
            metrics: Arc::default(),
        }
    }

    /// Sets the link keys of the current members, whose connections and bandwidth others cannot
    /// take.
    pub fn set_members(&self, members: &[PublicKey]) {
        lock(&self.slots).set_members(members);
    }

    /// Returns the keys of the endpoints that are logged in.
    #[must_use]
    pub fn users(&self) -> Vec<PublicKey> {
        lock(&self.slots).keys()
    }

    /// Returns the routes `/relay` and `/ping`. The server must support upgrades, on Tokio's
    /// `TcpStream` or on `tokio_rustls`'s server stream over it. It should give each request its
    /// client's address as `ConnectInfo<IpAddr>`.
    pub fn router(&self) -> Router {
        Router::new()
            .route(&format!("/{RELAY_RELATIVE_PATH}"), get(upgrade))
            .route(&format!("/{RELAY_PROBE_RELATIVE_PATH}"), get(async || StatusCode::OK))
            .with_state(self.clone())
    }

    /// Lets the endpoint prove its key, and then hands its connection to iroh's packet forwarding.
    async fn log_in(
        &self,
        upgrade: OnUpgrade,
        slot: Slot,
        version: ProtocolVersion,
        signature: Option<HeaderValue>,
    ) -> Result<(), String> {
        let mut socket = Socket::new(upgrade.await.map_err(|error| with_causes(&error))?, slot)?;
        #[expect(deprecated, reason = "its successor needs protocol 3, which `negotiate` does not select")]
        let proof =
            handshake::serverside(&mut socket, signature).await.map_err(|error| with_causes(&error))?;
        // A lying relay can pass this relay's challenge to an endpoint, and log in with the answer.
        // It cannot reuse a signature of the TLS session, but behind a proxy there is none.
        let is_member = if socket.is_tls() && proof.mechanism != Mechanism::SignedKeyMaterial {
            Err(OTHER_SESSION)
        } else {
            socket.slot().identify(PublicKey(*proof.client_key.as_bytes())).ok_or(FULL)
        };
        let access =
            is_member.map_or_else(|reason| Access::Deny { reason: Some(reason.into()) }, |_| Access::Allow);
        let id = proof.authorize_if(access, &mut socket).await.map_err(|error| with_causes(&error))?;
        let stream = RelayedStream::new(socket, self.keys.clone());
        let mut config = Config::new(OnDisconnectGuard::empty(id), stream, version);
        config.channel_capacity = if is_member == Ok(true) { MEMBER_QUEUE_MAX } else { STRANGER_QUEUE_MAX };
        self.clients.register(config, Arc::clone(&self.metrics));
        Ok(())
    }
}

async fn upgrade(State(relay): State<Relay>, mut request: Request) -> Response {
    let given = request.headers().get(header::AUTHORIZATION).map_or(&[][..], |value| value.as_bytes());
    if constant_time::verify_slices_are_equal(given, relay.authorization.as_bytes()).is_err() {
        return (StatusCode::UNAUTHORIZED, "this relay serves only its own cluster\n").into_response();
    }
    let Some((accept, version)) = negotiate(request.headers()) else {
        return (StatusCode::BAD_REQUEST, "expected a WebSocket with iroh's relay protocol\n")
            .into_response();
    };
    let from = request.extensions().get::<ConnectInfo<IpAddr>>();
    let slot = Slots::take(&relay.slots, from.map_or(Ipv4Addr::LOCALHOST.into(), |from| from.0));
    let signature = request.headers().get(CLIENT_AUTH_HEADER).cloned();
    let upgrade = hyper::upgrade::on(&mut request);
    tokio::spawn(async move {
        let login =
            tokio::time::timeout(LOGIN_TIMEOUT, relay.log_in(upgrade, slot, version, signature)).await;
        if let Err(error) = login.unwrap_or_else(|_| Err("it timed out".into())) {
            tracing::debug!(%error, "an endpoint did not log in at the relay");
        }
    });
    let headers = [
        (header::CONNECTION, "upgrade"),
        (header::UPGRADE, "websocket"),
        (header::SEC_WEBSOCKET_ACCEPT, &accept),
        (header::SEC_WEBSOCKET_PROTOCOL, version.to_str()),
    ];
    (StatusCode::SWITCHING_PROTOCOLS, headers).into_response()
}

/// Returns the value of `Sec-WebSocket-Accept`, and the newest protocol that both sides speak.
pub fn negotiate(headers: &HeaderMap) -> Option<(String, ProtocolVersion)> {
    let text = |name| headers.get(name)?.to_str().ok();
    if !text(header::UPGRADE)?.eq_ignore_ascii_case("websocket")
        || text(header::SEC_WEBSOCKET_VERSION)? != "13"
    {
        return None;
    }
    let offered = text(header::SEC_WEBSOCKET_PROTOCOL)?.split(',');
    let known = offered.filter_map(|name| ProtocolVersion::match_from_str(name.trim()));
    // From version 3, a login signs the URL that the endpoint dialled. This relay does not know all
    // the URLs that lead to it, so it could not check that signature.
    let version = known.filter(|version| *version <= ProtocolVersion::V2).max()?;
    let keyed = [text(header::SEC_WEBSOCKET_KEY)?.as_bytes(), WEBSOCKET_GUID].concat();
    let hash = digest::digest(&digest::SHA1_FOR_LEGACY_USE_ONLY, &keyed);
    Some((data_encoding::BASE64.encode(hash.as_ref()), version))
}
