//! Runs a cluster of another system's processes in a fresh directory.

use crate::error::PeerError;
use crate::processes::{last_log_line, start, tied};
use crate::workload::CpuShare;
use outvote_bench::cluster::{ControlGroup, Process};
use std::path::{Path, PathBuf};

/// How one member is started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// The program.
    pub program: PathBuf,
    /// Its arguments.
    pub arguments: Vec<String>,
    /// Its environment, besides this program's own.
    pub environment: Vec<(String, String)>,
    /// Where clients speak to it.
    pub address: String,
}

/// The members' processes. They end with this value.
#[derive(Debug)]
pub(crate) struct Cluster {
    members: Vec<Member>,
    processes: Vec<Process>,
    /// One for each member, or none. They are dropped after the processes.
    groups: Vec<ControlGroup>,
    folder: PathBuf,
}

impl Cluster {
    /// Starts all members, each on its share of a core from its first instruction.
    ///
    /// # Errors
    /// When one cannot be started.
    pub(crate) fn start(members: Vec<Member>, share: CpuShare, folder: &Path) -> Result<Self, PeerError> {
        let group = |number| Some(ControlGroup::share(&format!("member-{number}"), share?));
        let groups = (0..members.len()).filter_map(group).collect::<Result<_, _>>()?;
        let mut cluster = Self { members, processes: Vec::new(), groups, folder: folder.to_path_buf() };
        for number in 0..cluster.members.len() {
            let process = cluster.launch(number)?;
            cluster.processes.push(process);
        }
        Ok(cluster)
    }

    fn launch(&self, number: usize) -> Result<Process, PeerError> {
        let member = &self.members[number];
        let mut command = match self.groups.get(number).map(ControlGroup::command_prefix) {
            Some([shell, words @ ..]) => {
                let mut command = tied(Path::new(&shell));
                command.args(words).arg(&member.program);
                command
            }
            None => tied(&member.program),
        };
        command.args(&member.arguments).envs(member.environment.iter().cloned()).current_dir(&self.folder);
        start(command, &self.folder.join(format!("member-{number}.txt")))
    }

    /// The addresses, as the load program takes them.
    pub(crate) fn addresses(&self) -> String {
        self.members.iter().map(|member| member.address.as_str()).collect::<Vec<_>>().join(",")
    }

    /// The processes, in the same order.
    pub(crate) fn pids(&self) -> String {
        self.processes.iter().map(|process| process.id().to_string()).collect::<Vec<_>>().join(",")
    }

    /// Starts a member again that was killed.
    ///
    /// # Errors
    /// When there is no such member, or it cannot be started.
    pub(crate) fn start_again(&mut self, number: usize) -> Result<(), PeerError> {
        if number >= self.processes.len() {
            return Err(PeerError::Program { program: "load".into(), why: format!("names member {number}") });
        }
        // The old one is waited for first: its ports are free then.
        drop(self.processes.remove(number));
        let process = self.launch(number)?;
        self.processes.insert(number, process);
        Ok(())
    }

    /// Checks that all still run.
    ///
    /// # Errors
    /// The last words of the first that does not.
    pub(crate) fn check(&mut self) -> Result<(), PeerError> {
        for (process, member) in self.processes.iter_mut().zip(&self.members) {
            if let Some(status) = process.ended() {
                let program = member.program.display().to_string();
                let why = format!("ended ({status}): {}", last_log_line(&process.log_text()));
                return Err(PeerError::Program { program, why });
            }
        }
        Ok(())
    }
}
