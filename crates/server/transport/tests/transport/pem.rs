//! Tests the repair of PEM files.

use outvote_transport::pem::normalised;

#[test]
fn a_section_that_was_commented_out_is_ignored() {
    let current = "-----BEGIN CERTIFICATE-----\nBBBB\n-----END CERTIFICATE-----\n";
    for old in [
        "# -----BEGIN CERTIFICATE-----\n# AAAA\n# -----END CERTIFICATE-----\n",
        "#-----BEGIN CERTIFICATE-----\r\nAAAA\r\n#-----END CERTIFICATE-----\r\n",
        "# Paste everything from -----BEGIN CERTIFICATE----- onwards.\n",
    ] {
        assert_eq!(normalised(format!("{old}{current}").as_bytes()), current.as_bytes(), "{old}");
    }
}
