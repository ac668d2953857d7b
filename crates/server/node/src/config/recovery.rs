//! The `[recovery]` section of `config/config.toml`.

use serde::{Deserialize, Serialize};

/// The keys of the section, which the generated file does not contain, and their descriptions.
pub(super) const RECOVERY_KEYS: &[(&str, &str)] = &[(
    "approve_rejoining",
    "False to approve by hand when a member that has lost its disk asks to rejoin with new keys. \
     Defaults to true.",
)];

/// How a replica helps other members after a failure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct RecoveryConfig {
    /// H34: whether to approve a restored member's new keys without asking the operator.
    ///
    /// Releases that lack this setting never approve automatically, so their operators must run
    /// `outvote committee approve`.
    pub approve_rejoining: bool,
}

impl Default for RecoveryConfig {
    fn default() -> Self {
        Self { approve_rejoining: true }
    }
}
