//! The `[backup]` section of `config/config.toml`.
//!
//! Remove this section before you downgrade to a release without backups, because such a release
//! rejects the section.

use crate::process::NodeError;
use crate::start::config::ConfigFile;
use crate::start::environment;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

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
    /// Reads the section from a configuration file and the environment, if either has it.
    ///
    /// # Errors
    /// Fails if the configuration cannot be read or is invalid.
    pub fn load(path: &Path) -> Result<Option<Self>, NodeError> {
        Ok(ConfigFile::load(path, environment::settings()?)?.backup)
    }

    pub(in crate::start) fn check(&self) -> Result<(), String> {
        let rule = "backup.dir must be an absolute path, such as \"/mnt/backup/outvote\"";
        if self.dir.is_absolute() { Ok(()) } else { Err(rule.into()) }
    }
}
