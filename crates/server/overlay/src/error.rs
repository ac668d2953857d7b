//! Errors of the overlay, with messages that tell the operator how to fix the problem.

use std::error::Error;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

/// A failure to set up an endpoint or a relay.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OverlayError {
    /// The UDP socket cannot be opened.
    #[error(
        "cannot listen on UDP {address}: {why}; stop the process that uses the port (this replica may \
         already be running), or change `listen` under [network] in config/config.toml"
    )]
    Bind {
        /// The listen address.
        address: SocketAddr,
        /// The underlying error.
        why: String,
    },
    /// The relay's UDP socket cannot be opened.
    #[error(
        "cannot listen on UDP {address}: {why}; the relay works, but it cannot help machines behind NAT to \
         connect directly until that port is free and this replica restarts"
    )]
    Discovery {
        /// The listen address.
        address: SocketAddr,
        /// The underlying error.
        why: String,
    },
    /// A relay is neither `public` nor a usable URL.
    #[error("{relay:?} is not a relay: {why}; write `public`, or a URL such as https://relay.example.org")]
    Relay {
        /// The relay as given.
        relay: String,
        /// The reason why it is invalid.
        why: String,
    },
    /// The file of root certificates is unusable.
    #[error(
        "cannot read root certificates from {}: {why}; set `relay_ca` under [overlay] in config/config.toml \
         to a PEM file, or remove it",
        path.display()
    )]
    Roots {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        why: String,
    },
    /// The file of addresses cannot be written.
    #[error("cannot write {}: {source}; check its permissions and the free disk space", path.display())]
    Peers {
        /// The file.
        path: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
}

/// Describes an error with its causes, which iroh's own messages leave out.
pub(crate) fn with_causes(error: &dyn Error) -> String {
    let mut parts = vec![error.to_string()];
    let mut cause = error.source();
    while let Some(error) = cause {
        parts.push(error.to_string());
        cause = error.source();
    }
    parts.dedup();
    parts.join(": ")
}
