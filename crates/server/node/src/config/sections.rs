//! The `[network]`, `[batch]`, `[timeouts]` and `[log]` sections of `config/config.toml`.

use serde::{Deserialize, Serialize};
use std::net::SocketAddr;

/// The `[network]` section of the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Network {
    /// The address on which this replica listens for replicas and clients. The address that they
    /// connect to is in `committee.toml`.
    pub listen: SocketAddr,
    /// The address that serves the web app, the HTTP API and the metrics.
    pub http: SocketAddr,
    /// The host names that the HTTP server accepts in addition to the loopback names.
    pub http_hosts: Vec<String>,
}

/// The `[batch]` section of the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct BatchConfig {
    /// A batch is closed when it contains this many requests.
    pub count_max: usize,
    /// The factor by which a batch may exceed `count_max` under load.
    pub growth: usize,
    /// The maximum size of a batch in bytes.
    pub bytes_max: usize,
    /// How long a batch waits for more requests while other batches are in flight, in microseconds.
    pub linger_us: u64,
}

/// The `[timeouts]` section of the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Timeouts {
    /// The base view timeout in milliseconds: how long a replica waits for progress before it
    /// suspects the leader.
    pub view_ms: u64,
}

/// The `[log]` section of the configuration, which controls diagnostic logging.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LogConfig {
    /// A `tracing` filter, such as `info` or `outvote_node=debug,warn`. Pass [`LogConfig::filter`]
    /// to your subscriber instead of this text.
    pub level: String,
    /// The output format: `text` or `json`.
    pub format: LogFormat,
}

/// The format of diagnostic log output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// Human-readable text.
    Text,
    /// One JSON object per line.
    Json,
}

#[cfg(feature = "http")]
impl Network {
    /// Checks that each entry of `http_hosts` can match a request. Loading the settings does not,
    /// so that every stored directory and backup opens.
    ///
    /// # Errors
    /// Returns a message that names the first useless entry and its likely correction.
    #[doc(hidden)]
    pub fn check_hosts(&self) -> Result<(), String> {
        for entry in &self.http_hosts {
            let is_separator = |sign: char| sign.is_whitespace() || sign == ',';
            let hosts: Vec<&str> = entry.split(is_separator).filter(|host| !host.is_empty()).collect();
            let is_host = |host: &str| crate::host_setting::parse(host).is_some();
            let advice = match hosts[..] {
                [_] if is_host(entry) => continue,
                [_, ..] if hosts.iter().all(|host| is_host(host)) => format!("did you mean {hosts:?}?"),
                _ => "write a host name without wildcards, such as \"app.example.org\", or a URL".into(),
            };
            return Err(format!("network.http_hosts has {entry:?}, which is not one host: {advice}"));
        }
        Ok(())
    }
}

impl Default for Network {
    fn default() -> Self {
        let listen = SocketAddr::from(([127, 0, 0, 1], 4100));
        Self { listen, http: SocketAddr::from(([127, 0, 0, 1], 4000)), http_hosts: Vec::new() }
    }
}

impl Default for BatchConfig {
    fn default() -> Self {
        Self { count_max: 50, growth: 16, bytes_max: 1 << 20, linger_us: 1_000 }
    }
}

impl Default for Timeouts {
    fn default() -> Self {
        Self { view_ms: 500 }
    }
}

impl Default for LogConfig {
    fn default() -> Self {
        Self { level: "info".into(), format: LogFormat::Text }
    }
}
