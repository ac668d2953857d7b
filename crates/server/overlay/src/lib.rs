//! NAT traversal and relays for replicas without a public address.
//!
//! This crate is internal to Outvote, and its API may change in any release.
//!
//! An [`Endpoint`] implements the transport's [`Overlay`](outvote_transport::overlay::Overlay) with
//! iroh, which dials by Ed25519 key, punches holes through NAT with QUIC, and falls back to a
//! relay. It contacts only the relays and addresses in its [`Settings`], those that a connected
//! peer tells it, and the system's name servers. A member with an HTTPS listener runs a [`Relay`].
//!
//! `outvote-operator` offers the endpoint as the transport `NatTraversal`, so that the node does
//! not depend on iroh. Connections are still admitted by IP address. Each member's key therefore
//! maps to a stand-in address with reserved capacity, and all relayed strangers share one.
//!
//! iroh links `ring` beside AWS-LC, so every TLS configuration must name its provider.

mod address_book;
mod binding;
mod connections;
mod dialling;
mod driver;
mod endpoint;
mod error;
mod forwarding;
mod handshakes;
mod introductions;
mod mdns;
mod peers;
mod record;
mod records;
mod recovery;
mod relay;
mod relay_list;
mod senders;
mod settings;
mod shared;
mod stream;
mod upkeep;

#[doc(hidden)]
pub mod probes;

pub use endpoint::Endpoint;
pub use error::OverlayError;
pub use forwarding::{ForwardedClient, Forwarder};
pub use peers::Peers;
pub use records::AddressRecords;
pub use relay::{AddressDiscovery, DISCOVERY_PORT, Relay};
pub use relay_list::{PUBLIC_RELAYS, parse_relay};
pub use settings::Settings;
