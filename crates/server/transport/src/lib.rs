//! Encrypted, authenticated connections between known keys. This crate is internal to Outvote;
//! applications should depend on `outvote` instead.
//!
//! It uses TLS 1.3 with a hybrid post-quantum key exchange, and raw Ed25519 keys (RFC 7250) that
//! are pinned to the committee. It carries frames without interpreting them. Each pair of replicas
//! has a *link* of two connections, so that votes never wait behind bulk data. Clients use the same
//! listener, and authenticate by signing their requests.
//!
//! Connections use TCP, an [`overlay`] if one side has no public address, or an application's own
//! [`Transport`]. A [`Connector`] chooses among them.
//!
//! Sending to a peer never blocks, and all buffers are bounded. A full queue drops its oldest
//! frames, a reader pauses while its consumer lags, and a stalled connection is closed.

pub mod error;
pub mod limits;

mod sync;

pub mod key;
#[doc(hidden)]
pub mod pem;
pub mod tls;
mod wire_version;

mod carrier;
mod connector;
mod custom;
pub mod frame;
mod key_address;
pub mod overlay;
pub mod socket;

pub mod event;
pub mod outbox;

mod accept;
mod admission;
mod dial;
mod dialler;
mod first_to_answer;
mod host_names;
mod link;
mod peer_sender;
mod unfinished_frames;

pub mod failure_log;
pub mod hello;
pub mod identity;
pub mod instance;
pub mod instance_exchange;

pub mod client;
pub mod links;

#[doc(hidden)]
pub mod probes;

#[cfg(test)]
mod tests;

pub use client::{ClientConnection, FrameReader, FrameWriter, connect_client, connect_client_over};
pub use connector::Connector;
pub use custom::{MemoryTransport, Transport};
pub use error::TransportError;
pub use event::{FramePermit, LinkEvent, LinkSink};
pub use identity::ClusterIdentity;
pub use instance::Instance;
pub use key::LinkKey;
pub use limits::Limits;
pub use links::{Links, LinksConfig, PeerAddress};
pub use peer_sender::{PeerSender, PeerState};
pub use socket::{Port, bind};
pub use wire_version::{VersionMismatch, WIRE_VERSION};
