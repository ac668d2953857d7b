//! Tests which sections of a PEM file are read.

use outvote_transport::pem;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

#[test]
fn a_section_that_was_commented_out_is_ignored() {
    let current = "-----BEGIN CERTIFICATE-----\nBBBB\n-----END CERTIFICATE-----\n";
    for old in [
        "# -----BEGIN CERTIFICATE-----\n# AAAA\n# -----END CERTIFICATE-----\n",
        "#-----BEGIN CERTIFICATE-----\r\nAAAA\r\n#-----END CERTIFICATE-----\r\n",
        "# Paste everything from -----BEGIN CERTIFICATE----- onwards.\n",
    ] {
        let text = pem::text(format!("{old}{current}").as_bytes()).unwrap();
        let read: Vec<_> = CertificateDer::pem_slice_iter(text.as_bytes()).map(Result::unwrap).collect();
        assert_eq!(read, [CertificateDer::from(vec![0x04, 0x10, 0x41])], "{old}");
    }
}
