//! Explains the connections that fail: from this machine to a replica, and between two replicas.

use super::Finding;
use crate::advice::{StoppedReplicas, needs_relay, replacement_hint};
use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use crate::membership::offline_text;
use outvote::health::QuorumStatus;
use outvote_node::replica_list;

/// The advice for a replica whose public address has changed.
const NEW_ADDRESS: &str = "its operator must run `outvote committee set-address HOST:PORT`";
/// The advice for a replica that has no public address.
const CHECK_RELAY: &str = "`outvote doctor` on the machine of a running member shows whether the relays work";

/// Explains why a replica does not respond to this machine.
pub(super) fn report_unreachable(
    replica: &MemberStatus,
    report: &ClusterStatus,
    stopped: &StoppedReplicas,
) -> Finding {
    let subject = format!("replica {}", replica.id);
    let address = &replica.address;
    let other = &replica.other_cluster;
    let reached_by = &replica.reached_by;
    if !other.is_empty() {
        return Finding::fail(
            subject,
            format!(
                "the replica belongs to another cluster, {other}, because its committee file differs from \
                 this one"
            ),
            "compare the `cluster` line in all operators' committee files. If one file differs, replace it \
             with the others' config/committee.toml and restart that replica",
        );
    }
    if !reached_by.is_empty() {
        let message =
            format!("this machine cannot connect to {address}, although {} can", replica_list(reached_by));
        let fix = match needs_relay(replica) {
            true => format!(
                "the replica is running, but it has no public address, so commands on this machine need \
                 a relay to find it. {CHECK_RELAY}"
            ),
            false => format!(
                "check for a firewall between this machine and the replica. If the replica's address has \
                 changed, {NEW_ADDRESS}"
            ),
        };
        return Finding::fail(subject, message, fix);
    }
    let since = offline_text(replica).map(|since| format!(", and {since}")).unwrap_or_default();
    let message = format!("the replica does not respond at {address}{since}");
    Finding::fail(subject, message, stopped.hint(replica).unwrap_or_else(|| offline_fix(replica, report)))
}

/// Returns the advice for a replica that nobody reaches.
fn offline_fix(replica: &MemberStatus, report: &ClusterStatus) -> String {
    let start = match report.demo {
        true => "start the demo with `outvote demo`, or check the replica's log",
        false => "its operator must start it with `outvote start`, or check its log",
    };
    let mut fix = match needs_relay(replica) {
        true => format!("{start}. If it is running, no relay may lead to it. {CHECK_RELAY}"),
        false => format!("{start}. If its address has changed, {NEW_ADDRESS}"),
    };
    // A replacement needs a quorum.
    if report.votes().quorum_status() == QuorumStatus::Available {
        fix += &format!(". If it will not come back, {}", replacement_hint(replica.id, report));
    }
    fix
}

/// Reports peers that this machine can reach but `replica` cannot, which indicates a network
/// problem between them.
pub(super) fn check_connections(replica: &MemberStatus, all: &[MemberStatus]) -> Option<Finding> {
    let responding = |id: &u16| all.iter().find(|other| other.id == *id && other.reachable);
    let missed: Vec<_> = replica.cannot_reach.iter().filter_map(responding).collect();
    if missed.is_empty() {
        return None;
    }
    let fix = if needs_relay(replica) || missed.iter().copied().any(needs_relay) {
        "a replica without a public address is found through a relay. Run `outvote doctor` on both \
         machines, and check that they share a relay that works"
    } else {
        "check both replicas' logs. Either an address is wrong, which its operator can correct with \
         `outvote committee set-address HOST:PORT`, or a firewall blocks the connection. In each pair, the \
         replica with the lower number opens the connection"
    };
    let id = replica.id;
    let names = missed.iter().map(|other| other.id.to_string()).collect::<Vec<_>>();
    Some(Finding::fail(
        format!("replica {id}: links"),
        format!("replica {id} cannot connect to {}, although this machine can", replica_list(&names)),
        fix,
    ))
}
