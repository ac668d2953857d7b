//! The schema of `config/config.toml`. Every key has a default and an explanation. Unknown keys are
//! rejected with a spelling suggestion.

use super::backup::BackupConfig;
use super::config_keys::{self, explain};
use super::environment;
use super::https_config::HttpsConfig;
use super::overlay_config::OverlayConfig;
use super::push_config::PushConfig;
use super::recovery_config::RecoveryConfig;
use super::text_file::read_of_home;
use crate::process::NodeError;
use crate::serving::BlobConfig;
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;
use std::path::Path;
use toml::Table;

/// A replica's local configuration. None of these settings can compromise the safety of consensus.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct NodeConfig {
    /// Addresses to listen on.
    pub network: Network,
    /// How requests are batched.
    pub batch: BatchConfig,
    /// Timeouts.
    pub timeouts: Timeouts,
    /// Limits on memory use and connections.
    pub limits: Limits,
    /// Settings for diagnostic logging.
    pub log: LogConfig,
}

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

/// The `[limits]` section of the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Limits {
    /// The maximum number of client connections.
    pub client_connections: usize,
    /// The rate limit for one client connection, in signatures per second. Above this rate, the
    /// replica pauses reading from the connection. A query counts as up to 4 signatures, and a
    /// lookup as 20.
    pub client_signatures_per_second: u32,
    /// The maximum number of requests that wait to be ordered. Further requests are refused as
    /// busy.
    pub pool_requests: usize,
    /// The size of the state database's cache, in MiB.
    pub database_cache_mib: usize,
    /// The number of blocks to retain for receipts and for block streams that lag behind. 0 retains
    /// all blocks.
    pub retain_blocks: u64,
    /// The size of one segment file of the write-ahead log, in MiB.
    pub log_segment_mib: u64,
}

/// The `[log]` section of the configuration, which controls diagnostic logging.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LogConfig {
    /// A `tracing` filter, such as `info` or `outvote_node=debug,warn`.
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
    /// Returns the text of a commented `config.toml` with the given addresses and default values
    /// for all other keys.
    #[must_use]
    pub fn commented(listen: SocketAddr, http: SocketAddr) -> String {
        let network = Network { listen, http, ..Network::default() };
        config_keys::commented(&Self { network, ..Self::default() }.values())
    }

    /// Converts the configuration to a TOML table.
    pub(super) fn values(&self) -> Table {
        // This cannot fail, because TOML can represent every field.
        Table::try_from(self).unwrap_or_default()
    }

    /// Reads and validates a configuration file. A non-empty environment variable
    /// `OUTVOTE_SECTION__KEY`, such as `OUTVOTE_TIMEOUTS__VIEW_MS=800`, overrides the corresponding
    /// key. If the file has an `[https]` section, its URL becomes the first entry of
    /// `network.http_hosts`.
    ///
    /// # Errors
    /// Fails if the file cannot be read, is not valid TOML, or has an unknown key or an
    /// out-of-range value. The error names the file and the line, and suggests a fix. Environment
    /// variables are validated in the same way.
    pub fn load(path: &Path) -> Result<Self, NodeError> {
        Self::load_with(path, environment::settings()?)
    }

    /// Like [`Self::load`], but uses `variables` instead of the process's environment.
    ///
    /// # Errors
    /// See [`Self::load`].
    pub fn load_with(
        path: &Path,
        variables: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Self, NodeError> {
        Ok(ConfigFile::load(path, variables)?.into_node_config())
    }

    /// Parses and validates a configuration. `path` is used only in error messages.
    ///
    /// # Errors
    /// See [`Self::load`].
    pub fn parse(text: &str, path: &Path) -> Result<Self, NodeError> {
        Ok(ConfigFile::parse(text, path)?.into_node_config())
    }

    /// Checks that every value is within its range. The error names the first invalid key and its
    /// range.
    pub(crate) fn check(&self) -> Result<(), String> {
        let rules: &[(bool, &str)] = &[
            (
                (1..=outvote_types::limits::MAX_REQUESTS_PER_BATCH).contains(&self.batch.count_max),
                "batch.count_max must be between 1 and 4096",
            ),
            ((1..=4096).contains(&self.batch.growth), "batch.growth must be between 1 and 4096"),
            (
                (1024..=outvote_types::limits::MAX_BATCH_BYTES).contains(&self.batch.bytes_max),
                "batch.bytes_max must be between 1024 and 4194304",
            ),
            ((50..=10_000).contains(&self.timeouts.view_ms), "timeouts.view_ms must be between 50 and 10000"),
            (self.limits.client_connections > 0, "limits.client_connections must be at least 1"),
            (
                self.limits.client_signatures_per_second >= 100,
                "limits.client_signatures_per_second must be at least 100",
            ),
            (self.limits.pool_requests >= 1024, "limits.pool_requests must be at least 1024"),
            (
                (1..=4096).contains(&self.limits.database_cache_mib),
                "limits.database_cache_mib must be between 1 and 4096",
            ),
            (
                (1..=1024).contains(&self.limits.log_segment_mib),
                "limits.log_segment_mib must be between 1 and 1024",
            ),
            (
                self.batch.linger_us <= self.timeouts.view_ms * 500,
                "batch.linger_us must be at most half of timeouts.view_ms, or a leader that waits to \
                 fill a batch appears to have failed",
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

/// All sections of the file. `NodeConfig` is a released type that cannot gain fields, so newer
/// sections exist only here.
#[derive(Clone, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct ConfigFile {
    network: Network,
    batch: BatchConfig,
    timeouts: Timeouts,
    limits: Limits,
    log: LogConfig,
    pub(super) backup: Option<BackupConfig>,
    pub(super) blobs: BlobConfig,
    pub(super) https: Option<HttpsConfig>,
    pub(super) overlay: Option<OverlayConfig>,
    pub(super) push: Option<PushConfig>,
    pub(super) recovery: RecoveryConfig,
}

impl ConfigFile {
    pub(super) fn load(
        path: &Path,
        variables: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Self, NodeError> {
        let text = read_of_home(path, |source| NodeError::Read { path: path.into(), source })?;
        environment::overridden(Self::parse(&text, path)?, &text, variables)
    }

    /// Reads the sections that `NodeConfig` cannot hold, which come from the file even for a node
    /// that was configured in code. Such a node needs no valid file unless it has one of them.
    pub(super) fn of_node(path: &Path) -> Result<Self, NodeError> {
        environment::settings().and_then(|variables| Self::load(path, variables)).or_else(|error| {
            let text = std::fs::read_to_string(path).unwrap_or_default();
            let is_needed = ["[backup]", "[blobs]", "[recovery]"].iter().any(|name| text.contains(name));
            if is_needed { Err(error) } else { Ok(Self::default()) }
        })
    }

    pub(super) fn parse(text: &str, path: &Path) -> Result<Self, NodeError> {
        let config: Self = toml::from_str(text).map_err(|error| {
            let line =
                error.span().map_or(1, |span| text[..span.start.min(text.len())].matches('\n').count() + 1);
            NodeError::Config { path: path.into(), line, message: explain(error.message()) }
        })?;
        config.check().map_err(|message| NodeError::Config { path: path.into(), line: 0, message })?;
        Ok(config)
    }

    pub(super) fn check(&self) -> Result<(), String> {
        self.clone().into_node_config().check()?;
        self.blobs.check()?;
        self.backup.as_ref().map_or(Ok(()), BackupConfig::check)?;
        self.push.as_ref().map_or(Ok(()), PushConfig::check)?;
        self.https.as_ref().map_or(Ok(()), HttpsConfig::check)
    }

    fn into_node_config(self) -> NodeConfig {
        let Self { mut network, batch, timeouts, limits, log, https, .. } = self;
        // The guard accepts these hosts, and invitation links lead to the first one.
        if let Some(url) = https.map(|https| https.host.url()) {
            // An entry with a path on this host is where a proxy serves the web app.
            let with_path = network.http_hosts.iter().find(|host| host.starts_with(&format!("{url}/")));
            let url = with_path.cloned().unwrap_or(url);
            network.http_hosts.retain(|host| *host != url);
            network.http_hosts.insert(0, url);
        }
        NodeConfig { network, batch, timeouts, limits, log }
    }
}
