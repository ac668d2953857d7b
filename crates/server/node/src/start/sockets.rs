//! Opens a replica's two TCP ports, unless its transport replaces them.

use super::web::Web;
use crate::config::Settings;
use crate::process::{Identity, NodeError};
use crate::replica_dir::NodeDir;
use outvote_transport::bind;
use std::net::SocketAddr;
use tokio::net::TcpListener;

/// Sockets that are already listening. Use these if your program, such as a test harness, must know
/// the ports before it creates the committee.
#[derive(Debug)]
pub struct Listeners {
    /// The socket for connections from replicas and clients.
    pub links: std::net::TcpListener,
    /// The socket for the web app, the HTTP API and the metrics. Without the feature `http`, it is
    /// closed.
    pub http: TcpListener,
}

/// The sockets of a starting replica.
#[derive(Default)]
pub(super) struct Sockets {
    pub(super) links: Option<std::net::TcpListener>,
    /// The HTTP server's address.
    pub(super) page: Option<SocketAddr>,
}

impl Sockets {
    /// Uses the given listeners. Without them, binds the configured addresses if they are needed.
    pub(super) async fn open(
        given: Option<Listeners>,
        are_needed: bool,
        config: &Settings,
        web: &mut Web,
    ) -> Result<Self, NodeError> {
        let (links, http) = match given {
            Some(Listeners { links, http }) => (links, Some(http)),
            None if are_needed => (bind(config.network.listen)?, None),
            None => return Ok(Self::default()),
        };
        Ok(Self { links: Some(links), page: web.listen(http, config.network.http).await? })
    }
}

/// Returns the address at which the others look for this node. It is empty if it is unknown.
pub(super) fn own_address(home: &NodeDir, identity: &Identity) -> String {
    let listed = identity.committee.address(identity.me).map(String::from);
    listed.or_else(|| Some(home.own_place()?.place.address)).unwrap_or_default()
}
