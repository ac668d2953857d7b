//! Remedies that depend on how a replica is set up: whether its directory is on this machine, and
//! whether it has a public address.

use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use crate::membership::is_offline;
use crate::overlay::key_in_address;
use outvote::{CommitteeFile, NodeDir};
use outvote_types::Mode;
use outvote_util::shell::shell_word;
use std::path::{Path, PathBuf};

/// Returns true if a process runs in this replica directory, or `None` if this user cannot tell.
pub(crate) fn is_running(home: &Path) -> Option<bool> {
    outvote_node::DataDir::is_locked(home).ok()
}

/// Returns the number of the member whose keys are in this replica directory.
pub(crate) fn member_in(home: &Path, file: &CommitteeFile) -> Option<usize> {
    let link_key = NodeDir::new(home).keys().ok()?.link.public_key();
    file.committee.members.iter().position(|member| member.link_key == link_key)
}

/// Says how to start the replica in this directory.
pub(crate) fn start_hint(home: &Path) -> String {
    let home = shell_word(home);
    format!(
        "start it with `outvote start --home {home}`, or with `outvote service install --home {home}` \
         to start it at every boot too. If it already has a service, read that service's log"
    )
}

/// The offline members whose directories are on this machine, and in which no process runs.
#[derive(Debug, Default)]
pub(crate) struct StoppedReplicas(Vec<(usize, PathBuf)>);

impl StoppedReplicas {
    /// Looks at `home`, and at the replica directories inside it. A member that responds is left
    /// out, because its directory here is a copy that must not be started. So are the replicas
    /// inside a demo's directory, which `outvote demo` starts together.
    pub(crate) fn find(
        home: &Path,
        inner: Vec<PathBuf>,
        file: &CommitteeFile,
        report: &ClusterStatus,
    ) -> Self {
        let homes = match (NodeDir::new(home).config().is_file(), report.demo) {
            (true, _) => vec![home.to_owned()],
            (false, true) => Vec::new(),
            (false, false) => inner,
        };
        let stopped = homes.into_iter().filter(|home| is_running(home) == Some(false));
        let members = stopped.filter_map(|home| Some((member_in(&home, file)?, home)));
        Self(members.filter(|(id, _)| report.replicas.get(*id).is_some_and(is_offline)).collect())
    }

    /// Says how to start this replica, if it is one of the stopped ones.
    pub(crate) fn hint(&self, replica: &MemberStatus) -> Option<String> {
        self.0.iter().find(|(id, _)| usize::from(replica.id) == *id).map(|(_, home)| start_hint(home))
    }
}

/// Returns true if this replica has no public address, so that others find it through a relay.
pub(crate) fn needs_relay(replica: &MemberStatus) -> bool {
    key_in_address(&replica.address).is_some()
}

/// Says how to replace a replica that can never vote again. A demo does that by itself.
pub(crate) fn voteless_hint(id: u16, report: &ClusterStatus) -> String {
    if report.demo && report.mode == Mode::Byzantine {
        format!("replace it with `outvote traitor {id} honest` while `outvote demo` runs")
    } else {
        replacement_hint(id, report)
    }
}

/// Says how to replace the replica with this ID. Only operators who exchanged identity files are
/// told about that method, and they all have public addresses.
pub(crate) fn replacement_hint(id: u16, report: &ClusterStatus) -> String {
    let by_hand = match report.replicas.iter().any(needs_relay) {
        true => String::new(),
        false => format!(
            ", or with `outvote committee replace {id} NEW.json` if you have the new machine's public \
             identity file"
        ),
    };
    format!("replace it with `outvote gather --invite --replace {id}` on another member's machine{by_hand}")
}
