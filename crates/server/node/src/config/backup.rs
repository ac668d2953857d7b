//! The `[backup]` section of `config/config.toml`.
//!
//! Remove this section before you downgrade to a release without backups, because such a release
//! rejects the section.

use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The keys of the section and their descriptions. The generated file does not contain them,
/// because older programs reject an unknown section.
pub const BACKUP_KEYS: &[(&str, &str)] = &[
    (
        "dir",
        "The absolute path of a directory, ideally on another disk, in which the replica keeps a daily backup.",
    ),
    ("allow_readable", "If true, backups may go to a file system without permissions, such as exFAT."),
];

/// The owner's choices for one backup. [`BackupConfig`] has the same ones for every backup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Options {
    /// Accepts a directory that other users can read.
    pub allow_readable: bool,
}

/// The settings of the daily backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct BackupConfig {
    /// The backup directory.
    pub dir: PathBuf,
    /// Stored settings may have this key, which has no effect.
    #[serde(default, skip_serializing, rename = "without_client_keys")]
    _retired: bool,
    /// Accepts a directory that other users can read, such as one on an exFAT disk.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_readable: bool,
}

impl BackupConfig {
    /// Creates the settings for a daily backup in `dir`, which must be an absolute path.
    #[must_use]
    pub const fn new(dir: PathBuf) -> Self {
        Self { dir, _retired: false, allow_readable: false }
    }

    pub(crate) fn check(&self) -> Result<(), String> {
        let rule = "backup.dir must be an absolute path, such as \"/mnt/backup/outvote\"";
        if self.dir.is_absolute() { Ok(()) } else { Err(rule.into()) }
    }
}

impl Options {
    /// Returns the choices in the settings.
    #[must_use]
    pub const fn of(config: &BackupConfig) -> Self {
        Self { allow_readable: config.allow_readable }
    }
}
