//! HTTPS for an Outvote replica, with certificates from files or from an ACME authority such as
//! Let's Encrypt.
//!
//! A program that uses `outvote-operator` already has `start --https HOST`. If your program starts
//! its own [`Node`](outvote_node::Node), add an `[https]` section to the replica's
//! `config/config.toml`:
//!
//! ```toml
//! [https]
//! host = "app.example.org"
//! accept_acme_terms = true
//! ```
//!
//! Then pass the node through [`enable`] before you start it:
//!
//! ```no_run
//! # use outvote_node::Node;
//! # async fn run(node: Node) -> Result<(), Box<dyn std::error::Error>> {
//! let running = outvote_https::enable(node)?.start().await?;
//! # Ok(())
//! # }
//! ```
//!
//! The replica then serves its HTTP routes on port 443, except `/metrics`, and renews its
//! certificate while it runs. `docs/networks.md` in the repository shows the usual setups.

mod acme;
mod certificate;
mod clock;
mod diagnosis;
mod error;
mod files;
mod http_exchange;
mod listener;
mod reachability;
mod resolver;
mod server;
mod system_client;
mod tls_client;
mod trust;
mod x509;

pub use error::Error;
pub use server::enable;

// These items are public only for Outvote's own crates, and have no stable interface.
#[doc(hidden)]
pub use {
    acme::{Failure, Schedule, Step, terms_of_service},
    diagnosis::{Check, diagnose},
    http_exchange::exchange,
    server::{Server, check},
    system_client::TlsClient,
    tls_client::{handshake, trusting},
    x509::Fields,
};
