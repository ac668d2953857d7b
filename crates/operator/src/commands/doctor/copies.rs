//! H34: checks whether a copy of a running replica asks for its place.

use super::Finding;
use crate::common::cluster_status::ClusterStatus;
use crate::membership::short;
use crate::rejoining::is_requested_by_copy;
use outvote::{CommitteeFile, NodeDir};
use outvote_text::escape;

pub(super) fn examine(
    name: &str,
    home: &NodeDir,
    file: &CommitteeFile,
    report: &ClusterStatus,
    findings: &mut Vec<Finding>,
) {
    let Ok(key) = home.keys().map(|keys| keys.consensus.public_key()) else { return };
    let mut members = (0..).zip(file.committee.members.iter());
    let Some((me, _)) = members.find(|(_, member)| member.consensus_key == key) else { return };
    for change in report.changes.iter().filter(|change| is_requested_by_copy(home.root(), change, me)) {
        let address = escape(change.come.first().map_or("", |new| &new.address));
        let found =
            format!("a machine at {address} has a copy of this replica's key, and asks to take its place");
        let fix = format!(
            "if you restored a backup there by mistake, stop that copy, delete its directory, and run `outvote \
             committee withdraw {}` here. To move there, ask the other operators to approve that change. If it \
             is not your machine, your keys were stolen: ask another operator to run `outvote gather --invite \
             --replace {me}`",
            short(&change.id.to_hex())
        );
        findings.push(Finding::fail(format!("{name}: keys"), found, fix));
    }
}
