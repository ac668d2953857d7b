//! The HTTP server's part of a replica's start. Only the feature `http` compiles it.

use super::Node;
use super::running::Shutdown;
use crate::http::{self, AppRoutes, HttpRuntime, PublicSite};
use crate::process::NodeError;
use crate::serving::NodeHandle;
use std::net::SocketAddr;
use tokio::net::TcpListener;

/// Creates the application's HTTP routes from a handle to the node.
type MakeRoutes = Box<dyn FnOnce(&NodeHandle) -> AppRoutes + Send>;

/// What a replica serves over HTTP, and where.
#[derive(Default)]
pub(super) struct Web {
    routes: Option<MakeRoutes>,
    site: Option<PublicSite>,
    listener: Option<(HttpRuntime, TcpListener)>,
}

impl Web {
    /// Uses the given listener, or else binds `address`. Returns the server's address.
    pub(super) async fn listen(
        &mut self,
        given: Option<TcpListener>,
        address: SocketAddr,
    ) -> Result<Option<SocketAddr>, NodeError> {
        let listener = match given {
            Some(listener) => listener,
            None => http::bind(address).await?,
        };
        let address = listener.local_addr().ok();
        let runtime = HttpRuntime::new()?;
        let listener = runtime.adopt(listener)?;
        self.listener = Some((runtime, listener));
        Ok(address)
    }

    /// Builds the routes, and serves them if there is a listener.
    pub(super) fn serve(self, handle: &NodeHandle, hosts: &[String], shutdown: &Shutdown) {
        let routes = self.routes.map(|make| make(handle)).unwrap_or_default();
        let router = http::router(handle, routes, hosts, http::ANSWER_TIMEOUT);
        if let Some((runtime, socket)) = self.listener {
            shutdown.add_http(runtime, http::serve_all(socket, router, self.site));
        }
    }

    /// Normalises the setting `network.http_hosts`.
    pub(super) fn hosts(settings: &[String]) -> Vec<String> {
        settings.iter().filter_map(|host| http::host_in_setting(host)).collect()
    }
}

impl Node {
    /// Adds the application's own routes to the HTTP server. This needs the feature `http`.
    #[must_use]
    pub fn routes(mut self, make: impl FnOnce(&NodeHandle) -> AppRoutes + Send + 'static) -> Self {
        self.web.routes = Some(Box::new(make));
        self
    }

    /// Also serves the HTTP routes under a public HTTPS address. `outvote_https` calls this.
    #[doc(hidden)]
    #[must_use]
    pub fn public_site(mut self, site: PublicSite) -> Self {
        let hosts = &mut self.settings.network.http_hosts;
        if !Web::hosts(hosts).contains(&site.host) {
            hosts.push(site.host.clone());
        }
        self.web.site = Some(site);
        self.open_ports()
    }
}
