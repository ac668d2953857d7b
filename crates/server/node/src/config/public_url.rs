//! The URL at which other people open a replica's web app.

use super::sections::Network;
use std::net::{IpAddr, SocketAddr};

/// The web app's URL for people on other machines, or `None` if only this machine can open it.
/// `address` is the replica's own `HOST:PORT` in the committee file.
///
/// The first entry of `network.http_hosts` decides. A full URL is used as it is. A host name is
/// assumed to be behind an HTTPS proxy, unless it is the replica's own host and the web server
/// accepts connections from other machines.
#[must_use]
pub fn public_url(network: &Network, address: &str) -> Option<String> {
    let listen = network.http;
    let own_host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    let is_exposed = !listen.ip().is_loopback();
    let mut entries = network.http_hosts.iter().map(|entry| entry.trim().trim_end_matches('/'));
    let is_usable = |entry: &&str| {
        let is_plain = |sign: char| sign.is_ascii_alphanumeric() || "-._~:/[]%".contains(sign);
        !entry.is_empty() && entry.chars().all(is_plain) && !entry.eq_ignore_ascii_case("localhost")
    };
    match entries.find(is_usable) {
        Some(url) if url.starts_with("https://") || url.starts_with("http://") => Some(url.into()),
        Some(host) if is_exposed && host.eq_ignore_ascii_case(own_host) => {
            Some(format!("http://{host}:{}", listen.port()))
        }
        Some(host) if is_exposed && host.ends_with(&format!(":{}", listen.port())) => {
            Some(format!("http://{host}"))
        }
        Some(host) => Some(format!("https://{host}")),
        None if !is_exposed => None,
        None if !listen.ip().is_unspecified() => Some(format!("http://{listen}")),
        // The web server refuses host names that are not listed, so only an IP address works.
        None => {
            let ip: IpAddr = own_host.trim_matches(['[', ']']).parse().ok()?;
            (!ip.is_loopback()).then(|| format!("http://{}", SocketAddr::new(ip, listen.port())))
        }
    }
}
