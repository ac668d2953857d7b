//! Lists all benchmarked systems, with the guarantees of each, the features that it omits, and its
//! best-performing configuration.

mod cometbft;
mod commonware;
mod etcd;
mod openraft;
mod outvote;

use crate::cluster::Member;
use crate::error::PeerError;
use crate::install::Tools;
use crate::load::LoadProfile;
use crate::report::{EACH, REFERENCE};
use outvote_bench::cluster::{LINKS_ABOVE, free_ports};
use std::path::{Path, PathBuf};

pub(crate) use outvote::Bench;
pub use outvote::{OutvoteSystem, SigningMode};

/// What a row of the table says of a system.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SystemInfo {
    /// What `--only` calls it.
    pub name: &'static str,
    /// What the report calls the program: the same for all its rows.
    pub system: &'static str,
    /// What tells it from the program's other rows; empty if nothing does.
    pub variant: &'static str,
    /// How many members.
    pub members: usize,
    /// What it bears.
    pub tolerates: &'static str,
    /// What Outvote has on and it has not.
    pub switched_off: &'static [&'static str],
    /// What is on disk before a client is told.
    pub durable: &'static str,
    /// How it is loaded.
    pub client: &'static str,
}

/// Makes the commands of a cluster in a fresh folder.
type Prepare = fn(&Programs, &Path, usize) -> Result<Vec<Member>, PeerError>;
/// Gets a program, and says its version.
type Install = fn(&Tools) -> Result<(PathBuf, String), PeerError>;

/// Somebody else's system.
#[derive(Clone, Copy, Debug)]
pub struct ExternalSystem {
    pub(crate) get: Install,
    pub(crate) prepare: Prepare,
    pub(crate) saturating: LoadProfile,
}

/// Addresses of so many members: for clients, and for each other.
fn addresses(members: usize) -> Result<(Vec<String>, Vec<String>), PeerError> {
    let first = free_ports(members)?;
    let from = |first: u16| (first..).take(members).map(|port| format!("127.0.0.1:{port}")).collect();
    Ok((from(first), from(first + LINKS_ABOVE)))
}

/// What a cluster is made of.
#[derive(Clone, Debug)]
pub struct Programs {
    /// The members' program.
    pub member: PathBuf,
}

impl Programs {
    /// A member that is told everything by flags, each with a value.
    fn member_with(&self, flags: impl IntoIterator<Item = (&'static str, String)>, address: &str) -> Member {
        Member {
            program: self.member.clone(),
            arguments: flags.into_iter().flat_map(|(name, value)| [name.to_owned(), value]).collect(),
            environment: Vec::new(),
            address: address.to_owned(),
        }
    }
}

/// Ours, or somebody else's.
#[derive(Clone, Copy, Debug)]
pub enum Kind {
    /// Measured by `outvote bench`.
    Ours(OutvoteSystem),
    /// Measured by the load program.
    Foreign(ExternalSystem),
}

/// A row.
#[derive(Clone, Debug)]
pub struct System {
    /// What it is.
    pub about: SystemInfo,
    /// How it is run.
    pub kind: Kind,
}

/// What few would pick: measured when it is asked for.
const UNUSUAL: [&str; 1] = ["etcd-4"];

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

/// Those that are held against each other on the ladder, and in reads.
#[must_use]
pub fn concurrency_systems() -> Vec<System> {
    all().into_iter().filter(|system| [EACH, REFERENCE].contains(&system.about.name)).collect()
}

/// Those that are called so, or whose name begins so; the usual ones if nothing is asked for.
///
/// # Errors
/// When nothing is called so.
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
        [] => !UNUSUAL.contains(&system.about.name),
        only => only.iter().any(|name| is_called(system, name)),
    };
    Ok(all.iter().filter(is_chosen).cloned().collect())
}
