//! Checks whether clients can verify a certificate chain, using this system's root certificates.

use crate::certificate::Certificate;
use crate::diagnosis::Check;
use rustls::CertificateError;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::UnixTime;
use rustls_platform_verifier::Verifier;

const INCOMPLETE: &str = "use the file with the whole chain, which is often called fullchain.pem, or append the \
    authority's intermediate certificates. A self-signed certificate, or one from a private or staging \
    authority, works only on devices that trust its root. To check such a chain, add the root to this \
    system's certificates, or on Linux name its file in SSL_CERT_FILE";
const OUTDATED: &str = "download the current chain from the authority. The server's own certificate must be \
    issued for TLS servers, and must not be an authority's or a self-signed certificate";

/// Verifies the chain of a certificate whose own validity period has already been checked.
pub(crate) fn check(certificate: &Certificate) -> Check {
    let result = |ok, message: &str, fix: &str| Check {
        subject: "HTTPS chain",
        ok,
        message: message.into(),
        fix: fix.into(),
    };
    let Ok(verifier) = Verifier::new(default_provider().into()) else {
        let fix = "install the package ca-certificates, or name a PEM file in SSL_CERT_FILE";
        return result(true, "not checked, because this system has no root certificates", fix);
    };
    match verify(certificate, &verifier) {
        Ok(()) => result(true, "it leads to a root certificate that this system trusts", ""),
        Err(rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer)) => result(
            false,
            "clients cannot verify the certificate, because its chain does not lead to a root that this \
             system trusts",
            INCOMPLETE,
        ),
        Err(error) => result(false, &format!("clients reject the certificate's chain ({error})"), OUTDATED),
    }
}

fn verify(certificate: &Certificate, verifier: &Verifier) -> Result<(), rustls::Error> {
    let (own, intermediates) =
        certificate.key.cert.split_first().ok_or(rustls::Error::NoCertificatesPresented)?;
    verifier.verify_server_cert(own, intermediates, &certificate.name, &[], UnixTime::now()).map(drop)
}
