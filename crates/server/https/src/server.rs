//! Connects the HTTPS settings of a replica directory to its node.

use crate::acme::{self, Authority, Renewer};
use crate::clock;
use crate::error::Error;
use crate::files::{CertificateFiles, FileWatcher};
use crate::listener;
use crate::resolver::Resolver;
use axum::Router;
use outvote_node::{HttpsConfig, HttpsHost, Node, NodeDir, PublicSite, TlsListener};
use rustls::server::ResolvesServerCert;
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;

/// Makes a replica serve HTTPS as the `[https]` section of its `config/config.toml` describes, and
/// announce that address to the other members. Without the section, the node is returned unchanged.
///
/// A missing or expired certificate does not stop the replica. It reports the problem through
/// `tracing`, and serves HTTPS as soon as it has a certificate.
///
/// # Errors
/// Fails if the settings are invalid, or if the port cannot be opened.
pub fn enable(node: Node) -> Result<Node, Error> {
    Ok(match Server::open(node.home(), node.config().https.clone())? {
        Some(server) => server.attach(node),
        None => node,
    })
}

/// Checks new settings without using the network. Relative paths start at `home`.
///
/// # Errors
/// Fails if the certificate files are unusable, or if no certificate could be issued for the host.
pub fn check(home: &Path, config: &HttpsConfig) -> Result<(), Error> {
    if let Some(files) = CertificateFiles::of(home, config) {
        files.load()?.check_time(clock::now())?;
    } else if config.uses_acme() {
        Authority::of(home, config)?.check_root()?;
    }
    Ok(())
}

/// A replica's HTTPS server, whose port is open but not served yet.
pub struct Server {
    host: HttpsHost,
    tls: Option<(TlsListener, Arc<Resolver>)>,
    routes: Router,
}

impl Server {
    /// Opens the port. Returns `None` if there are no HTTPS settings.
    ///
    /// # Errors
    /// See [`enable`].
    pub fn open(home: &NodeDir, config: Option<HttpsConfig>) -> Result<Option<Self>, Error> {
        let Some(config) = config else { return Ok(None) };
        let tls = (!config.behind_proxy).then(|| listen(home.root(), &config)).transpose()?;
        Ok(Some(Self { host: config.host, tls, routes: Router::new() }))
    }

    /// Returns the host that users open.
    #[must_use]
    pub const fn host(&self) -> &HttpsHost {
        &self.host
    }

    /// Returns the source of the current certificate, or `None` behind a reverse proxy.
    #[must_use]
    pub fn resolver(&self) -> Option<Arc<dyn ResolvesServerCert>> {
        self.tls.as_ref().map(|(_, resolver)| Arc::clone(resolver) as _)
    }

    /// Returns the address of the HTTPS listener, or `None` behind a reverse proxy.
    #[must_use]
    pub fn local_address(&self) -> Option<std::net::SocketAddr> {
        self.tls.as_ref()?.0.socket.local_addr().ok()
    }

    /// Adds routes under the public address. They bypass the cross-site guard, the body limits and
    /// the timeout, and an upgraded connection no longer counts towards the connection limits. The
    /// routes must therefore enforce their own limits.
    pub fn mount(&mut self, routes: Router) {
        self.routes = std::mem::take(&mut self.routes).merge(routes);
    }

    /// Makes the node serve and announce this server's address once it starts.
    #[must_use]
    pub fn attach(self, node: Node) -> Node {
        let address = self.host.address();
        node.public_site(self.into_site()).web_address(address)
    }

    /// Returns the listener and the routes, for serving them without a node.
    #[doc(hidden)]
    #[must_use]
    pub fn into_site(self) -> PublicSite {
        let Self { host, tls, routes } = self;
        PublicSite { host: host.name().into(), tls: tls.map(|(tls, _)| tls), routes }
    }
}

fn listen(home: &Path, config: &HttpsConfig) -> Result<(TlsListener, Arc<Resolver>), Error> {
    let resolver = Arc::new(Resolver::default());
    let renewal: Pin<Box<dyn Future<Output = ()> + Send>> = match CertificateFiles::of(home, config) {
        Some(files) => Box::pin(FileWatcher::new(files, Arc::clone(&resolver)).run()),
        None if config.accept_acme_terms => {
            Box::pin(Renewer::new(home, config, Arc::clone(&resolver))?.run())
        }
        None => return Err(Error::TermsNotAccepted(acme::terms_of_service(config))),
    };
    let socket = listener::bind(config)?;
    let config = listener::tls_config(Arc::clone(&resolver))?;
    Ok((TlsListener { socket, config, renewal }, resolver))
}
