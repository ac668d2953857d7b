//! An independent iroh relay with a self-signed certificate, for tests of NAT traversal.
//!
//! `relay NAME CERTIFICATE_FILE` listens on the usual ports of every interface, and then writes the
//! certificate that clients must trust. It accepts every client, so run it only in a test network.
//!
//! With `--lie FILE`, it tampers with the percentage of packets that this file contains, and prints
//! a line for the first lie of each kind. The file may be created or changed at any time.

mod liar;

use iroh_relay::defaults::DEFAULT_RELAY_QUIC_PORT;
use iroh_relay::server::{CertConfig, QuicConfig, RelayConfig, Server, ServerConfig, TlsConfig};
use rustls::pki_types::PrivatePkcs8KeyDer;
use std::error::Error;
use std::net::Ipv6Addr;
use std::sync::Arc;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (name, certificate_file, percentage_file) = match arguments.as_slice() {
        [name, certificate] => (name, certificate, None),
        [name, certificate, flag, file] if flag == "--lie" => (name, certificate, Some(file)),
        _ => return Err("usage: relay NAME CERTIFICATE_FILE [--lie FILE]".into()),
    };
    let identity = rcgen::generate_simple_self_signed([name.clone()])?;
    let key = PrivatePkcs8KeyDer::from(identity.signing_key.serialize_der());
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let server_config = rustls::ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![identity.cert.der().clone()], key.into())?;

    let everywhere = Ipv6Addr::UNSPECIFIED;
    let mut relay = RelayConfig::new((everywhere, 80));
    let mut quic = QuicConfig::new((everywhere, DEFAULT_RELAY_QUIC_PORT));
    if let Some(file) = percentage_file {
        quic.server_config = Some(server_config.clone());
        let listener = tokio::net::TcpListener::bind((everywhere, 443)).await?;
        let honest = (Ipv6Addr::LOCALHOST, 80).into();
        tokio::spawn(liar::serve(listener, Arc::new(server_config).into(), honest, file.into()));
    } else {
        relay.tls = Some(TlsConfig::new((everywhere, 443), CertConfig::Manual { server_config }));
    }
    let mut config = ServerConfig::default();
    config.relay = Some(relay);
    config.quic = Some(quic);
    let _server = Server::spawn(config).await?;
    std::fs::write(certificate_file, identity.cert.pem())?;
    std::future::pending().await
}
