//! Opens the HTTPS port and builds its TLS settings.

use crate::error::Error;
use crate::resolver::{ACME_PROTOCOL, Resolver};
use outvote_node::HttpsConfig;
use outvote_transport::limits::BACKLOG;
use rustls::ServerConfig;
use rustls::crypto::aws_lc_rs::default_provider;
use socket2::{Domain, Socket, Type};
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::sync::Arc;

/// Binds the configured address. The default is the host's port on all interfaces, with IPv6 if
/// the machine supports it.
pub(crate) fn bind(config: &HttpsConfig) -> Result<TcpListener, Error> {
    let port = config.host.port();
    if config.listen.is_none()
        && let Ok(listener) = listen((Ipv6Addr::UNSPECIFIED, port).into())
    {
        return Ok(listener);
    }
    let address = config.listen.unwrap_or((Ipv4Addr::UNSPECIFIED, port).into());
    listen(address).map_err(|source| match source.kind() {
        ErrorKind::PermissionDenied => Error::PortNotPermitted(address),
        _ => Error::Listen { address, source },
    })
}

fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    if address.is_ipv6() {
        socket.set_only_v6(false)?;
    }
    // On Windows, this option would let the listener share a port that is in use.
    socket.set_reuse_address(cfg!(unix))?;
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    socket.listen(BACKLOG)?;
    Ok(socket.into())
}

/// Builds the server's TLS settings. Every browser that can run the web app supports TLS 1.3.
pub(crate) fn tls_config(resolver: Arc<Resolver>) -> Result<Arc<ServerConfig>, Error> {
    let mut config = ServerConfig::builder_with_provider(default_provider().into())
        .with_protocol_versions(&[&rustls::version::TLS13])
        .map_err(|error| Error::Tls(error.to_string()))?
        .with_no_client_auth()
        .with_cert_resolver(resolver);
    config.alpn_protocols = vec![b"http/1.1".to_vec(), ACME_PROTOCOL.to_vec()];
    Ok(Arc::new(config))
}
