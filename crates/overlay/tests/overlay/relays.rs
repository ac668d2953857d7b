//! A member's relay, served over HTTPS with a private certificate.

use crate::common::*;
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use iroh::SecretKey;
use iroh::dns::DnsResolver;
use iroh_relay::client::{Client, ClientBuilder, ConnectError};
use iroh_relay::quic::QuicClient;
use iroh_relay::tls::CaTlsConfig;
use outvote_overlay::{AddressDiscovery, Endpoint, Relay, Settings};
use outvote_transport::overlay::Overlay as _;
use outvote_types::{Digest, ReplicaId};
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::PrivateKeyDer;
use std::net::SocketAddr;
use std::sync::Arc;
use tempfile::NamedTempFile;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

struct Server {
    relay: Relay,
    url: String,
    root: NamedTempFile,
    tls: Arc<rustls::ServerConfig>,
    client_tls: rustls::ClientConfig,
}

impl Server {
    async fn start() -> Self {
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let root = NamedTempFile::new().unwrap();
        std::fs::write(&root, made.cert.pem()).unwrap();
        let key = PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
        let builder = rustls::ServerConfig::builder_with_provider(default_provider().into());
        let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        let tls = Arc::new(builder.with_single_cert(vec![made.cert.der().clone()], key).unwrap());
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (relay, url) = (Relay::new(CLUSTER), format!("https://{}", listener.local_addr().unwrap()));
        let (acceptor, service) = (TlsAcceptor::from(tls.clone()), TowerToHyperService::new(relay.router()));
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                socket.set_nodelay(true).unwrap();
                let (accepting, service) = (acceptor.accept(socket), service.clone());
                tokio::spawn(async move {
                    let io = TokioIo::new(accepting.await.ok()?);
                    let http = hyper::server::conn::http1::Builder::new();
                    http.serve_connection(io, service).with_upgrades().await.ok()
                });
            }
        });
        let roots = CaTlsConfig::custom_roots([made.cert.der().clone()]);
        Self { relay, url, root, tls, client_tls: roots.client_config(default_provider().into()).unwrap() }
    }

    async fn log_in(&self, key: SecretKey) -> Result<Client, ConnectError> {
        let token = Digest::of(&[b"outvote relay token v1".as_slice(), &CLUSTER.0].concat()).to_hex();
        let no_dns = DnsResolver::builder().disable_fallback().build();
        let client = ClientBuilder::new(self.url.parse::<iroh::RelayUrl>().unwrap(), key, no_dns);
        client.tls_client_config(self.client_tls.clone()).auth_token(token).connect().await
    }
}

#[tokio::test]
async fn members_and_a_client_that_know_only_a_relay_connect() {
    let (server, members) = (Server::start().await, two_members());
    let trusting = || settings().trust(server.root.path()).unwrap();
    let urls = [server.url.clone()];
    let one = Arc::new(Endpoint::for_replica(&key_pair(1), trusting().relays(&urls).unwrap()));
    // The second member learns of the relay while it runs.
    let two = Arc::new(Endpoint::for_replica(&key_pair(2), trusting()));
    two.bind().await.unwrap();
    two.set_member_relays(&["junk".into(), server.url.clone()]);
    let (mut a, mut b) = (start_on(one, 0, &members, limits()), start_on(two.clone(), 1, &members, limits()));
    a.until_up(1).await;
    a.sender.send(ReplicaId(1), true, Arc::from(*b"vote"));
    assert_eq!(b.frames().await.2, [b"vote"]);
    let state = until(|| b.sender.relays().pop().filter(|state| state.is_checked && state.is_home)).await;
    assert_eq!((state.url, state.error, state.is_public), (server.url.clone(), None, false));

    let client = Endpoint::for_client(trusting().relays(&urls).unwrap());
    client.open(public(2), &[]).await.unwrap();
    two.set_member_relays(&[]);
    assert_eq!(two.relays(), []);
}

#[tokio::test]
async fn another_cluster_and_an_unknown_certificate_are_reported() {
    let server = Server::start().await;
    let other_cluster = Settings::new(([127, 0, 0, 1], 0).into(), Digest::ZERO).trust(server.root.path());
    for (settings, expected) in [(other_cluster.unwrap(), "401"), (settings(), "certificate")] {
        let endpoint = Endpoint::for_replica(&key_pair(1), settings.relays(&[server.url.clone()]).unwrap());
        endpoint.bind().await.unwrap();
        let error = until(|| endpoint.relays().pop()?.error).await;
        assert!(error.contains(expected), "{error}");
    }
}

#[tokio::test]
async fn strangers_that_fill_a_relay_keep_no_member_out() {
    let server = Server::start().await;
    server.relay.set_members(&[public(1)]);
    let mut strangers = Vec::new();
    for _ in 0..128 {
        strangers.push(server.log_in(SecretKey::generate()).await.unwrap());
    }
    let error = server.log_in(SecretKey::generate()).await.unwrap_err();
    assert!(format!("{error:#}").contains("too many connections"), "{error:#}");
    server.log_in(SecretKey::from_bytes(&key_pair(1).seed())).await.unwrap();
}

#[tokio::test]
async fn address_discovery_tells_an_endpoint_its_address() {
    let server = Server::start().await;
    let listen = SocketAddr::from(([127, 0, 0, 1], 0));
    let discovery = AddressDiscovery::start(listen, server.tls.cert_resolver.clone()).unwrap();
    let own = noq::Endpoint::client(listen).unwrap();
    let client = QuicClient::new(own.clone(), server.client_tls.clone());
    let connection = client.create_conn(discovery.address(), "127.0.0.1").await.unwrap();
    let observed = futures_util::StreamExt::next(&mut connection.observed_external_addr()).await;
    assert_eq!(observed, own.local_addr().ok());
}
