//! Fuzzes the parsers of the HTTPS server: certificate fields, the host, and the settings.

use super::{choice, chosen};
use outvote_https::Fields;
use outvote_node::{HttpsHost, Settings};
use outvote_session::committee_file::is_plain_address;
use std::path::Path;

/// A certificate for a DNS name, an IPv4 address and an IPv6 address, with both time formats.
const CERTIFICATE: &str = "\
    3082019d30820144a00302010202141c3c17fb534919a7410c830052192a334ae6a081300a06082a8648ce3d04030230\
    0c310a300806035504030c01613020170d3236313232363137343430305a180f32313039303231343137343430305a30\
    0c310a300806035504030c01613059301306072a8648ce3d020106082a8648ce3d0301070342000408ae7135a10ff5f6\
    93a13d518e5d66ae2706502f7d62cf974c197d3553c493de1d301c1d285d554370f5a7968bc924a41c8fce163b8f6772\
    c4f7a5278c5b2c06a38181307f301d0603551d0e04160414250091fc1691fc05d2b29bc6193351cc5e4df409301f0603\
    551d23041830168014250091fc1691fc05d2b29bc6193351cc5e4df409300f0603551d130101ff040530030101ff302c\
    0603551d11042530238209636861742e746573748704c0000201871020010db8000000000000000000000001300a0608\
    2a8648ce3d04030203470030440220311f9b3875421e088c5aff6fc8406851f8ad2bee83ec4ce41d46299ccf8e826402\
    2013d22469ea42ac0233e99fb2df7fce79630741bccaeff0d9f10dfe8a3b10ade0";

pub(crate) fn run(input: &[u8]) {
    let Some((choice, bytes)) = choice(input, 3) else { return };
    let text = String::from_utf8_lossy(bytes);
    match choice {
        0 => {
            let names = Fields::parse(bytes).map(|fields| fields.names.concat()).unwrap_or_default();
            assert!(!names.contains(char::is_control), "names are safe to print");
        }
        1 => {
            let Ok(host) = text.parse::<HttpsHost>() else { return };
            assert!(is_plain_address(&host.address()), "the other members accept the announcement");
            for form in [host.address(), host.url(), host.to_string()] {
                assert_eq!(form.parse().as_ref(), Ok(&host), "every form names the same host");
            }
        }
        _ => drop(Settings::parse(&text, Path::new("config.toml"))),
    }
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let config = b"[https]\nhost = \"a.org\"\nlisten = \"[::]:443\"\ncert = \"a\"\nkey = \"b\"\n";
    vec![
        chosen(0, hex::decode(CERTIFICATE).unwrap_or_default()),
        chosen(1, b"https://Chat.Example.org:8443/".to_vec()),
        chosen(1, b"[2001:db8::1]:443".to_vec()),
        chosen(2, config.to_vec()),
    ]
}
