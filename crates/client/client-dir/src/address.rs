//! A replica's public address, in the `HOST:PORT` form that `committee.toml` uses.

use outvote_client::CommitteeFile;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use url::Url;

const EXPECTED_FORMAT: &str = "the address must be HOST:PORT, such as ada.example.org:4100 or 192.0.2.7:4100";

/// A validated address at which others can connect to a replica.
#[derive(Clone, Debug)]
pub struct PublicAddress {
    text: String,
    /// The IP address, or `None` for a host name.
    ip: Option<IpAddr>,
    port: u16,
}

impl PublicAddress {
    /// Parses `HOST:PORT`. The error explains what is wrong with the text.
    pub fn parse(text: &str) -> Result<Self, String> {
        // The text goes into the committee file as it is, and then to the system's resolver. `url`
        // would accept spellings that only browsers understand.
        let (host, port) = text.rsplit_once(':').ok_or(EXPECTED_FORMAT)?;
        let port: u16 = port.parse().map_err(|_| EXPECTED_FORMAT)?;
        let ip = match text.parse::<SocketAddr>() {
            Ok(address) => Some(address.ip()),
            Err(_) if host.eq_ignore_ascii_case("localhost") => Some(Ipv4Addr::LOCALHOST.into()),
            Err(_) if is_host_name(host) => None,
            Err(_) => return Err(EXPECTED_FORMAT.into()),
        };
        if port == 0 || ip.is_some_and(|ip| ip.is_unspecified()) {
            return Err("other machines cannot connect to this address. Give this machine's public address and port. The local address to \
                        listen on is set separately, with --listen"
                .into());
        }
        Ok(Self { text: text.into(), ip, port })
    }

    /// Parses a web app's address: `HOST:PORT`, or `https://HOST`, whose port defaults to 443.
    pub fn parse_web(text: &str) -> Result<Self, String> {
        if !text.contains("://") {
            return Self::parse(text);
        }
        let address = |url: Url| {
            let is_origin = url.as_str() == format!("{}/", url.origin().ascii_serialization());
            let address = format!("{}:{}", url.host_str()?, url.port_or_known_default()?);
            Self::parse(&address).ok().filter(|_| url.scheme() == "https" && is_origin)
        };
        Url::parse(text).ok().and_then(address).ok_or_else(|| {
            "the URL must be https://HOST or https://HOST:PORT without a path, such as https://app.example.org"
                .into()
        })
    }

    /// Returns true if the address is reachable only from the same machine.
    pub fn is_loopback(&self) -> bool {
        self.ip.is_some_and(|ip| ip.is_loopback())
    }

    /// Returns the default listen address for a replica with this public address. A machine behind
    /// NAT does not own its public address, so it listens on all interfaces. A host name may
    /// resolve to IPv4 or IPv6, now or later.
    pub fn listen(&self) -> SocketAddr {
        let ip = match self.ip {
            Some(ip) if ip.is_loopback() => ip,
            Some(IpAddr::V4(_)) => Ipv4Addr::UNSPECIFIED.into(),
            Some(IpAddr::V6(_)) | None => Ipv6Addr::UNSPECIFIED.into(),
        };
        SocketAddr::new(ip, self.port)
    }

    /// Returns the address as it was written.
    pub fn as_str(&self) -> &str {
        &self.text
    }
}

/// Returns true for a valid DNS name. A name that ends in a number is rejected as a mistyped IP
/// address, which some systems would silently complete.
fn is_host_name(host: &str) -> bool {
    let is_allowed = |character: char| character.is_ascii_alphanumeric() || matches!(character, '-' | '_');
    let labels = || host.strip_suffix('.').unwrap_or(host).split('.');
    labels().all(|label| !label.is_empty() && label.chars().all(is_allowed))
        && labels().next_back().is_some_and(|last| !last.chars().all(|character| character.is_ascii_digit()))
}

/// Returns true for a loopback address, which leads each machine to itself.
pub fn is_loopback_address(address: &str) -> bool {
    PublicAddress::parse(address).is_ok_and(|address| address.is_loopback())
}

/// Returns a replica's web address if other machines can use it. A loopback address would lead each
/// of them to its own web server, so it is kept only if the replica itself is on loopback.
pub fn public_web_address<'a>(http: &'a str, address: &str) -> Option<&'a str> {
    let page = PublicAddress::parse(http).ok()?;
    (is_loopback_address(address) || !page.is_loopback()).then_some(http)
}

/// Returns a warning if a demo cluster has non-loopback addresses. Operators compare only the
/// cluster ID, which does not show them that the file's creator enabled demo mode.
pub fn public_demo_warning(file: &CommitteeFile) -> Option<&'static str> {
    let is_open = file.committee.demo && !file.addresses.iter().all(|address| is_loopback_address(address));
    is_open.then_some(
        "its committee file says `demo = true`: anyone who can connect to a replica can make it lie",
    )
}
