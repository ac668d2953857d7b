//! The crate's error type. Each message says what failed and how to fix it.

use crate::clock;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

/// An error in setting up HTTPS.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The configuration file is missing or invalid.
    #[error(transparent)]
    Config(#[from] outvote_node::NodeError),
    /// A certificate or key file is unreadable or has the wrong contents.
    #[error("cannot use {path}: {reason}")]
    #[non_exhaustive]
    File {
        /// The path of the file.
        path: PathBuf,
        /// The problem and how to fix it.
        reason: String,
    },
    /// The private key belongs to another certificate.
    #[error(
        "the key in {key} does not match any certificate in {cert}. Use the file that contains the \
         server's own certificate, and the key with which that certificate was requested"
    )]
    #[non_exhaustive]
    KeyMismatch {
        /// The certificate file.
        cert: PathBuf,
        /// The key file.
        key: PathBuf,
    },
    /// The certificate is for another host.
    #[error(
        "the certificate in {path} is not valid for {host}, because its subjectAltName lists {}. Use one of \
         its names as the HTTPS host, or get a certificate for {host}",
        if names.is_empty() { "no hosts".into() } else { names.join(", ") }
    )]
    #[non_exhaustive]
    WrongHost {
        /// The certificate file.
        path: PathBuf,
        /// The configured host.
        host: String,
        /// The hosts that the certificate lists.
        names: Vec<String>,
    },
    /// The certificate has expired, or is not valid yet.
    #[error("{}", validity(path, *not_before, *not_after, *now))]
    #[non_exhaustive]
    NotCurrent {
        /// The certificate file.
        path: PathBuf,
        /// The start of the validity period, in seconds since 1970.
        not_before: u64,
        /// The end of the validity period, in seconds since 1970.
        not_after: u64,
        /// The time of the check, in seconds since 1970.
        now: u64,
    },
    /// The operating system reserves the port for privileged programs.
    #[error(
        "this user is not permitted to listen on port {}. Run the replica as a system service, which gets \
         that permission (`sudo outvote service install --system --home DIR`), or grant it to the program \
         (`sudo setcap cap_net_bind_service=+ep PROGRAM`). If your router or firewall forwards the port, \
         add `--https-listen 0.0.0.0:8443` instead. To start without HTTPS, pass --no-https",
        .0.port()
    )]
    PortNotPermitted(SocketAddr),
    /// The address cannot be bound, usually because it is in use.
    #[error(
        "cannot listen for HTTPS on {address}: {source}. If a web server uses this port, let it forward to \
         the replica and start with `--https HOST --behind-proxy`. Otherwise stop the program that uses \
         the port, or choose another address with --https-listen"
    )]
    #[non_exhaustive]
    Listen {
        /// The address that could not be bound.
        address: SocketAddr,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The owner has not accepted the ACME authority's terms of service.
    #[error(
        "a certificate can only be requested after you accept {0}. To accept, pass --accept-acme-terms \
         together with --https, or set https.accept_acme_terms = true in config.toml. To use your own \
         certificate, pass --cert and --key"
    )]
    TermsNotAccepted(String),
    /// Let's Encrypt could never validate the host.
    #[error(
        "Let's Encrypt cannot issue a certificate for {host}, because {reason}. Use a public host on port \
         443, or pass --cert and --key, or --behind-proxy"
    )]
    #[non_exhaustive]
    NotPublic {
        /// The configured host.
        host: String,
        /// Why the host cannot be validated.
        reason: &'static str,
    },
    /// The TLS library rejected its settings.
    #[error("cannot set up TLS: {0}")]
    Tls(String),
}

impl Error {
    pub(crate) fn file(path: impl Into<PathBuf>, reason: impl ToString) -> Self {
        Self::File { path: path.into(), reason: reason.to_string() }
    }
}

fn validity(path: &std::path::Path, not_before: u64, not_after: u64, now: u64) -> String {
    let (problem, fix) = if now < not_before {
        (format!("is not valid before {}", clock::format(not_before)), "Wait until then")
    } else {
        (format!("expired on {}", clock::format(not_after)), "Renew it")
    };
    format!(
        "the certificate in {} {problem}, so browsers reject it. {fix}, or correct this machine's clock, \
         which shows {}",
        path.display(),
        clock::format(now)
    )
}
