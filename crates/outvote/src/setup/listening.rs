//! Changes the addresses on which a replica listens, and keeps the rest of its settings file.

use outvote_node::{NodeDir, NodeError, Settings};
use outvote_util::fs::atomic_file;
use outvote_util::fs::text_file::{self, TextFileError};
use std::io;
use std::net::SocketAddr;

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

/// Makes a replica listen on the port of its `new` public address, unless the `old` one had the
/// same port. A router may forward that port to another, which then stays.
pub(super) fn follow_port(dir: &NodeDir, old: &str, new: &str) -> Result<(), NodeError> {
    let port_of = |address: &str| address.rsplit_once(':')?.1.parse::<u16>().ok();
    let Some(port) = port_of(new).filter(|port| port_of(old) != Some(*port)) else { return Ok(()) };
    let network = Settings::load_with(&dir.config(), [])?.network;
    set_listen_addresses(dir, SocketAddr::new(network.listen.ip(), port), network.http)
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
