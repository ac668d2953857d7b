//! A certificate chain with its private key, checked against the host that it must serve.

use crate::error::Error;
use crate::x509::Fields;
use outvote_node::HttpsHost;
use outvote_transport::pem;
use outvote_util::fs::text_file::{self, TEXT_BYTES_MAX};
use rustls::client::verify_server_name;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const DAMAGED: &str = "its first certificate is damaged or is not an X.509 version 3 certificate. Get a new one \
                       that lists the host in subjectAltName";

/// A certificate chain whose key matches and that names the host. It may have expired.
#[derive(Clone, Debug)]
pub(crate) struct Certificate {
    pub(crate) key: Arc<CertifiedKey>,
    pub(crate) fields: Fields,
    /// The host that the certificate must serve.
    pub(crate) name: ServerName<'static>,
    path: PathBuf,
}

impl Certificate {
    /// Parses a PEM chain and a PEM key. The paths are only used in error messages.
    ///
    /// # Errors
    /// Fails if either text is malformed, if they do not belong together, or if the certificate is
    /// for another host.
    pub(crate) fn parse(
        path: &Path,
        chain: &[u8],
        key_path: &Path,
        key: &[u8],
        host: &HttpsHost,
    ) -> Result<Self, Error> {
        let key = pair(path, parse_chain(path, chain)?, key_path, key)?;
        let leaf = key.cert.first().cloned().unwrap_or_else(|| Vec::new().into());
        let Some(fields) = Fields::parse(&leaf) else { return Err(Error::file(path, DAMAGED)) };
        let Ok(parsed) = ParsedCertificate::try_from(&leaf) else { return Err(Error::file(path, DAMAGED)) };
        let name = ServerName::try_from(host.name().to_owned()).ok();
        let Some(name) = name.filter(|name| verify_server_name(&parsed, name).is_ok()) else {
            return Err(Error::WrongHost {
                path: path.into(),
                host: host.name().into(),
                names: fields.names,
            });
        };
        Ok(Self { key: Arc::new(key), fields, name, path: path.into() })
    }

    /// Fails if `now` is outside the validity period.
    pub(crate) fn check_time(&self, now: u64) -> Result<(), Error> {
        let Fields { not_before, not_after, .. } = self.fields;
        if (not_before..=not_after).contains(&now) {
            return Ok(());
        }
        Err(Error::NotCurrent { path: self.path.clone(), not_before, not_after, now })
    }
}

/// Combines a chain with a PEM key. The key's certificate is moved to the front, because some
/// authorities deliver the chain in reverse order.
fn pair(
    path: &Path,
    chain: Vec<CertificateDer<'static>>,
    key_path: &Path,
    key: &[u8],
) -> Result<CertifiedKey, Error> {
    let key = pem::text(key).map_err(|error| Error::file(key_path, error.to_string()))?;
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).map_err(|_| {
        let reason = "it contains no unencrypted private key in PEM format (BEGIN PRIVATE KEY). To decrypt or \
                      convert a key, run `openssl pkey -in OLD -out key.pem`";
        Error::file(key_path, reason)
    })?;
    let key = default_provider().key_provider.load_private_key(key).map_err(|_| {
        Error::file(key_path, "its key is damaged or unsupported. Use ECDSA, or RSA with at least 2048 bits")
    })?;
    let mut paired = CertifiedKey::new(chain, key);
    for index in 0..paired.cert.len() {
        paired.cert[..=index].rotate_right(1);
        if paired.keys_match().is_ok() {
            return Ok(paired);
        }
        paired.cert[..=index].rotate_left(1);
    }
    Err(match paired.keys_match() {
        Err(rustls::Error::InconsistentKeys(_)) => {
            Error::KeyMismatch { cert: path.into(), key: key_path.into() }
        }
        _ => Error::file(path, DAMAGED),
    })
}

/// Parses at least one PEM certificate.
pub(crate) fn parse_chain(path: &Path, bytes: &[u8]) -> Result<Vec<CertificateDer<'static>>, Error> {
    let text = pem::text(bytes).map_err(|error| Error::file(path, error.to_string()))?;
    let reason = match CertificateDer::pem_slice_iter(text.as_bytes()).collect::<Result<Vec<_>, _>>() {
        Ok(chain) if !chain.is_empty() => return Ok(chain),
        Err(_) => "one of its PEM sections is cut off or damaged. Copy the whole file again",
        Ok(_) if text.contains("-----BEGIN PKCS7") => {
            "it is a PKCS #7 bundle. Convert it with `openssl pkcs7 -print_certs -in OLD -out fullchain.pem`"
        }
        // Every DER file starts with the tag of a sequence, followed by a long length.
        Ok(_) if matches!(bytes, [0x30, 0x80..=0x84, ..]) => {
            "it is a binary file instead of PEM. Convert a .der or .cer file with `openssl x509 -inform der \
             -in OLD -out cert.pem`, or a .pfx or .p12 file with `openssl pkcs12 -nodes -in OLD -out both.pem`"
        }
        Ok(_) => "it contains no complete certificate in PEM format (BEGIN CERTIFICATE)",
    };
    Err(Error::file(path, reason))
}

/// Reads a certificate or key file.
pub(crate) fn read(path: &Path) -> Result<Vec<u8>, Error> {
    // A named pipe would block forever.
    if path.metadata().is_ok_and(|found| !found.is_file()) {
        return Err(Error::file(path, "it is not a regular file. Give the path of a PEM file"));
    }
    text_file::read_bytes(path, TEXT_BYTES_MAX).map_err(|error| {
        Error::file(path, format!("{error}. Check the path, and that the replica's user may read the file"))
    })
}
