//! The `[limits]` section of `config/config.toml`.

use crate::process::Identity;
use outvote_ledger::Application;
use outvote_util::words::{duration_text, parse_duration};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The keys that the generated file does not contain, because their default is the application's.
pub(super) const LIMIT_KEYS: &[(&str, &str)] = &[(
    "forget_after",
    "The age, such as \"30d\", by which old commands and deleted data are erased from this replica's \
     files, or \"never\". The current state stays. Defaults to the application's choice. \
     The `status` command shows the age in force.",
)];

/// The `[limits]` section of the configuration, which limits memory, connections and disk use.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct LimitSettings {
    /// The maximum number of client connections.
    pub client_connections: usize,
    /// The rate limit for one client connection, in signatures per second. Above this rate, the
    /// replica pauses reading from the connection. A query counts as up to 4 signatures, and a
    /// lookup as 20.
    pub client_signatures_per_second: u32,
    /// The maximum number of requests that wait to be ordered. Further requests wait for their
    /// turn.
    pub pool_requests: usize,
    /// The size of the state database's cache, in MiB.
    pub database_cache_mib: usize,
    /// The number of blocks to retain for receipts and for block streams that lag behind. 0 retains
    /// all blocks.
    pub retain_blocks: u64,
    /// The size of one segment file of the write-ahead log, in MiB.
    pub log_segment_mib: u64,
    /// When old commands and deleted data are erased. `None` leaves that to
    /// [`Application::forget_after`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forget_after: Option<ForgetAfter>,
}

/// The value of `limits.forget_after`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "toml::Value", into = "String")]
#[non_exhaustive]
pub enum ForgetAfter {
    /// The history stays, however old it is.
    Never,
    /// The history is erased before it reaches this age, which counts as at least a second.
    Age(Duration),
}

impl TryFrom<toml::Value> for ForgetAfter {
    type Error = String;

    fn try_from(value: toml::Value) -> Result<Self, String> {
        match value.as_str() {
            Some("never") => Ok(Self::Never),
            text => text.and_then(parse_duration).map(Self::Age).ok_or_else(|| {
                format!(
                    "limits.forget_after cannot be {value}: write \"never\", or a positive number with d (days), \
                     h, m (minutes) or s, such as \"30d\""
                )
            }),
        }
    }
}

impl From<ForgetAfter> for String {
    fn from(value: ForgetAfter) -> Self {
        match value {
            ForgetAfter::Never => "never".into(),
            ForgetAfter::Age(age) => duration_text(age),
        }
    }
}

impl LimitSettings {
    /// Returns the age by which this replica erases its history, if it does.
    pub(crate) fn history_age(&self, application: &dyn Application, identity: &Identity) -> Option<Duration> {
        let age = match self.forget_after {
            Some(ForgetAfter::Never) => None,
            Some(ForgetAfter::Age(age)) => Some(age),
            None => {
                // A successor is not a new cluster to its users, so the earliest committee counts.
                let earliest = identity.handovers.last().map(|handover| &handover.record.committee);
                application.forget_after(earliest.unwrap_or(identity.lineage.first()).initial_rules())
            }
        };
        age.map(|age| age.max(Duration::from_secs(1)))
    }
}

impl Default for LimitSettings {
    fn default() -> Self {
        Self {
            client_connections: 1024,
            client_signatures_per_second: 20_000,
            pool_requests: 8_192,
            database_cache_mib: 32,
            retain_blocks: 0,
            log_segment_mib: 16,
            forget_after: None,
        }
    }
}
