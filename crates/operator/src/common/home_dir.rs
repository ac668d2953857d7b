//! Selects the directory that a command works on (`--home`): a replica directory, or the directory
//! of a whole cluster.

use crate::common::failure::Failure;
use crate::common::program_name;
use crate::overlay::connector_of;
use clap::Args;
use outvote::{CommitteeFile, NodeDir};
use outvote_client_dir::ClientDir;
pub use outvote_client_dir::committee_file::{committee_text, lineage_at, origin_in};
use outvote_client_dir::connection::are_all_stopped;
use outvote_transport::Connector;
use outvote_types::{Handovers, SequenceOffset};
use outvote_util::shell::shell_word;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, OnceLock};

/// The default directory of the demo.
pub const DEFAULT_HOME: &str = "outvote-demo";
/// The default directory that `outvote gather` creates.
pub(crate) const GATHERED_HOME: &str =
    if cfg!(windows) { r"~\AppData\Local\outvote" } else { "~/.local/share/outvote" };
static GATHERED: LazyLock<PathBuf> = LazyLock::new(|| expanded(GATHERED_HOME.into()));

/// The directory that a command works on.
#[derive(Clone, Debug, Args)]
pub struct HomeDir {
    /// A replica directory. Commands for a whole cluster also accept the directory of a demo or
    /// test network.
    #[arg(long, env = "OUTVOTE_HOME", default_value = DEFAULT_HOME)]
    pub home: PathBuf,
    #[arg(skip)]
    connector: OnceLock<Connector>,
}

impl From<&HomeDir> for ClientDir {
    fn from(home_dir: &HomeDir) -> Self {
        home_dir.dir()
    }
}

impl Default for HomeDir {
    fn default() -> Self {
        let home = std::env::var_os("OUTVOTE_HOME").filter(|home| !home.is_empty());
        Self::new(expanded(home.unwrap_or_else(|| DEFAULT_HOME.into()).into()))
    }
}

/// The default directory for commands that work on an existing replica: the demo's, unless there is
/// no demo here and `outvote gather` has created a directory.
pub fn default_replica_home() -> &'static str {
    let is_gathered = !Path::new(DEFAULT_HOME).exists() && NodeDir::new(&*GATHERED).config().is_file();
    GATHERED.to_str().filter(|_| is_gathered).unwrap_or(DEFAULT_HOME)
}

/// The default directory for `outvote restore`: that of `outvote gather`, even though it is missing
/// after the loss of a disk. A replica that was set up in the demo's place comes first.
pub fn default_restore_home() -> &'static str {
    GATHERED.to_str().filter(|_| !NodeDir::new(DEFAULT_HOME).config().is_file()).unwrap_or(DEFAULT_HOME)
}

/// Returns true if an environment variable is set and not empty.
pub fn is_set(variable: impl AsRef<OsStr>) -> bool {
    std::env::var_os(variable).is_some_and(|value| !value.is_empty())
}

/// Expands a leading `~` to the user's home directory. Shells do not expand it in `--home=~/ada`,
/// in quotes, or in configuration and service files.
pub fn expanded(path: PathBuf) -> PathBuf {
    match (path.strip_prefix("~"), std::env::home_dir()) {
        (Ok(rest), Some(home)) => home.join(rest),
        _ => path,
    }
}

impl HomeDir {
    /// Refers to the directory at `home`, which need not exist yet.
    pub fn new(home: impl Into<PathBuf>) -> Self {
        Self { home: home.into(), connector: OnceLock::new() }
    }

    /// Returns true if a demo runs in its default directory, within the working directory.
    pub fn is_demo_running() -> bool {
        Self::new(DEFAULT_HOME).committee().is_ok_and(|file| !are_all_stopped(&file.addresses))
    }

    /// Returns the client's view of the directory, with the command's routes to the replicas.
    pub fn dir(&self) -> ClientDir {
        ClientDir::new(&self.home).through(self.connector().clone())
    }

    /// Returns the way in which the command reaches replicas. All its connections to key addresses
    /// share one endpoint.
    #[doc(hidden)]
    pub fn connector(&self) -> &Connector {
        self.connector.get_or_init(|| connector_of(self.home.clone()))
    }

    /// Returns the directory's path.
    pub fn path(&self) -> &Path {
        &self.home
    }

    /// See [`ClientDir::has_committee`].
    pub fn has_committee(&self) -> Result<bool, Failure> {
        Ok(self.dir().has_committee()?)
    }

    /// See [`ClientDir::committee`].
    pub fn committee(&self) -> Result<CommitteeFile, Failure> {
        Ok(self.dir().committee()?)
    }

    /// See [`ClientDir::committee_path`].
    pub fn committee_path(&self) -> Result<PathBuf, Failure> {
        Ok(self.dir().committee_path()?)
    }

    /// See [`ClientDir::handovers`].
    pub fn handovers(&self) -> Handovers {
        self.dir().handovers()
    }

    /// See [`ClientDir::origin`].
    pub fn origin(&self) -> SequenceOffset {
        self.dir().origin()
    }

    /// See [`ClientDir::machine_names`].
    pub fn machine_names(&self) -> Vec<String> {
        self.dir().machine_names()
    }

    /// See [`ClientDir::saved_committee_path`].
    pub fn saved_committee_path(&self) -> PathBuf {
        self.dir().saved_committee_path()
    }

    /// See [`ClientDir::replica_dirs`].
    pub fn homes(&self) -> Vec<PathBuf> {
        self.dir().replica_dirs()
    }

    /// Says how to choose a directory if one of another cluster exists next to this one. Check this
    /// before creating a key without an explicit `--home`, because a user who later looks in the
    /// other directory would not find the key.
    pub fn ambiguity_hint(&self) -> Result<Option<String>, Failure> {
        let cluster = |path: &Path| Self::new(path).committee().ok().map(|file| file.committee.cluster_id());
        let own = self.committee()?.committee.cluster_id();
        let mut others = others_nearby(&self.home);
        others.retain(|other| cluster(other).is_some_and(|other| other != own));
        if others.is_empty() {
            return Ok(None);
        }
        others.push(self.home.clone());
        Ok(Some(selection_hint(&others)))
    }

    /// Returns advice for a directory without a committee file, if it is a replica directory or if
    /// a directory nearby has such a file.
    pub fn existing_cluster_hint(&self) -> Option<String> {
        existing_cluster_hint(&self.home)
    }
}

/// Returns advice for a directory that has no committee file.
pub(crate) fn no_committee_hint(dir: &Path) -> String {
    existing_cluster_hint(dir).unwrap_or_else(|| match program_name::is_outvote() {
        true => "Start a demo with `outvote demo` or a cluster with `outvote gather`, or pass the right \
                 directory with --home"
            .into(),
        false => "Create a replica directory with `outvote gather` or `outvote init`, or pass the right \
             directory with --home"
            .into(),
    })
}

/// Returns advice if the configuration file `missing` was sought in the directory of a demo or test
/// network, and not in that of one of its replicas.
pub(crate) fn whole_cluster_hint(missing: &Path) -> Option<String> {
    let dir = missing.parent()?.parent()?;
    let mut homes = ClientDir::new(dir).replica_dirs();
    homes.retain(|home| NodeDir::new(home).config().is_file());
    let is_cluster = NodeDir::new(dir).config() == missing && !missing.exists() && !homes.is_empty();
    is_cluster.then(|| {
        let hint = selection_hint(&homes);
        format!("{} holds a whole cluster, but this command works on one replica. {hint}", dir.display())
    })
}

fn existing_cluster_hint(dir: &Path) -> Option<String> {
    if NodeDir::new(dir).config().is_file() {
        let hint = "Copy the file that `outvote committee create` made for all members to config/committee.toml. \
             If `outvote gather` was interrupted, run it again instead";
        return Some(hint.into());
    }
    let others = others_nearby(dir);
    (!others.is_empty())
        .then(|| format!("Another directory nearby has a committee file. {}", selection_hint(&others)))
}

/// Returns the replica directories in the working directory other than `own`, and the working
/// directory itself if it has a committee file.
fn others_nearby(own: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(".").into_iter().flatten().flatten();
    let names = entries.map(|entry| PathBuf::from(entry.file_name()));
    let mut found: Vec<_> =
        names.filter(|home| home != own && NodeDir::new(home).committee().is_file()).collect();
    found.sort();
    if ClientDir::new(".").has_committee().unwrap_or(false) {
        found.push(".".into());
    }
    found
}

/// Formats a hint on how to select one of these directories.
fn selection_hint(homes: &[PathBuf]) -> String {
    let options: Vec<String> = homes.iter().map(|home| format!("`--home {}`", shell_word(home))).collect();
    format!("Pass {}, or set OUTVOTE_HOME", options.join(" or "))
}
