//! Lists all benchmarked systems, with the guarantees of each, the features that it omits, and the
//! settings that it is tried with.

mod cometbft;
mod commonware;
mod etcd;
pub mod names;
mod openraft;
mod outvote;

use crate::cluster::Member;
use crate::error::PeerError;
use crate::install::Tools;
use crate::load::LoadProfile;
use crate::workload::{Load, Workload};
use outvote_testkit::{LINKS_ABOVE, reserve_ports};
use std::path::{Path, PathBuf};

pub(crate) use outvote::Bench;
pub use outvote::{OutvoteSystem, SigningMode};

/// The description of a system in the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SystemInfo {
    /// The name for `--only`.
    pub name: &'static str,
    /// The program's name, which all its rows share.
    pub system: &'static str,
    /// The configuration that distinguishes this row from the program's other rows, if any.
    pub variant: &'static str,
    /// The number of replicas.
    pub members: usize,
    /// The faults that it tolerates.
    pub tolerates: &'static str,
    /// The protections that Outvote has and this system lacks.
    pub switched_off: &'static [&'static str],
    /// The data that is on disk before a client gets its response.
    pub durable: &'static str,
    /// A description of the client load.
    pub client: &'static str,
}

/// Prepares a cluster in an empty directory, and returns the commands of its replicas.
type Prepare = fn(&Programs, &Path, usize) -> Result<Vec<Member>, PeerError>;
/// Installs a program, and returns its path and version.
type Install = fn(&Tools) -> Result<(PathBuf, String), PeerError>;

/// A system other than Outvote.
#[derive(Clone, Copy, Debug)]
pub struct ExternalSystem {
    pub(crate) get: Install,
    pub(crate) prepare: Prepare,
    pub(crate) settings: &'static [Setting],
}

/// Environment variables and their values.
type Variables = &'static [(&'static str, &'static str)];

/// Go never chooses fewer than two threads by itself, even if it has only a fraction of a core.
const ONE_THREAD: Variables = &[("GOMAXPROCS", "1")];
/// Trades memory for less time in Go's garbage collector.
const LESS_COLLECTION: Variables = &[("GOGC", "400")];

/// A configuration of another system. No setting weakens the system's durability.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Setting {
    /// The name in the results.
    pub name: &'static str,
    /// A description for the manual.
    pub description: &'static str,
    /// The replicas' additional environment variables.
    environment: &'static [Variables],
    /// The replicas' additional arguments.
    arguments: &'static [&'static str],
    /// The load generator's settings.
    pub(crate) load: LoadProfile,
    /// Whether the setting is tried only for a single client, because it costs throughput.
    is_for_one_client: bool,
}

impl Setting {
    /// Returns the setting in which a system runs as it ships.
    const fn default_with(load: LoadProfile) -> Self {
        let name = DEFAULT_SETTING;
        let description = "as it ships";
        Self { name, description, environment: &[], arguments: &[], load, is_for_one_client: false }
    }

    /// Adds the setting to a replica's command.
    pub(crate) fn apply(&self, member: &mut Member) {
        member.arguments.extend(self.arguments.iter().map(|argument| (*argument).to_owned()));
        let variables = self.environment.iter().copied().flatten();
        member.environment.extend(variables.map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
    }
}

/// The name of the setting in which a system runs as it ships.
const DEFAULT_SETTING: &str = "default";

/// Allocates the replicas' client addresses and peer addresses.
fn addresses(members: usize) -> Result<(Vec<String>, Vec<String>), PeerError> {
    let first = reserve_ports(members).map_err(PeerError::Ports)?;
    let from = |first: u16| (first..).take(members).map(|port| format!("127.0.0.1:{port}")).collect();
    Ok((from(first), from(first + LINKS_ABOVE)))
}

/// The programs that a cluster needs.
#[derive(Clone, Debug)]
pub struct Programs {
    /// The replica program.
    pub member: PathBuf,
    /// The load generator.
    pub load: PathBuf,
}

impl Programs {
    /// Builds a replica's command from pairs of flag and value.
    fn member_with(&self, flags: impl IntoIterator<Item = (&'static str, String)>, address: &str) -> Member {
        Member {
            program: self.member.clone(),
            arguments: flags.into_iter().flat_map(|(name, value)| [name.to_owned(), value]).collect(),
            environment: Vec::new(),
            address: address.to_owned(),
        }
    }
}

/// Whether a system is Outvote or another one.
#[derive(Clone, Copy, Debug)]
pub enum Kind {
    /// Measured by `outvote bench`.
    Ours(OutvoteSystem),
    /// Measured by the load program.
    Foreign(ExternalSystem),
}

/// A system to benchmark.
#[derive(Clone, Debug)]
pub struct System {
    /// Its description.
    pub about: SystemInfo,
    /// How it is run.
    pub kind: Kind,
}

impl System {
    /// Returns the settings of another system. Outvote has none, because it always runs with its
    /// defaults.
    #[must_use]
    pub const fn settings(&self) -> &'static [Setting] {
        match self.kind {
            Kind::Ours(_) => &[],
            Kind::Foreign(foreign) => foreign.settings,
        }
    }

    /// Returns the names of the settings that are tried for a load.
    #[must_use]
    pub fn setting_names(&self, load: Load) -> Vec<&'static str> {
        if self.settings().is_empty() {
            return vec![DEFAULT_SETTING];
        }
        let applies = |setting: &&Setting| !setting.is_for_one_client || load.work == Workload::writers(1);
        self.settings().iter().filter(applies).map(|setting| setting.name).collect()
    }
}

/// Uncommon cluster sizes, which are measured only on request.
const ON_REQUEST_ONLY: [&str; 5] = ["federated-1", "federated-5", "federated-7", "outvote-7", "etcd-4"];

/// All of them, in the order of the table.
#[must_use]
pub fn all() -> Vec<System> {
    let mut all = outvote::rows();
    all.extend(etcd::rows());
    all.extend(openraft::rows());
    all.extend(cometbft::rows());
    all.extend(commonware::rows());
    all
}

/// Returns the systems with the given names or name prefixes, or the usual ones if `only` is empty.
///
/// # Errors
/// Fails if a name matches no system.
pub fn select(only: &[String]) -> Result<Vec<System>, PeerError> {
    let all = all();
    let is_called = |system: &System, name: &String| {
        let is_name = |system: &System| system.about.name.eq_ignore_ascii_case(name);
        let begins_so = || system.about.name.starts_with(&format!("{}-", name.to_lowercase()));
        is_name(system) || (begins_so() && !all.iter().any(is_name))
    };
    if let Some(name) = only.iter().find(|name| !all.iter().any(|system| is_called(system, name))) {
        let known: Vec<&str> = all.iter().map(|system| system.about.name).collect();
        return Err(PeerError::Unknown { name: name.clone(), known: known.join(", ") });
    }
    let is_chosen = |system: &&System| match only {
        [] => !ON_REQUEST_ONLY.contains(&system.about.name),
        only => only.iter().any(|name| is_called(system, name)),
    };
    Ok(all.iter().filter(is_chosen).cloned().collect())
}
