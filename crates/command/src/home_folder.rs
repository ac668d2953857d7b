//! Selects the directory that a command works on (`--home`): a replica directory, or the directory
//! of a whole cluster.

use crate::connection::are_deserted;
use crate::failure::Failure;
use crate::files;
use clap::Args;
use outvote::{CommitteeFile, Home, load_committee};
use outvote_crypto::Lineage;
use outvote_crypto::shell::shell_word;
use outvote_session::committee_file::machine_names;
use outvote_session::{borders, handovers_in};
use outvote_types::handover::origin_of;
use outvote_types::{Digest, Handovers, Origin};
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

/// The default directory of the demo.
pub const DEFAULT_HOME: &str = "outvote-demo";
/// The default directory that `outvote join` creates.
pub const GUEST_HOME: &str = "outvote-chat";
/// The path of the installed committee file in a cluster directory, and in a replica directory.
const OF_CLUSTER: &str = "committee.toml";
const OF_REPLICA: &str = "config/committee.toml";
/// The paths at which a replica and the command-line client save later committees.
const KEPT_BY_REPLICA: &str = "data/committee.toml";
const KEPT_BY_COMMANDS: &str = "client/committee.toml";

/// The directory that a command works on.
#[derive(Clone, Debug, Args)]
pub struct HomeFolder {
    /// A replica directory, or the directory of a demo or test network.
    #[arg(long, env = "OUTVOTE_HOME", default_value = DEFAULT_HOME)]
    pub home: PathBuf,
}

impl Default for HomeFolder {
    fn default() -> Self {
        let home = std::env::var_os("OUTVOTE_HOME").filter(|home| !home.is_empty());
        Self { home: expanded(home.unwrap_or_else(|| DEFAULT_HOME.into()).into()) }
    }
}

/// The default directory for commands that talk to a cluster: the one that `outvote join` created
/// here, unless the demo is running here too.
pub fn default_client_home() -> &'static str {
    let demo = HomeFolder { home: DEFAULT_HOME.into() };
    let is_demo_running = || demo.committee().is_ok_and(|file| !are_deserted(&file.addresses));
    let has_joined = Path::new(GUEST_HOME).join(OF_CLUSTER).is_file();
    if has_joined && !is_demo_running() { GUEST_HOME } else { DEFAULT_HOME }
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

impl HomeFolder {
    /// The directory that a command which talks to a cluster uses without `--home`.
    pub fn for_clients() -> Self {
        if is_set("OUTVOTE_HOME") { Self::default() } else { Self { home: default_client_home().into() } }
    }

    /// Returns true if a committee file has been installed in this directory.
    pub fn has_committee(&self) -> Result<bool, Failure> {
        Ok(files::is_there(&self.home.join(OF_CLUSTER))? || files::is_there(&self.home.join(OF_REPLICA))?)
    }

    /// The IDs of this cluster and of the earlier clusters whose state it took over.
    pub fn cluster_ids(&self) -> Result<Vec<Digest>, Failure> {
        let mut clusters = vec![self.committee()?.committee.cluster_id()];
        clusters.extend(self.handovers().iter().map(|handover| handover.record.committee.cluster_id()));
        Ok(clusters)
    }

    /// Returns the latest committee that the files in this directory prove.
    pub fn committee(&self) -> Result<CommitteeFile, Failure> {
        Ok(proven_at(&self.committee_path()?)?.file.clone())
    }

    /// Returns the handovers from earlier clusters, latest first. The list is empty unless the
    /// cluster started from a snapshot.
    pub fn handovers(&self) -> Handovers {
        let text = self.given_path().and_then(|path| committee_text(&path));
        text.map(|text| handovers_in(&text)).unwrap_or_default()
    }

    /// Returns the point from which the application's block numbers continue.
    pub fn origin(&self) -> Origin {
        origin_of(&self.handovers())
    }

    /// Returns each replica's machine name, if the committee file has one.
    pub fn machine_names(&self) -> Vec<String> {
        let text = self.committee_path().and_then(|path| committee_text(&path));
        text.map(|text| machine_names(&text)).unwrap_or_default()
    }

    /// Returns the path of the latest committee file whose proof chain includes the installed
    /// committee (H12). If two files have the same committee, the more recently written one wins,
    /// because it has the newer addresses.
    pub fn committee_path(&self) -> Result<PathBuf, Failure> {
        let given = self.given_path()?;
        let of_replicas = self.homes().into_iter().map(|home| home.join(KEPT_BY_REPLICA));
        let kept: Vec<_> = of_replicas.chain([self.kept_path()]).filter(|path| path.is_file()).collect();
        if kept.is_empty() {
            return Ok(given);
        }
        // Return an invalid file unchanged, so that the caller reports the error when reading it.
        let Ok(known) = proven_at(&given) else { return Ok(given) };
        let known = &known.lineage;
        let proven = kept.into_iter().filter_map(|path| {
            let lineage = &proven_at(&path).ok()?.lineage;
            let is_later = lineage.committee(known.epoch()) == Some(known.present());
            is_later.then(|| (lineage.epoch(), written_at(&path), path))
        });
        Ok(proven.fold((known.epoch(), written_at(&given), given), Ord::max).2)
    }

    /// Returns the path at which commands save the committee after following a membership change.
    pub fn kept_path(&self) -> PathBuf {
        self.home.join(KEPT_BY_COMMANDS)
    }

    /// Returns the possible replica directories: this directory and its `replica-*` subdirectories.
    pub fn homes(&self) -> Vec<PathBuf> {
        let entries = std::fs::read_dir(&self.home).into_iter().flatten().flatten();
        let within = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with("replica-"));
        let mut homes: Vec<_> = within.map(|entry| entry.path()).chain([self.home.clone()]).collect();
        homes.sort();
        homes
    }

    /// Returns the path of the committee file that was installed in this cluster or replica
    /// directory.
    fn given_path(&self) -> Result<PathBuf, Failure> {
        for path in [self.home.join(OF_CLUSTER), self.home.join(OF_REPLICA)] {
            if files::is_there(&path)? {
                return Ok(path);
            }
        }
        let home = self.home.display();
        let others = self.others_nearby();
        Err(Failure::usage(if Home::new(&self.home).config().is_file() {
            format!(
                "{home} has no config/committee.toml yet: install the file that `outvote committee create` made for all members"
            )
        } else if !others.is_empty() {
            format!(
                "no committee.toml in {home} or its config folder, but there is one nearby: {}",
                how_to_name(&others)
            )
        } else {
            format!(
                "no committee.toml in {home} or its config folder: start `outvote demo`, or name the right folder with --home"
            )
        }))
    }

    /// Fails if a directory of another cluster exists next to this one. Commands that create a key
    /// without an explicit `--home` call this, because a user who later looks in the other
    /// directory would not find the key.
    pub fn check_it_is_the_only_one(&self) -> Result<(), Failure> {
        let cluster =
            |path: &Path| Self { home: path.into() }.committee().ok().map(|file| file.committee.cluster_id());
        let own = self.committee()?.committee.cluster_id();
        let mut others = self.others_nearby();
        others.retain(|other| cluster(other).is_some_and(|other| other != own));
        if others.is_empty() {
            return Ok(());
        }
        others.push(self.home.clone());
        Err(Failure::usage(format!(
            "there is more than one chat here, and a new key belongs to one of them: {}",
            how_to_name(&others)
        )))
    }

    /// Returns the other replica directories in the working directory, and the working directory
    /// itself if it has a committee file.
    fn others_nearby(&self) -> Vec<PathBuf> {
        let names = std::fs::read_dir(".")
            .into_iter()
            .flatten()
            .flatten()
            .map(|entry| PathBuf::from(entry.file_name()));
        let mut found: Vec<PathBuf> =
            names.filter(|home| *home != self.home && home.join(OF_REPLICA).is_file()).collect();
        found.sort();
        if [OF_CLUSTER, OF_REPLICA].iter().any(|file| Path::new(file).is_file()) {
            found.push(".".into());
        }
        found
    }

    /// Returns the directory that contains the users' key files.
    pub fn identities(&self) -> PathBuf {
        self.home.join("client/identities")
    }

    /// Returns the directory's path.
    pub fn path(&self) -> &Path {
        &self.home
    }
}

/// Returns the point from which the application's block numbers continue, given a committee file or
/// its directory.
pub fn origin_in(committee: &Path) -> Origin {
    let path = if committee.is_dir() { &committee.join(OF_CLUSTER) } else { committee };
    origin_of(&committee_text(path).map(|text| handovers_in(&text)).unwrap_or_default())
}

/// Returns the chain of committees that a committee file proves. `committee` may also be the file's
/// directory.
///
/// # Errors
/// Fails if the file is not a committee file, or if its proofs are invalid.
pub fn lineage_at(committee: &Path) -> Result<Lineage, Failure> {
    Ok(proven_at(committee)?.lineage.clone())
}

/// A committee file whose proofs have been verified.
pub(crate) struct Proven {
    text: String,
    pub(crate) file: CommitteeFile,
    pub(crate) lineage: Lineage,
}

/// Reads and verifies a committee file, given its path or directory. Commands call this repeatedly,
/// so the result is cached by the file's text.
pub(crate) fn proven_at(committee: &Path) -> Result<Arc<Proven>, Failure> {
    /// The cache, with one entry per file that this process has read.
    static CHECKED: Mutex<BTreeMap<PathBuf, Arc<Proven>>> = Mutex::new(BTreeMap::new());
    let path = if committee.is_dir() { &committee.join(OF_CLUSTER) } else { committee };
    // `load_committee` gives better error messages for common mistakes.
    let explained = |failure| load_committee(path).map_or_else(Failure::from, |_| failure);
    let text = committee_text(path).map_err(explained)?;
    let mut checked = CHECKED.lock().unwrap_or_else(PoisonError::into_inner);
    // Compare by text instead of path, because all replicas of a demo have identical files.
    if let Some(proven) = checked.values().find(|proven| proven.text == text) {
        return Ok(Arc::clone(proven));
    }
    let (file, lineage) = CommitteeFile::parse_with_lineage(&text)
        .map_err(|error| explained(Failure::usage(format!("{}: {error}", path.display()))))?;
    let proven = Arc::new(Proven { text, file, lineage });
    checked.insert(path.into(), Arc::clone(&proven));
    Ok(proven)
}

/// Reads a committee file, with a size limit that allows for the proofs added by each membership
/// change.
pub fn committee_text(path: &Path) -> Result<String, Failure> {
    files::read(path, borders::MAX_CHARACTERS as u64)
}

/// Returns a file's modification time, or `None` if it does not exist.
pub(crate) fn written_at(path: &Path) -> Option<SystemTime> {
    std::fs::metadata(path).and_then(|file| file.modified()).ok()
}

/// Formats a hint on how to select one of these directories.
fn how_to_name(homes: &[PathBuf]) -> String {
    let options: Vec<String> = homes.iter().map(|home| format!("`--home {}`", shell_word(home))).collect();
    format!("say {}, or set OUTVOTE_HOME", options.join(" or "))
}
