//! TLS 1.3 with pinned raw public keys (RFC 7250). There are no host names, certificate authorities
//! or expiry dates.

use crate::key::{LinkKey, key_of};
use crate::wire_version::{VersionMismatch, client_alpn, client_version};
use outvote_types::PublicKey;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{AlwaysResolvesClientRawPublicKeys, Resumption};
use rustls::crypto::aws_lc_rs::{cipher_suite, default_provider, kx_group};
use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms, verify_tls13_signature_with_raw_key};
use rustls::pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::AlwaysResolvesServerRawPublicKeys;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::version::TLS13;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, DistinguishedName, Error, ServerConfig,
    SignatureScheme,
};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

pub use crate::wire_version::CLIENT_ALPN;

/// The ALPN protocol name for connections between replicas.
pub const REPLICA_ALPN: &[u8] = b"outvote-replica/1";

/// Returns a provider with a single cipher suite that prefers the hybrid post-quantum key exchange.
fn provider() -> Arc<CryptoProvider> {
    let mut provider = default_provider();
    provider.cipher_suites = vec![cipher_suite::TLS13_AES_128_GCM_SHA256];
    provider.kx_groups = vec![kx_group::X25519MLKEM768, kx_group::X25519];
    Arc::new(provider)
}

/// A verifier that accepts only the pinned keys. It remembers the last rejected key for error
/// messages.
#[derive(Debug)]
pub(crate) struct Pinned {
    /// The accepted keys. `None` accepts any key whose holder proves possession.
    keys: Option<BTreeSet<PublicKey>>,
    algorithms: WebPkiSupportedAlgorithms,
    refused: Mutex<Option<PublicKey>>,
}

impl Pinned {
    fn new(keys: Option<BTreeSet<PublicKey>>, provider: &CryptoProvider) -> Arc<Self> {
        let algorithms = provider.signature_verification_algorithms;
        Arc::new(Self { keys, algorithms, refused: Mutex::new(None) })
    }

    /// Takes the most recently rejected key.
    pub(crate) fn take_refused(&self) -> Option<PublicKey> {
        self.refused.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    fn check_certificate(
        &self,
        shown: &CertificateDer<'_>,
        more: &[CertificateDer<'_>],
    ) -> Result<(), Error> {
        let key = key_of(shown).filter(|_| more.is_empty());
        if key.is_some_and(|key| self.keys.as_ref().is_none_or(|keys| keys.contains(&key))) {
            return Ok(());
        }
        *self.refused.lock().unwrap_or_else(PoisonError::into_inner) = key;
        Err(Error::InvalidCertificate(CertificateError::ApplicationVerificationFailure))
    }
}

/// The methods shared by the client and server verifiers, which allow only raw Ed25519 keys under
/// TLS 1.3. This is a macro because the two traits have no common supertrait.
macro_rules! raw_ed25519_only {
    () => {
        fn verify_tls12_signature(
            &self,
            _: &[u8],
            _: &CertificateDer<'_>,
            _: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            Err(Error::General("TLS 1.2 is not supported".into()))
        }
        fn verify_tls13_signature(
            &self,
            message: &[u8],
            shown: &CertificateDer<'_>,
            signed: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            let spki = SubjectPublicKeyInfoDer::from(shown.as_ref());
            verify_tls13_signature_with_raw_key(message, &spki, signed, &self.algorithms)
        }
        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            vec![SignatureScheme::ED25519]
        }
        fn requires_raw_public_keys(&self) -> bool {
            true
        }
    };
}

impl ServerCertVerifier for Pinned {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.check_certificate(end_entity, intermediates).map(|()| ServerCertVerified::assertion())
    }
    raw_ed25519_only!();
}

impl ClientCertVerifier for Pinned {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }
    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.check_certificate(end_entity, intermediates).map(|()| ClientCertVerified::assertion())
    }
    raw_ed25519_only!();
}

/// The listener's TLS configurations for replicas and clients, selected by the ClientHello's ALPN.
#[derive(Clone, Debug)]
pub(crate) struct ServerSide {
    pub(crate) replicas: Arc<ServerConfig>,
    pub(crate) clients: Arc<ServerConfig>,
    wire_version: u8,
    pub(crate) pinned: Arc<Pinned>,
}

impl ServerSide {
    /// Creates both configurations. Replicas must present a key from `members`. Clients present
    /// none, because they sign their requests.
    pub(crate) fn new(key: &LinkKey, members: &[PublicKey], wire_version: u8) -> Result<Self, Error> {
        let provider = provider();
        let pinned = Pinned::new(Some(members.iter().copied().collect()), &provider);
        let own = Arc::new(AlwaysResolvesServerRawPublicKeys::new(key.certified(&provider)?));
        let builder =
            || ServerConfig::builder_with_provider(provider.clone()).with_protocol_versions(&[&TLS13]);
        let mut replicas =
            builder()?.with_client_cert_verifier(pinned.clone()).with_cert_resolver(own.clone());
        let mut clients = builder()?.with_no_client_auth().with_cert_resolver(own);
        for (config, alpn) in
            [(&mut replicas, REPLICA_ALPN.to_vec()), (&mut clients, client_alpn(wire_version))]
        {
            config.alpn_protocols = vec![alpn];
            // F-N16: disable session resumption and early data, so that nothing can be replayed.
            config.send_tls13_tickets = 0;
            config.max_early_data_size = 0;
        }
        Ok(Self { replicas: Arc::new(replicas), clients: Arc::new(clients), wire_version, pinned })
    }

    /// M18: decides on a client that offers these protocol names.
    pub(crate) fn check_client(&self, offered: &[&[u8]]) -> Result<(), ClientRefusal> {
        let Some(version) = offered.first().and_then(|alpn| client_version(alpn)) else {
            return Err(ClientRefusal { reason: "it is not an Outvote client", config: None });
        };
        let Some(own) = VersionMismatch::between(self.wire_version, version) else { return Ok(()) };
        let reason = match own {
            VersionMismatch::Older => "the client runs a newer release of Outvote: upgrade this replica",
            VersionMismatch::Newer => "the client runs an older release of Outvote, and must be upgraded",
        };
        let config = offered.contains(&own.alpn()).then(|| {
            let mut config = ServerConfig::clone(&self.clients);
            config.alpn_protocols = vec![own.alpn().to_vec()];
            Arc::new(config)
        });
        Err(ClientRefusal { reason, config })
    }
}

/// Why a client is not served.
pub(crate) struct ClientRefusal {
    pub(crate) reason: &'static str,
    /// The configuration for a handshake that tells the client, if it can be told. Any other client
    /// gets no TLS alert, which it would take for a problem with a key.
    pub(crate) config: Option<Arc<ServerConfig>>,
}

/// The dialling side's TLS configuration. It expects one server key, and presents its own key if it
/// is a replica.
#[derive(Clone, Debug)]
pub(crate) struct ClientSide {
    pub(crate) config: Arc<ClientConfig>,
    pub(crate) pinned: Arc<Pinned>,
    pub(crate) expected: PublicKey,
}

impl ClientSide {
    pub(crate) fn new(expected: PublicKey, own: Option<&LinkKey>) -> Result<Self, Error> {
        Self::expecting(Some(expected), own)
    }

    /// Like `new`, but accepts any server key if `expected` is `None`.
    pub(crate) fn expecting(expected: Option<PublicKey>, own: Option<&LinkKey>) -> Result<Self, Error> {
        let provider = provider();
        let pinned = Pinned::new(expected.map(|key| BTreeSet::from([key])), &provider);
        let builder = ClientConfig::builder_with_provider(provider.clone())
            .with_protocol_versions(&[&TLS13])?
            .dangerous()
            .with_custom_certificate_verifier(pinned.clone());
        let mut config = match own {
            Some(key) => {
                let key = AlwaysResolvesClientRawPublicKeys::new(key.certified(&provider)?);
                builder.with_client_cert_resolver(Arc::new(key))
            }
            None => builder.with_no_client_auth(),
        };
        let offered = match own {
            Some(_) => vec![REPLICA_ALPN],
            None => vec![CLIENT_ALPN, VersionMismatch::Older.alpn(), VersionMismatch::Newer.alpn()],
        };
        config.alpn_protocols = offered.into_iter().map(<[u8]>::to_vec).collect();
        config.resumption = Resumption::disabled();
        config.enable_early_data = false;
        config.enable_sni = false;
        Ok(Self { config: Arc::new(config), pinned, expected: expected.unwrap_or_default() })
    }
}
