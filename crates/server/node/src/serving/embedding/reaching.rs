//! The calls through which an embedding program reaches the cluster, and says where peers are.

use super::NodeHandle;
use outvote_client::{Client, ClientBuilder};
use outvote_session::committee_file::{NOWHERE, is_plain_address};
use outvote_transport::Connector;
use outvote_transport::overlay::key_in_address;
use outvote_types::PublicKey;
use std::io::{self, ErrorKind};

impl NodeHandle {
    /// Returns a builder for a client of this replica's cluster. The client uses the replica's
    /// [transport](crate::Node::transport) and the addresses from
    /// [`set_peer_address`](Self::set_peer_address). With a transport, it reaches this replica in
    /// memory, so the transport never has to connect to itself.
    #[must_use]
    pub fn client_builder(&self) -> ClientBuilder {
        Client::builder(self.committee().clone()).connector(self.connector().clone())
    }

    /// Returns the way in which this replica reaches the others.
    #[doc(hidden)]
    #[must_use]
    pub fn connector(&self) -> &Connector {
        &self.state.connector
    }

    /// Tells this replica that the member with this link key is now at `address` (`host:port`).
    /// Call it when your own peer discovery finds a member. It needs no quorum and no connection,
    /// so the replicas find each other again even if all of them have moved.
    ///
    /// The address need not be trusted, because the member must still prove its key. It applies
    /// until you set another one, the member announces a new address, or this replica stops. A
    /// member makes its address permanent with [`announce_address`](Self::announce_address). With
    /// NAT traversal, the address is a UDP address that is tried besides the known ones.
    ///
    /// # Errors
    /// Fails if the address is malformed, if the key belongs to no member or proposed member, or if
    /// the replica uses your own transport, which finds its peers itself.
    pub fn set_peer_address(&self, link_key: PublicKey, address: &str) -> io::Result<()> {
        if self.connector().is_custom() {
            let reason =
                "this replica connects through your transport, so give the address to that transport";
            return Err(io::Error::new(ErrorKind::Unsupported, reason));
        }
        if !is_plain_address(address) || key_in_address(address).is_some() {
            let reason =
                format!("{address:?} is not a host's address; write it as host:port, such as 192.0.2.7:4100");
            return Err(io::Error::new(ErrorKind::InvalidInput, reason));
        }
        let known = self.state.changes.known();
        let Some(peer) = known.peers().into_values().find(|peer| peer.link_key == link_key) else {
            let reason = format!(
                "no member has the link key {}; pass the `link_key` of a member in `NodeHandle::committee`",
                link_key.to_hex()
            );
            return Err(io::Error::new(ErrorKind::NotFound, reason));
        };
        let listed = known.addresses.place(&peer.consensus_key).map_or(NOWHERE, |place| &place.address);
        self.connector().set_moved(link_key, listed.into(), address.into());
        Ok(())
    }
}
