//! Chooses the certificate for each TLS handshake. Replacing the certificate affects only later
//! handshakes, so a renewal closes no connection.

use crate::certificate::Certificate;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The ALPN protocol with which an ACME authority asks for the challenge certificate (RFC 8737).
pub(crate) const ACME_PROTOCOL: &[u8] = b"acme-tls/1";

/// The certificates that the listener presents.
#[derive(Debug, Default)]
pub(crate) struct Resolver(Mutex<Keys>);

#[derive(Debug, Default)]
struct Keys {
    current: Option<Arc<CertifiedKey>>,
    challenge: Option<Arc<CertifiedKey>>,
}

impl Resolver {
    pub(crate) fn set(&self, certificate: &Certificate) {
        self.keys().current = Some(Arc::clone(&certificate.key));
    }

    pub(crate) fn set_challenge(&self, challenge: Option<CertifiedKey>) {
        self.keys().challenge = challenge.map(Arc::new);
    }

    fn keys(&self) -> MutexGuard<'_, Keys> {
        // Each field is updated in a single step, so the data is valid even if the mutex is
        // poisoned.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ResolvesServerCert for Resolver {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        // The server name is ignored, because there is one host, and clients send no name for an IP
        // address.
        let is_challenge = hello.alpn().is_some_and(|protocols| protocols.eq([ACME_PROTOCOL]));
        let keys = self.keys();
        if is_challenge { keys.challenge.clone() } else { keys.current.clone() }
    }
}
