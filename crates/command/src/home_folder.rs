//! Which folder a command works on: a replica's home, or the folder of a whole cluster.

use crate::failure::Failure;
use crate::files::{self, CONFIG_BYTES_MAX};
use clap::Args;
use outvote::{CommitteeFile, Home, load_committee};
use outvote_session::committee_file::machine_names;
use outvote_session::handovers_in;
use outvote_types::handover::origin_of;
use outvote_types::{Handovers, Origin};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

/// Where the demo lives unless something else is said.
pub const DEFAULT_HOME: &str = "outvote-demo";

/// The folder to work on.
#[derive(Clone, Debug, Args)]
pub struct HomeFolder {
    /// A replica's home, or the folder of a demo or a trial network.
    #[arg(long, env = "OUTVOTE_HOME", default_value = DEFAULT_HOME)]
    pub home: PathBuf,
}

impl Default for HomeFolder {
    fn default() -> Self {
        let home = std::env::var_os("OUTVOTE_HOME").filter(|home| !home.is_empty());
        Self { home: expanded(home.unwrap_or_else(|| DEFAULT_HOME.into()).into()) }
    }
}

/// Whether a variable says anything: an empty one is an unset one.
pub fn is_set(variable: impl AsRef<OsStr>) -> bool {
    std::env::var_os(variable).is_some_and(|value| !value.is_empty())
}

/// The path that was meant by one whose `~` no shell has replaced: it does not in `--home=~/ada`,
/// nor in quotes, files and services.
pub fn expanded(path: PathBuf) -> PathBuf {
    match (path.strip_prefix("~"), std::env::home_dir()) {
        (Ok(rest), Some(home)) => home.join(rest),
        _ => path,
    }
}

impl HomeFolder {
    /// The committee that this folder belongs to.
    pub fn committee(&self) -> Result<CommitteeFile, Failure> {
        Ok(load_committee(&self.committee_path()?)?)
    }

    /// The committees before this one, the latest first; none for a cluster's first committee.
    pub fn handovers(&self) -> Handovers {
        let text = self.committee_path().and_then(|path| files::read(&path, CONFIG_BYTES_MAX));
        text.map(|text| handovers_in(&text)).unwrap_or_default()
    }

    /// Where the application's numbering of blocks begins.
    pub fn origin(&self) -> Origin {
        origin_of(&self.handovers())
    }

    /// Whose machine each member is, as far as the committee file says.
    pub fn machine_names(&self) -> Vec<String> {
        let text = self.committee_path().and_then(|path| files::read(&path, CONFIG_BYTES_MAX));
        text.map(|text| machine_names(&text)).unwrap_or_default()
    }

    /// The committee file of a cluster's folder or of a replica's home.
    pub fn committee_path(&self) -> Result<PathBuf, Failure> {
        for path in [self.home.join("committee.toml"), self.home.join("config/committee.toml")] {
            if files::is_there(&path)? {
                return Ok(path);
            }
        }
        let home = self.home.display();
        let is_here =
            ["committee.toml", "config/committee.toml"].iter().any(|file| Path::new(file).is_file());
        Err(Failure::usage(if Home::new(&self.home).config().is_file() {
            format!(
                "{home} has no config/committee.toml yet: install the file that `outvote committee create` made for all members"
            )
        } else if is_here {
            format!(
                "no committee.toml in {home} or its config folder, but there is one in this folder: say `--home .`"
            )
        } else {
            format!(
                "no committee.toml in {home} or its config folder: start `outvote demo`, or name the right folder with --home"
            )
        }))
    }

    /// Where the identities of people at this terminal are kept.
    pub fn identities(&self) -> PathBuf {
        self.home.join("client/identities")
    }

    /// The folder itself.
    pub fn path(&self) -> &Path {
        &self.home
    }
}
