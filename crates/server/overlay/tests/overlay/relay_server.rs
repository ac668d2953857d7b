//! A member's relay on loopback, and ways to log in at it.

use crate::common::CLUSTER;
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use iroh::dns::DnsResolver;
use iroh::{RelayUrl, SecretKey};
use iroh_relay::client::{Client, ClientBuilder, ConnectError};
use iroh_relay::tls::CaTlsConfig;
use outvote_overlay::Relay;
use outvote_types::Digest;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::PrivateKeyDer;
use std::net::SocketAddr;
use std::sync::Arc;
use tempfile::NamedTempFile;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

pub(crate) struct Server {
    pub(crate) relay: Relay,
    pub(crate) address: SocketAddr,
    pub(crate) url: String,
    pub(crate) root: NamedTempFile,
    pub(crate) tls: Arc<rustls::ServerConfig>,
    pub(crate) client_tls: rustls::ClientConfig,
}

impl Server {
    /// Serves HTTPS with a private certificate.
    pub(crate) async fn start() -> Self {
        Self::listen("https").await
    }

    /// Serves plain HTTP, as a member behind a proxy does.
    pub(crate) async fn start_plain() -> Self {
        Self::listen("http").await
    }

    async fn listen(scheme: &'static str) -> Self {
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let root = NamedTempFile::new().unwrap();
        std::fs::write(&root, made.cert.pem()).unwrap();
        let key = PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
        let builder = rustls::ServerConfig::builder_with_provider(default_provider().into());
        let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        let tls = Arc::new(builder.with_single_cert(vec![made.cert.der().clone()], key).unwrap());
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let relay = Relay::new(CLUSTER);
        let address = listener.local_addr().unwrap();
        let acceptor = TlsAcceptor::from(tls.clone());
        let service = TowerToHyperService::new(relay.router());
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                socket.set_nodelay(true).unwrap();
                let acceptor = acceptor.clone();
                let service = service.clone();
                tokio::spawn(async move {
                    let http = hyper::server::conn::http1::Builder::new();
                    if scheme == "http" {
                        return http
                            .serve_connection(TokioIo::new(socket), service)
                            .with_upgrades()
                            .await
                            .ok();
                    }
                    let io = TokioIo::new(acceptor.accept(socket).await.ok()?);
                    http.serve_connection(io, service).with_upgrades().await.ok()
                });
            }
        });
        let roots = CaTlsConfig::custom_roots([made.cert.der().clone()]);
        let client_tls = roots.client_config(default_provider().into()).unwrap();
        Self { relay, address, url: format!("{scheme}://{address}"), root, tls, client_tls }
    }

    pub(crate) async fn log_in(&self, key: SecretKey) -> Result<Client, ConnectError> {
        self.log_in_at(&self.url, key).await
    }

    /// Logs in at another address, which passes all bytes on to `connection`.
    pub(crate) async fn log_in_through(
        &self,
        connection: &mut (impl AsyncRead + AsyncWrite + Unpin),
        key: SecretKey,
    ) -> Result<Client, ConnectError> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let forward = async {
            let _ = tokio::io::copy_bidirectional(&mut listener.accept().await.unwrap().0, connection).await;
            std::future::pending().await
        };
        tokio::select! {
            outcome = self.log_in_at(&url, key) => outcome,
            never = forward => never,
        }
    }

    async fn log_in_at(&self, url: &str, key: SecretKey) -> Result<Client, ConnectError> {
        let client = ClientBuilder::new(url.parse::<RelayUrl>().unwrap(), key, no_dns());
        client.tls_client_config(self.client_tls.clone()).auth_token(token()).connect().await
    }
}

pub(crate) fn token() -> String {
    Digest::of(&[b"outvote relay token v1".as_slice(), &CLUSTER.0].concat()).to_hex()
}

pub(crate) fn no_dns() -> DnsResolver {
    DnsResolver::builder().disable_fallback().build()
}
