//! Reads the `[blobs]` section of `config/config.toml`.

use super::config::ConfigFile;
use super::environment;
use crate::process::NodeError;
use crate::serving::BlobConfig;
use std::path::Path;

/// Reads the section from a configuration file and the environment.
///
/// # Errors
/// See [`NodeConfig::load`](super::NodeConfig::load).
pub fn load_blob_config(path: &Path) -> Result<BlobConfig, NodeError> {
    Ok(ConfigFile::load(path, environment::settings()?)?.blobs)
}
