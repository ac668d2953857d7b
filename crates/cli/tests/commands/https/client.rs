//! A test certificate authority, and a blocking HTTP client that can keep its connection open.

use outvote_testkit::PATIENCE;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use std::io::{self, BufRead as _, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Arc;

pub(super) type TlsStream = StreamOwned<ClientConnection, TcpStream>;

/// A certificate authority that only the test trusts.
pub(super) struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    pub(super) fn new() -> Self {
        let mut parameters = CertificateParams::default();
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        parameters.distinguished_name.push(DnType::CommonName, "Test root");
        Self(CertifiedIssuer::self_signed(parameters, KeyPair::generate().unwrap()).unwrap())
    }

    /// Creates an intermediate authority below this one.
    pub(super) fn intermediate(&self) -> Self {
        let mut parameters = CertificateParams::default();
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        parameters.distinguished_name.push(DnType::CommonName, "Test intermediate");
        Self(CertifiedIssuer::signed_by(parameters, KeyPair::generate().unwrap(), &self.0).unwrap())
    }

    /// Returns this authority's own certificate.
    pub(super) fn root(&self) -> String {
        self.0.pem()
    }

    /// Writes `STEM.crt` and `STEM.key` for a host, valid until the start of `last_year`. Returns
    /// the certificate.
    pub(super) fn issue(&self, stem: &Path, host: &str, last_year: i32) -> Vec<u8> {
        let mut parameters = CertificateParams::new([host.into()]).unwrap();
        let key = KeyPair::generate().unwrap();
        parameters.not_after = rcgen::date_time_ymd(last_year, 1, 1);
        let certificate = parameters.signed_by(&key, &self.0).unwrap();
        std::fs::write(stem.with_extension("crt"), certificate.pem()).unwrap();
        std::fs::write(stem.with_extension("key"), key.serialize_pem()).unwrap();
        certificate.der().to_vec()
    }
}

/// Connects to a loopback port, and verifies that the server has a certificate for `host` from the
/// PEM certificate `root`.
pub(super) fn connect(port: u16, host: &str, root: &str) -> io::Result<TlsStream> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(root.as_bytes()).unwrap()).unwrap();
    let config = ClientConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into());
    let config = config.with_safe_default_protocol_versions().unwrap().with_root_certificates(roots);
    let mut config = config.with_no_client_auth();
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    // The client offers HTTP/2 like a browser, except to Pebble, which would accept it.
    config.alpn_protocols.retain(|protocol| host != "localhost" || protocol != b"h2");
    let name = ServerName::try_from(host.to_owned()).unwrap();
    let mut stream = StreamOwned::new(ClientConnection::new(Arc::new(config), name).unwrap(), plain(port)?);
    stream.conn.complete_io(&mut stream.sock)?;
    Ok(stream)
}

pub(super) fn plain(port: u16) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(("127.0.0.1", port))?;
    stream.set_read_timeout(Some(PATIENCE))?;
    Ok(stream)
}

/// Returns the certificate that the server presented.
pub(super) fn presented(stream: &TlsStream) -> Vec<u8> {
    stream.conn.peer_certificates().unwrap()[0].to_vec()
}

/// Sends a GET request with these header lines, and returns the response's status and body.
pub(super) fn get(stream: &mut (impl Read + Write), path: &str, headers: &str) -> (u16, String) {
    stream.write_all(format!("GET {path} HTTP/1.1\r\n{headers}\r\n\r\n").as_bytes()).unwrap();
    let mut reader = BufReader::new(stream);
    let head: Vec<String> =
        (&mut reader).lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
    let length = |line: &String| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok();
    let mut body = vec![0; head.iter().find_map(length).expect("the response states its length")];
    reader.read_exact(&mut body).unwrap();
    (head[0].split(' ').nth(1).unwrap().parse().unwrap(), String::from_utf8_lossy(&body).into_owned())
}
