//! The schema of `config/config.toml`. Every key has a default and an explanation. Unknown keys are
//! rejected with a spelling suggestion.

use super::backup::BackupConfig;
use super::disk::DiskConfig;
use super::environment;
use super::https::HttpsConfig;
use super::keys::{self, explain};
use super::limits::LimitSettings;
use super::overlay::OverlayConfig;
use super::recovery::RecoveryConfig;
use super::sections::{BatchConfig, LogConfig, Network, Timeouts};
#[cfg(feature = "http")]
use crate::host_setting;
use crate::process::{AppSections, NodeError};
use crate::serving::BlobConfig;
use crate::text_file::read_of_home;
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;
use std::path::Path;
use toml::Table;
use toml::de::{DeTable, Deserializer};

/// All of a replica's local settings, with one field for each section of `config/config.toml`. None
/// of them can compromise the safety of consensus.
///
/// Start from [`Settings::load`] or [`Settings::default`], change the fields that you need, and
/// pass the result to [`Node::with_settings`](crate::Node::with_settings).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct Settings {
    /// Addresses to listen on.
    pub network: Network,
    /// How requests are batched.
    pub batch: BatchConfig,
    /// Timeouts.
    pub timeouts: Timeouts,
    /// Limits on memory, connections and disk use.
    pub limits: LimitSettings,
    /// Settings for diagnostic logging.
    pub log: LogConfig,
    /// The daily backup, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backup: Option<BackupConfig>,
    /// How blobs are stored and maintained.
    pub blobs: BlobConfig,
    /// When the disk counts as full.
    pub disk: DiskConfig,
    /// The HTTPS server, which the operator commands or `outvote_https::enable` start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub https: Option<HttpsConfig>,
    /// NAT traversal, which the operator commands start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overlay: Option<OverlayConfig>,
    /// The sections that the application has registered, which [`Self::unchecked`] reads.
    #[serde(flatten, skip_deserializing)]
    pub(crate) app_sections: AppSections,
    /// How the replica helps other members after a failure.
    pub recovery: RecoveryConfig,
}

impl Settings {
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
        Self::read(path, environment::settings()?)
    }

    /// Like [`Self::load`], but uses `variables` instead of the process's environment.
    ///
    /// # Errors
    /// See [`Self::load`].
    pub fn load_with(
        path: &Path,
        variables: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Self, NodeError> {
        Self::read(path, variables.into_iter().collect())
    }

    fn read(path: &Path, variables: Vec<(String, String)>) -> Result<Self, NodeError> {
        let text = read_of_home(path, |source| NodeError::Read { path: path.into(), source })?;
        environment::overridden(Self::parse(&text, path)?, &text, variables).map(Self::with_https_host)
    }

    /// Parses and validates a configuration. `path` is used only in error messages.
    ///
    /// # Errors
    /// See [`Self::load`].
    pub fn parse(text: &str, path: &Path) -> Result<Self, NodeError> {
        let settings = Self::unchecked(text).map_err(|error| {
            let line =
                error.span().map_or(1, |span| text[..span.start.min(text.len())].matches('\n').count() + 1);
            NodeError::Config { path: path.into(), line, message: explain(error.message()) }
        })?;
        settings.check().map_err(|message| NodeError::Config { path: path.into(), line: 0, message })?;
        Ok(settings.with_https_host())
    }

    /// Parses a configuration without checking the ranges of its values.
    pub(super) fn unchecked(text: &str) -> Result<Self, toml::de::Error> {
        let mut file = DeTable::parse(text)?;
        let app_sections = AppSections::take_from(file.get_mut())?;
        Ok(Self { app_sections, ..Self::deserialize(Deserializer::from(file))? })
    }

    /// Returns the text of a commented `config.toml` with the given addresses and default values
    /// for all other keys.
    #[doc(hidden)]
    #[must_use]
    pub fn commented(listen: SocketAddr, http: SocketAddr) -> String {
        let network = Network { listen, http, ..Network::default() };
        keys::commented(&Self { network, ..Self::default() }.values())
    }

    /// Converts the settings to a TOML table.
    pub(super) fn values(&self) -> Table {
        // This cannot fail, because TOML can represent every field.
        Table::try_from(self).unwrap_or_default()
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
        if let Some((_, message)) = rules.iter().find(|(holds, _)| !holds) {
            return Err((*message).into());
        }
        self.blobs.check()?;
        self.backup.as_ref().map_or(Ok(()), BackupConfig::check)?;
        self.app_sections.check()?;
        self.https.as_ref().map_or(Ok(()), HttpsConfig::check)
    }

    /// Puts the HTTPS URL first among the accepted hosts, because links lead to the first one.
    #[cfg_attr(not(feature = "http"), allow(unused_mut, reason = "only the HTTP server has hosts"))]
    pub(crate) fn with_https_host(mut self) -> Self {
        #[cfg(feature = "http")]
        if let Some(url) = self.https.as_ref().map(|https| https.host.url()) {
            let hosts = &mut self.network.http_hosts;
            // An entry with a path on this host is where a proxy serves the web app.
            let full = hosts.iter().filter(|entry| host_setting::has_scheme(entry));
            let mut prefixes =
                full.filter_map(|entry| Some(host_setting::link_prefix(&host_setting::parse(entry)?)));
            let with_path = prefixes.find(|prefix| prefix.starts_with(&format!("{url}/")));
            let url = with_path.unwrap_or(url);
            hosts.retain(|host| *host != url);
            hosts.insert(0, url);
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Settings, String> {
        Settings::parse(text, Path::new("config.toml")).map_err(|error| error.to_string())
    }

    #[test]
    fn all_sections_survive_printing() {
        let text = "log.level = 'verbose'\nbackup.dir = '/b'\nblobs.capacity = '1 KiB'\nhttps.host = 'a.test'\n\
                    overlay.mdns = true\nrecovery.approve_rejoining = false";
        let settings = parse(text).unwrap();
        assert_eq!(settings.blobs.capacity, 1024);
        assert_eq!(parse(&toml::to_string(&settings).unwrap()).unwrap(), settings);
        assert_eq!(settings.network.http_hosts, ["https://a.test"]);
    }

    #[test]
    fn the_age_of_forgetting_needs_a_unit_and_survives_printing() {
        for value in ["never", "30d", "36h", "90s"] {
            let settings = parse(&format!("limits.forget_after = '{value}'")).unwrap();
            let printed = toml::to_string(&settings).unwrap();
            assert!(printed.contains(&format!("forget_after = \"{value}\"")), "{printed}");
        }
        for value in ["30", "'30'", "'0d'", "''", "'1M'", "'-1d'", "'3é'", "'999999999999999999d'", "false"]
        {
            let error = parse(&format!("limits.forget_after = {value}")).unwrap_err();
            assert!(error.contains("such as \"30d\""), "{error}");
        }
    }

    #[test]
    fn a_name_in_the_wrong_place_is_reported_with_its_right_place() {
        for (text, advice) in [
            ("[log]\nbackup.dir = '/b'", "write [backup] on a line of its own"),
            ("[log]\ndir = '/b'", "it belongs in the section [backup]"),
            ("listen = ''", "it belongs in the section [network] or [https]"),
            ("[https]\nhosts = ''", "did you mean `host`?"),
            ("[backups]", "did you mean `backup`?"),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.contains(advice), "{error}");
        }
    }
}
