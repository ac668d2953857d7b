//! `config/config.toml`: every key documented, with a default and a reason; unknown keys are
//! refused with a suggestion.

use super::config_keys::{self, explain};
use super::environment;
use super::text_file::read_of_home;
use crate::process::NodeError;
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;
use std::path::Path;
use toml::Table;

/// A replica's local configuration. No choice in it can break agreement.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct NodeConfig {
    /// Addresses to listen on.
    pub network: Network,
    /// How batches are cut.
    pub batch: BatchConfig,
    /// Timeouts.
    pub timeouts: Timeouts,
    /// Bounds on memory and connections.
    pub limits: Limits,
    /// What is logged.
    pub log: LogConfig,
}

/// `[network]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Network {
    /// Where this replica listens for replicas and clients; `committee.toml` says where they dial.
    pub listen: SocketAddr,
    /// Where the page, the API and the metrics are served.
    pub http: SocketAddr,
    /// Host names, besides the loopback ones, under which the page may be reached.
    pub http_hosts: Vec<String>,
}

/// `[batch]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct BatchConfig {
    /// A batch is cut when it holds this many requests.
    pub count_max: usize,
    /// Under load a batch may hold so many times as much.
    pub growth: usize,
    /// Bytes in a batch at most.
    pub bytes_max: usize,
    /// How long a batch waits for more while others are under way, microseconds.
    pub linger_us: u64,
}

/// `[timeouts]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Timeouts {
    /// The base of the view timeout, milliseconds.
    pub view_ms: u64,
}

/// `[limits]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Limits {
    /// Client connections at most.
    pub client_connections: usize,
    /// Signatures that one client connection may bring in a second; beyond it reading pauses. A
    /// question counts as 4 at most, a lookup as 20.
    pub client_signatures_per_second: u32,
    /// Requests waiting for their order at most; more are refused as busy.
    pub pool_requests: usize,
    /// The state database's cache, MiB.
    pub database_cache_mib: usize,
    /// Blocks kept for receipts and late followers; 0 keeps all.
    pub retain_blocks: u64,
    /// The length of a file of the log, MiB.
    pub log_segment_mib: u64,
}

/// `[log]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LogConfig {
    /// A filter as `tracing` understands it, such as `info` or `outvote_node=debug,warn`.
    pub level: String,
    /// `text` or `json`.
    pub format: LogFormat,
}

/// How log lines look.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// For people.
    Text,
    /// One JSON object a line.
    Json,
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

impl Default for Limits {
    fn default() -> Self {
        Self {
            client_connections: 1024,
            client_signatures_per_second: 20_000,
            pool_requests: 8_192,
            database_cache_mib: 32,
            retain_blocks: 0,
            log_segment_mib: 16,
        }
    }
}

impl Default for LogConfig {
    fn default() -> Self {
        Self { level: "info".into(), format: LogFormat::Text }
    }
}

impl NodeConfig {
    /// The commented file with all defaults, but these two addresses.
    #[must_use]
    pub fn commented(listen: SocketAddr, http: SocketAddr) -> String {
        let network = Network { listen, http, ..Network::default() };
        config_keys::commented(&Self { network, ..Self::default() }.values())
    }

    /// As a file has it.
    pub(super) fn values(&self) -> Table {
        // There is nothing in it that TOML does not know.
        Table::try_from(self).unwrap_or_default()
    }

    /// Reads and checks a file. An environment variable `OUTVOTE_SECTION__KEY`, such as
    /// `OUTVOTE_TIMEOUTS__VIEW_MS=800`, goes before the file's key, unless it is empty.
    ///
    /// # Errors
    /// When the file cannot be read, is not TOML, has an unknown key or a value out of its range;
    /// the error names the file, the line and the cure. The same for the variables.
    pub fn load(path: &Path) -> Result<Self, NodeError> {
        Self::load_with(path, environment::settings()?)
    }

    /// As [`Self::load`], with these variables as the environment.
    ///
    /// # Errors
    /// As [`Self::load`].
    pub fn load_with(
        path: &Path,
        variables: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Self, NodeError> {
        let text = read_of_home(path, |source| NodeError::Read { path: path.into(), source })?;
        let config = Self::parse(&text, path)?;
        environment::overridden(config, &text, variables)
    }

    /// Parses the text of `path`.
    ///
    /// # Errors
    /// As [`Self::load`].
    pub fn parse(text: &str, path: &Path) -> Result<Self, NodeError> {
        let config: Self = toml::from_str(text).map_err(|error| {
            let line =
                error.span().map_or(1, |span| text[..span.start.min(text.len())].matches('\n').count() + 1);
            NodeError::Config { path: path.into(), line, message: explain(error.message()) }
        })?;
        config.check().map_err(|message| NodeError::Config { path: path.into(), line: 0, message })?;
        Ok(config)
    }

    /// Whether each value lies in its range; if not, which one has to.
    pub(crate) fn check(&self) -> Result<(), String> {
        let rules: &[(bool, &str)] = &[
            (
                (1..=outvote_types::limits::MAX_REQUESTS_PER_BATCH).contains(&self.batch.count_max),
                "batch.count_max must lie between 1 and 4096",
            ),
            ((1..=4096).contains(&self.batch.growth), "batch.growth must lie between 1 and 4096"),
            (
                (1024..=outvote_types::limits::MAX_BATCH_BYTES).contains(&self.batch.bytes_max),
                "batch.bytes_max must lie between 1024 and 4194304",
            ),
            (
                (50..=10_000).contains(&self.timeouts.view_ms),
                "timeouts.view_ms must lie between 50 and 10000",
            ),
            (self.limits.client_connections > 0, "limits.client_connections must be at least 1"),
            (
                self.limits.client_signatures_per_second >= 100,
                "limits.client_signatures_per_second must be at least 100",
            ),
            (self.limits.pool_requests >= 1024, "limits.pool_requests must be at least 1024"),
            (
                (1..=4096).contains(&self.limits.database_cache_mib),
                "limits.database_cache_mib must lie between 1 and 4096",
            ),
            (
                (1..=1024).contains(&self.limits.log_segment_mib),
                "limits.log_segment_mib must lie between 1 and 1024",
            ),
            (
                self.batch.linger_us <= self.timeouts.view_ms * 500,
                "batch.linger_us must be at most half of timeouts.view_ms, or a lingering leader looks dead",
            ),
        ];
        for (holds, message) in rules {
            if !holds {
                return Err((*message).into());
            }
        }
        Ok(())
    }
}
