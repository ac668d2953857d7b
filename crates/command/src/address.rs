//! Where others reach a replica: `HOST:PORT`, as `committee.toml` has it.

use outvote::{CommitteeFile, PublicKey};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

const FORM: &str = "it must be HOST:PORT, such as ada.example.org:4100 or 192.0.2.7:4100";

/// An address that others dial.
#[derive(Clone, Debug)]
pub struct Reached {
    text: String,
    /// Unless it is a name.
    ip: Option<IpAddr>,
    port: u16,
}

impl Reached {
    /// Reads `HOST:PORT`, or says what is wrong with it.
    pub fn parse(text: &str) -> Result<Self, String> {
        let (host, port) = text.rsplit_once(':').ok_or(FORM)?;
        let port: u16 = port.parse().map_err(|_| FORM)?;
        let ip = match text.parse::<SocketAddr>() {
            Ok(address) => Some(address.ip()),
            Err(_) if host.eq_ignore_ascii_case("localhost") => Some(Ipv4Addr::LOCALHOST.into()),
            Err(_) if is_host_name(host) => None,
            Err(_) => return Err(FORM.into()),
        };
        if port == 0 || ip.is_some_and(|ip| ip.is_unspecified()) {
            return Err("others cannot dial that: name the address and the port by which others reach this \
                        machine; where it listens itself is said with --listen"
                .into());
        }
        Ok(Self { text: text.into(), ip, port })
    }

    /// Whether only this machine itself gets there.
    pub fn is_loopback(&self) -> bool {
        self.ip.is_some_and(|ip| ip.is_loopback())
    }

    /// Where a replica listens that is reached here. A machine behind a router does not have the
    /// address that others dial, so it listens on all that it has. A name may stand for addresses
    /// of either kind, today or tomorrow.
    pub fn listen(&self) -> SocketAddr {
        let ip = match self.ip {
            Some(ip) if ip.is_loopback() => ip,
            Some(IpAddr::V4(_)) => Ipv4Addr::UNSPECIFIED.into(),
            Some(IpAddr::V6(_)) | None => Ipv6Addr::UNSPECIFIED.into(),
        };
        SocketAddr::new(ip, self.port)
    }

    /// As it was written.
    pub fn as_str(&self) -> &str {
        &self.text
    }
}

/// A name as name servers know them. What ends in a number is a mistyped address, which some
/// systems would complete.
fn is_host_name(host: &str) -> bool {
    let is_fine = |character: char| character.is_ascii_alphanumeric() || matches!(character, '-' | '_');
    let labels = || host.strip_suffix('.').unwrap_or(host).split('.');
    labels().all(|label| !label.is_empty() && label.chars().all(is_fine))
        && labels().next_back().is_some_and(|last| !last.chars().all(|character| character.is_ascii_digit()))
}

/// Whether this address leads each machine to itself.
pub fn is_here(address: &str) -> bool {
    Reached::parse(address).is_ok_and(|address| address.is_loopback())
}

/// A member's page as others find it: none, if only its own machine gets there. Each would find its
/// own in its place.
pub fn page_for_others<'a>(http: &'a str, address: &str) -> Option<&'a str> {
    let page = Reached::parse(http).ok()?;
    (is_here(address) || !page.is_loopback()).then_some(http)
}

/// The members' addresses in the order in which an invitation link lists them: starting with the
/// member that has the consensus key `own`, and without those that other machines cannot reach.
pub fn addresses_for_link(file: &CommitteeFile, own: Option<PublicKey>) -> Vec<String> {
    let position = file.committee.members.iter().position(|member| Some(member.consensus_key) == own);
    let mut addresses = file.addresses.clone();
    addresses.rotate_left(position.unwrap_or(0));
    addresses.retain(|address| Reached::parse(address).is_ok());
    if !addresses.iter().all(|address| is_here(address)) {
        addresses.retain(|address| !is_here(address));
    }
    addresses
}

/// What is wrong with a demonstration cluster that is not on one machine alone. Members compare the
/// cluster's name, which does not show them what the one who made the file wrote into it.
pub fn open_demo(file: &CommitteeFile) -> Option<&'static str> {
    let is_open = file.committee.demo && !file.addresses.iter().all(|address| is_here(address));
    is_open
        .then_some("its committee file says `demo = true`: everybody who reaches a replica can make it lie")
}
