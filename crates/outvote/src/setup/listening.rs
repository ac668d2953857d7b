//! Changes the addresses on which a replica listens, and keeps the rest of its settings file.

use outvote_node::{NodeDir, NodeError, Settings};
use outvote_util::fs::atomic_file;
use outvote_util::fs::text_file::{self, TextFileError};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// Sets `network.listen` and `network.http` in the directory's settings.
///
/// # Errors
/// Fails if the file cannot be read or written.
pub fn set_listen_addresses(dir: &NodeDir, listen: SocketAddr, http: SocketAddr) -> Result<(), NodeError> {
    let path = dir.config();
    let mut text = text_file::read_small(&path).map_err(|error| {
        let source = match error {
            TextFileError::System(source) => source,
            defect => io::Error::other(defect),
        };
        NodeError::Read { path: path.clone(), source }
    })?;
    for (key, address) in [("listen", listen), ("http", http)] {
        text = with_network_setting(&text, key, address);
    }
    // An unusual spelling of the section must not leave a file that no replica can read.
    Settings::parse(&text, &path)?;
    atomic_file::replace(&path, text.as_bytes(), 0o644).map_err(|source| NodeError::Write { path, source })
}

/// Makes a replica whose public address changes from `old` to `new` listen at the new one.
///
/// # Errors
/// Fails if the settings cannot be read or written.
pub fn follow_address(dir: &NodeDir, old: &str, new: &str) -> Result<(), NodeError> {
    let network = Settings::load_with(&dir.config(), [])?.network;
    let mut listen = network.listen;
    let (old_host, old_port) = old.rsplit_once(':').unwrap_or_default();
    let (new_host, new_port) = new.rsplit_once(':').unwrap_or_default();
    // A router may forward an unchanged port to another, which then stays.
    if let Some(port) = new_port.parse().ok().filter(|_| new_port != old_port) {
        listen.set_port(port);
    }
    if !new_host.eq_ignore_ascii_case(old_host) {
        listen.set_ip(interface_after_move(listen.ip(), ip_of(old_host), ip_of(new_host)));
    }
    if listen == network.listen { Ok(()) } else { set_listen_addresses(dir, listen, network.http) }
}

/// Returns `None` for a host name, which may resolve to IPv4 or IPv6.
fn ip_of(host: &str) -> Option<IpAddr> {
    let is_local = host.eq_ignore_ascii_case("localhost");
    if is_local { Some(Ipv4Addr::LOCALHOST.into()) } else { host.trim_matches(['[', ']']).parse().ok() }
}

/// Chooses the IP address to listen on. Any single interface but loopback belonged to the old host,
/// and a machine behind NAT does not own its public address, so all interfaces take its place.
fn interface_after_move(current: IpAddr, old: Option<IpAddr>, new: Option<IpAddr>) -> IpAddr {
    let covers_new = current.is_unspecified() && (current.is_ipv6() || new.is_some_and(|ip| ip.is_ipv4()));
    let is_behind_tunnel = current.is_loopback() && !old.is_some_and(|ip| ip.is_loopback());
    match new {
        _ if covers_new => current,
        Some(ip) if ip.is_loopback() => ip,
        _ if is_behind_tunnel => current,
        Some(IpAddr::V4(_)) => Ipv4Addr::UNSPECIFIED.into(),
        Some(IpAddr::V6(_)) | None => Ipv6Addr::UNSPECIFIED.into(),
    }
}

/// Replaces or adds one key of the section `[network]`.
fn with_network_setting(text: &str, key: &str, address: SocketAddr) -> String {
    let mut lines: Vec<&str> = text.lines().collect();
    let is_header = |line: &str| line.trim_start().starts_with('[');
    let is_network =
        |line: &str| is_header(line) && line.split(['[', ']']).nth(1).map(str::trim) == Some("network");
    let header = lines.iter().position(|line| is_network(line));
    let start = 1 + header.unwrap_or_else(|| {
        lines.push("[network]");
        lines.len() - 1
    });
    let setting = format!("{key} = \"{address}\"");
    let mut section = lines[start..].iter().take_while(|line| !is_header(line));
    let found = section.position(|line| line.split('=').next().map(str::trim) == Some(key));
    match found {
        Some(offset) => lines[start + offset] = &setting,
        None => lines.insert(start, &setting),
    }
    lines.join("\n") + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_is_replaced_or_added_in_its_own_section() {
        let set = |text: &str| with_network_setting(text, "listen", SocketAddr::from(([127, 0, 0, 1], 7)));
        let new = "[network]\nlisten = \"127.0.0.1:7\"\n";
        let https = "[https]\nlisten = \"[::]:443\"\n";
        assert_eq!(set(&format!("[network]\nlisten = \"[::]:1\"\n{https}")), format!("{new}{https}"));
        assert_eq!(set(&format!("[network]\n{https}")), format!("{new}{https}"));
        assert_eq!(set(https), format!("{https}{new}"));
    }
}
