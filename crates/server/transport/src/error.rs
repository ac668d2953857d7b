//! Transport errors, with messages that tell the operator how to fix the problem.

use crate::key_address::shown;
use crate::wire_version::VersionMismatch;
use outvote_types::{PublicKey, ReplicaId};
use std::io;
use std::net::SocketAddr;

/// A failure of a connection or of the listener.
#[derive(Debug, thiserror::Error)]
pub enum TransportError {
    /// Another process is already listening on the address.
    #[error(
        "{address} is in use by another process: stop that process (this replica may already be \
         running), or change `listen` under [network] in config/config.toml"
    )]
    PortInUse {
        /// The listen address.
        address: SocketAddr,
    },
    /// The operating system refused to listen on the address.
    #[error(
        "cannot listen on {address}: {source}; set `listen` under [network] in config/config.toml to an \
         address of this machine (0.0.0.0 for all of them) and a port of 1024 or higher"
    )]
    Bind {
        /// The listen address.
        address: SocketAddr,
        /// The operating system's error.
        source: io::Error,
    },
    /// No connection could be established.
    #[error(
        "cannot reach {}: {source}; check that the replica is running, that the address is still \
         correct, and that no firewall blocks the port. With your own transport, check that `open` \
         knows this replica's link key",
        shown(.address)
    )]
    Unreachable {
        /// The dialled address.
        address: String,
        /// The operating system's error.
        source: io::Error,
    },
    /// The handshake timed out.
    #[error(
        "{} did not finish the handshake within {limit_ms} ms. It may be starting, stopping or \
         overloaded. If this persists, check that it is an Outvote replica that has joined the cluster",
        shown(.address)
    )]
    Deadline {
        /// The dialled address.
        address: String,
        /// The timeout in milliseconds.
        limit_ms: u64,
    },
    /// The server has a different link key than expected.
    #[error(
        "{} presented the link key {found}, but the committee file has link_key {expected} for \
         it: the address belongs to another replica or cluster, or the connection is being \
         intercepted; compare the committee files. This is expected while a new machine waits to take \
         over that address",
        shown(.address)
    )]
    WrongKey {
        /// The dialled address.
        address: String,
        /// The expected key, in hexadecimal.
        expected: String,
        /// The key that the server presented, in hexadecimal.
        found: String,
    },
    /// The peer rejected this node's link key.
    #[error(
        "{} refused this node's link key {ours}: {why}; compare the committee files of both \
         nodes, and check the link key in this node's directory",
        shown(.address)
    )]
    Refused {
        /// The dialled address.
        address: String,
        /// This node's link key, in hexadecimal.
        ours: String,
        /// The TLS alert that the peer sent.
        why: String,
    },
    /// The peer accepted the key but rejected the greeting, for example because its committee
    /// differs.
    #[error(
        "{} rejected this node: {why}; compare the committee files and the versions of both nodes",
        shown(.address)
    )]
    TurnedAway {
        /// The dialled address.
        address: String,
        /// The reason for the rejection.
        why: String,
    },
    /// The replica has proved its key, but has another wire version than this client (M18).
    #[error("{} {}", shown(.address), .mismatch.describe())]
    OtherVersion {
        /// The dialled address.
        address: String,
        /// How the replica's version differs.
        mismatch: VersionMismatch,
    },
    /// Two processes are running with the peer's key, and this connection led to the one that must
    /// exit.
    #[error(
        "member {peer} is running twice with the same keys; the process that started later was asked to \
         exit (D27)"
    )]
    PeerRunsTwice {
        /// The replica that is running twice.
        peer: ReplicaId,
    },
    /// An older process is running with this node's key.
    #[error("another process with this node's keys is running, and started before this one (D27)")]
    WeRunTwice,
    /// The connection ended before the handshake did.
    #[error(
        "{} ended the connection during the handshake, as a replica does while it stops or starts: \
         {source}. If this persists, check the port. With your own transport, check that the accepting \
         side reads exactly your own greeting before it passes the stream on",
        shown(.address)
    )]
    Interrupted {
        /// The dialled address.
        address: String,
        /// The stream's error.
        source: io::Error,
    },
    /// The server does not speak the Outvote protocol.
    #[error(
        "{} does not speak Outvote's protocol: {why}; check that the port is correct and that the \
         versions match. With your own transport, check that the accepting side reads exactly your own \
         greeting before it passes the stream on",
        shown(.address)
    )]
    NotOurs {
        /// The dialled address.
        address: String,
        /// The underlying error.
        why: String,
    },
    /// A frame exceeded the connection's size limit, so the connection was closed.
    #[error("a frame of {found} bytes exceeds the limit of {limit} bytes, so the connection was closed")]
    FrameTooLong {
        /// The length that the frame announced.
        found: u64,
        /// The maximum allowed length.
        limit: usize,
    },
    /// The connection was closed or broke.
    #[error("the connection ended: {0}; the side that opened it will reconnect")]
    Broken(#[from] io::Error),
    /// The address is invalid.
    #[error("{address} is not a valid address: {why}; write it as host:port, such as 127.0.0.1:7101")]
    BadAddress {
        /// The address as given.
        address: String,
        /// The reason why it is invalid.
        why: String,
    },
    /// The link key does not work with TLS.
    #[error(
        "the link key cannot be used for TLS: {0}; restore keys/link.key from a backup, or have this replica replaced"
    )]
    Key(#[from] rustls::Error),
}

impl TransportError {
    /// Returns how the replica's wire version differs, if that is why it refused this client.
    #[must_use]
    pub const fn version_mismatch(&self) -> Option<VersionMismatch> {
        match self {
            Self::OtherVersion { mismatch, .. } => Some(*mismatch),
            _ => None,
        }
    }

    /// Whether the other end was reached, and ended or rejected the handshake.
    pub(crate) const fn is_rejection(&self) -> bool {
        matches!(
            self,
            Self::Refused { .. } | Self::TurnedAway { .. } | Self::Interrupted { .. } | Self::NotOurs { .. }
        )
    }
}

/// Formats a key in full, so that operators can compare it with their committee files.
pub(crate) fn key_text(key: Option<PublicKey>) -> String {
    key.map_or_else(|| "none (no raw Ed25519 key)".into(), |key| key.to_hex())
}
