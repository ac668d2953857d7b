//! The `[backup]` section of `config/config.toml`.
//!
//! Remove this section before you downgrade to a release without backups, because such a release
//! rejects the section.

use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The keys of the section and their descriptions. The generated file does not contain them,
/// because older programs reject an unknown section.
pub const BACKUP_KEYS: &[(&str, &str)] = &[(
    "dir",
    "The absolute path of a directory, ideally on another disk, in which the replica keeps a daily backup.",
)];

/// The settings of the daily backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct BackupConfig {
    /// The backup directory.
    pub dir: PathBuf,
}

impl BackupConfig {
    /// Creates the settings for a daily backup in `dir`, which must be an absolute path.
    #[must_use]
    pub const fn new(dir: PathBuf) -> Self {
        Self { dir }
    }

    pub(in crate::start) fn check(&self) -> Result<(), String> {
        let rule = "backup.dir must be an absolute path, such as \"/mnt/backup/outvote\"";
        if self.dir.is_absolute() { Ok(()) } else { Err(rule.into()) }
    }
}
