//! The files of a local cluster, as created by `outvote testnet`.

use super::ClusterError;
use outvote_client::CommitteeFile;
use std::fs;
use std::path::{Path, PathBuf};

/// A directory that holds a replica directory for each member.
#[derive(Clone, Debug)]
pub struct ClusterFiles {
    /// The path.
    pub folder: PathBuf,
    /// Members and addresses.
    pub committee: CommitteeFile,
}

impl ClusterFiles {
    /// Returns the number of replicas.
    #[must_use]
    pub fn n(&self) -> usize {
        self.committee.committee.members.len()
    }

    /// Returns a replica's directory.
    #[must_use]
    pub fn home(&self, id: usize) -> PathBuf {
        self.folder.join(format!("replica-{id}"))
    }

    /// Returns a replica's log file. It is outside the replica directory, which may be wiped.
    #[must_use]
    pub fn log(&self, id: usize) -> PathBuf {
        self.folder.join(format!("replica-{id}.log"))
    }

    /// The committee as a file, for programs that are clients.
    #[must_use]
    pub fn committee_path(&self) -> PathBuf {
        self.folder.join("committee.toml")
    }

    /// Gives one replica its own committee file, for example with the addresses of proxies.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn show(&self, id: usize, seen: &CommitteeFile) -> Result<(), ClusterError> {
        let path = self.home(id).join("config/committee.toml");
        fs::write(&path, seen.to_toml()).map_err(|source| ClusterError::File { path, source })
    }

    /// Changes a setting in a replica's `config.toml`.
    ///
    /// # Errors
    /// Fails if the file cannot be rewritten or lacks the key.
    pub fn set(&self, id: usize, key: &str, value: &str) -> Result<(), ClusterError> {
        let path = self.home(id).join("config/config.toml");
        let changed = || {
            let missing = || std::io::Error::other(format!("it has no key {key}"));
            let text = with_setting(&fs::read_to_string(&path)?, key, value).ok_or_else(missing)?;
            fs::write(&path, text)
        };
        changed().map_err(|source| ClusterError::File { path: path.clone(), source })
    }

    /// Changes settings of all replicas.
    ///
    /// # Errors
    /// See [`Self::set`].
    pub fn set_all(&self, settings: &[(&str, String)]) -> Result<(), ClusterError> {
        let one = |id| settings.iter().try_for_each(|(key, value)| self.set(id, key, value));
        (0..self.n()).try_for_each(one)
    }

    /// Deletes a replica's data, but keeps its keys.
    ///
    /// # Errors
    /// Fails if the data cannot be removed.
    pub fn wipe(&self, id: usize) -> Result<(), ClusterError> {
        let path = self.home(id).join("data");
        fs::remove_dir_all(&path).map_err(|source| ClusterError::File { path, source })
    }

    /// MiB of a replica's log and of its database.
    #[must_use]
    pub fn disk_mib(&self, id: usize) -> (f64, f64) {
        let data = self.home(id).join("data");
        let log = bytes(&data.join("log"));
        let all = bytes(&data);
        let mib = |bytes: u64| bytes as f64 / (1 << 20) as f64;
        (mib(log), mib(all.saturating_sub(log)))
    }
}

/// Replaces a key's value in the text of a `config.toml`. Returns `None` if the key is missing.
#[must_use]
pub fn with_setting(text: &str, key: &str, value: &str) -> Option<String> {
    let is_key = |line: &str| line.split('=').next().map(str::trim) == Some(key);
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    *lines.iter_mut().find(|line| is_key(line))? = format!("{key} = {value}");
    Some(lines.join("\n") + "\n")
}

/// Returns the total size of a file or directory, skipping unreadable entries.
fn bytes(path: &Path) -> u64 {
    let Ok(about) = path.symlink_metadata() else { return 0 };
    if !about.is_dir() {
        return about.len();
    }
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    entries.map(|entry| bytes(&entry.path())).sum()
}
