//! The URL at which other people open a replica's web app.

use super::sections::Network;
use crate::host_setting::{self, has_scheme, link_prefix};
use std::net::{IpAddr, SocketAddr};
use url::{Host, Url};

/// The web app's URL for people on other machines, or `None` if only this machine can open it.
/// `address` is the replica's own `HOST:PORT` in the committee file.
///
/// The first entry of `network.http_hosts` decides. A full URL is used as it is. A host name is
/// assumed to be behind an HTTPS proxy, unless it is the replica's own host and the web server
/// accepts connections from other machines.
#[must_use]
pub fn public_url(network: &Network, address: &str) -> Option<String> {
    let listen = network.http;
    let own_url = host_setting::parse(address);
    let own_host = own_url.as_ref().and_then(Url::host);
    let is_exposed = !listen.ip().is_loopback();
    let entries = network.http_hosts.iter().filter(|entry| !entry.trim().eq_ignore_ascii_case("localhost"));
    let mut urls = entries.filter_map(|entry| Some((host_setting::parse(entry)?, has_scheme(entry))));
    // An installed app has a scheme of its own, which other people cannot open.
    match urls.find(|(url, _)| matches!(url.scheme(), "http" | "https")) {
        Some((url, has_scheme)) => {
            let host = url.host_str()?;
            let is_own = url.port().map_or(url.host() == own_host, |port| port == listen.port());
            let is_direct = !has_scheme && is_exposed && is_own && url.path() == "/";
            Some(if is_direct { format!("http://{host}:{}", listen.port()) } else { link_prefix(&url) })
        }
        None if !is_exposed => None,
        None if !listen.ip().is_unspecified() => Some(format!("http://{listen}")),
        // The web server refuses host names that are not listed, so only an IP address works.
        None => {
            let ip = match own_host? {
                Host::Ipv4(ip) => IpAddr::V4(ip),
                Host::Ipv6(ip) => IpAddr::V6(ip),
                Host::Domain(_) => return None,
            };
            (!ip.is_loopback()).then(|| format!("http://{}", SocketAddr::new(ip, listen.port())))
        }
    }
}
