//! Entry points for fuzzing both sides of the TLS handshake without sockets.

use crate::key::LinkKey;
use crate::tls::{ClientSide, REPLICA_ALPN, ServerSide};
use outvote_types::PublicKey;
use rustls::pki_types::ServerName;
use rustls::server::Acceptor;
use rustls::{ClientConnection, ServerConnection};
use std::io::Read as _;
use std::net::{IpAddr, Ipv4Addr};

/// The TLS configurations of both sides.
#[derive(Debug)]
pub struct Handshakes {
    listens: ServerSide,
    dials: ClientSide,
}

impl Handshakes {
    /// Creates the configurations of a replica with `key` in a committee of `members`.
    ///
    /// # Errors
    /// Fails if the key cannot be used for TLS.
    pub fn new(key: &LinkKey, members: &[PublicKey]) -> Result<Self, rustls::Error> {
        let expected = members.first().copied().unwrap_or_default();
        Ok(Self {
            listens: ServerSide::new(key, members, crate::WIRE_VERSION)?,
            dials: ClientSide::new(expected, Some(key))?,
        })
    }

    /// Returns the dialling side's ClientHello.
    #[must_use]
    pub fn hello(&self) -> Vec<u8> {
        let mut hello = Vec::new();
        if let Some(mut connection) = self.dialled() {
            // Writing to a vector cannot fail.
            let _ = connection.write_tls(&mut hello);
        }
        hello
    }

    /// Feeds untrusted bytes to the listening side. Returns true if they complete a handshake.
    #[must_use]
    pub fn listen(&self, bytes: &[u8]) -> bool {
        let mut acceptor = Acceptor::default();
        let mut rest = bytes;
        while !rest.is_empty() {
            if acceptor.read_tls(&mut rest).is_err() {
                return false;
            }
            let Ok(accepted) = acceptor.accept() else { return false };
            let Some(accepted) = accepted else { continue };
            let is_member =
                accepted.client_hello().alpn().is_some_and(|mut all| all.any(|item| item == REPLICA_ALPN));
            let config = if is_member { &self.listens.replicas } else { &self.listens.clients };
            let Ok(connection) = accepted.into_connection(config.clone()) else { return false };
            return listened(connection, rest);
        }
        false
    }

    /// Feeds untrusted bytes to the dialling side. Returns true if it accepts them as the expected
    /// replica.
    #[must_use]
    pub fn dial(&self, bytes: &[u8]) -> bool {
        let Some(mut connection) = self.dialled() else { return false };
        let mut rest = bytes;
        while !rest.is_empty() {
            if connection.read_tls(&mut rest).is_err() || connection.process_new_packets().is_err() {
                return false;
            }
        }
        !connection.is_handshaking()
    }

    fn dialled(&self) -> Option<ClientConnection> {
        let name = ServerName::from(IpAddr::V4(Ipv4Addr::LOCALHOST));
        ClientConnection::new(self.dials.config.clone(), name).ok()
    }
}

fn listened(mut connection: ServerConnection, mut rest: &[u8]) -> bool {
    while !rest.is_empty() {
        if connection.read_tls(&mut rest).is_err() || connection.process_new_packets().is_err() {
            return false;
        }
        // Drain the plaintext, as a real reader would.
        let _ = connection.reader().read(&mut [0; 4096]);
    }
    !connection.is_handshaking()
}
