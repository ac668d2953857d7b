//! NAT traversal as a transport for an application's own replicas and clients.

use crate::common::failure::Failure;
use crate::overlay::{client_overlay, replica_overlay};
use outvote::replica::Settings;
use outvote::transport::Transport;
use outvote::{CommitteeFile, NodeDir, PublicKey};
use outvote_transport::Connector;
use outvote_transport::overlay::{Overlay, OverlayStream};
use std::net::SocketAddr;
use std::sync::Arc;
use std::{fmt, io};

/// The built-in [`Transport`] for machines without a public address. It connects them through their
/// home routers, or else through a relay. The command `start` gives its replica the same transport.
///
/// It carries the connections from and to members that have a
/// [key address](outvote::transport::key_address). Two members with host addresses use TCP, so a
/// replica with a host address opens its ports as usual.
///
/// This needs the Cargo feature `overlay`. Clones share one UDP socket, which closes when the last
/// clone, and the last handle or client of its replica, has been dropped. To restart a replica in
/// the same process, pass it a clone of the same value.
///
/// ```no_run
/// use outvote::{Application, Node, NodeDir};
/// use outvote_operator::NatTraversal;
///
/// # async fn run(application: impl Application) -> Result<(), Box<dyn std::error::Error>> {
/// let node = Node::open(NodeDir::new("ada"), application)?;
/// let transport = NatTraversal::for_replica(node.home(), node.config()).await?;
/// let replica = node.transport(transport).start().await?;
/// let client = replica.handle().client_builder().connect().await?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct NatTraversal {
    overlay: Arc<dyn Overlay>,
}

impl fmt::Debug for NatTraversal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NatTraversal").finish_non_exhaustive()
    }
}

impl NatTraversal {
    pub(crate) fn over(overlay: Arc<dyn Overlay>) -> Self {
        Self { overlay }
    }

    /// Creates the transport of the replica in `home`, which must have its committee file. It
    /// listens on the UDP port of `settings.network.listen`, and takes its relays and other options
    /// from `settings.overlay`.
    ///
    /// # Errors
    /// Fails if the directory or the settings are unusable, the port is in use, or the feature is
    /// missing.
    pub async fn for_replica(home: &NodeDir, settings: &Settings) -> io::Result<Self> {
        let transport = Self::over(replica_overlay(home, settings).map_err(invalid)?);
        transport.addresses().await?;
        Ok(transport)
    }

    /// Creates a transport for the clients of `committee`. Nothing is opened or contacted until a
    /// client dials a replica without a public address.
    ///
    /// `relays` are the values that the replicas got with `--relays`: URLs, or `"public"`. The
    /// relays of members that serve HTTPS are used as well. If there is no relay at all, the
    /// replicas are looked for on the local network with multicast DNS.
    ///
    /// # Errors
    /// Fails if a relay is neither a URL nor `"public"`, or if the feature is missing.
    pub fn for_client(committee: &CommitteeFile, relays: &[String]) -> io::Result<Self> {
        client_overlay(committee, relays).map(Self::over).map_err(invalid)
    }

    /// Returns this machine's UDP addresses, as far as they are known. Without a relay,
    /// send them to the other members for
    /// [`set_peer_address`](outvote::NodeHandle::set_peer_address).
    ///
    /// # Errors
    /// Fails if the socket cannot be opened.
    pub async fn addresses(&self) -> io::Result<Vec<SocketAddr>> {
        self.overlay.direct_addresses().await
    }
}

impl Transport for NatTraversal {
    type Stream = Box<dyn OverlayStream>;

    async fn open(&self, replica: PublicKey) -> io::Result<Self::Stream> {
        self.overlay.open(replica, &[]).await
    }

    async fn accept(&self) -> io::Result<(Self::Stream, Option<PublicKey>)> {
        Ok(self.overlay.accept().await.into_parts())
    }

    fn connector(self: Arc<Self>) -> Connector {
        Connector::with_overlay(Arc::clone(&self.overlay))
    }
}

fn invalid(failure: Failure) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, failure.to_string())
}
