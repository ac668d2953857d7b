//! Compares the replicas' states. Digests of different blocks say nothing about each other, so the
//! check passes only if every replica has reported the same digest for one block.

use super::Finding;
use crate::common::cluster_report::connect;
use crate::common::cluster_status::ClusterStatus;
use crate::fork::Divergence;
use outvote::committee::ReplicaId;
use outvote::{Client, CommitteeFile};
use outvote_node::replica_list;
use outvote_transport::Connector;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::task::JoinSet;

/// How long to wait for a common block. A busy replica that is asked hashes its state every second.
const COMPARISON_TIMEOUT: Duration = Duration::from_secs(4);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The number of digests that are read from one response. An honest replica sends no more.
const DIGESTS_MAX: usize = 16;

/// A replica's response to the request `digests`.
#[derive(Deserialize)]
struct DigestReport {
    digests: BTreeMap<u64, String>,
}

/// Adds further digests to the report, until the replicas that can be compared share a block.
pub(super) async fn collect_digests(connector: &Connector, file: &CommitteeFile, report: &mut ClusterStatus) {
    if are_comparable(report) {
        return;
    }
    let Some(client) = connect(connector, file.clone()).await else { return };
    // Each replica is asked at its own pace, so that one that hangs does not hold up the others.
    let mut requests = JoinSet::new();
    for replica in report.replicas.iter().filter(|replica| replica.reachable) {
        requests.spawn(request_after(Duration::ZERO, client.clone(), ReplicaId(replica.id)));
    }
    let collecting = async {
        while !are_comparable(report)
            && let Some(Ok((id, digests))) = requests.join_next().await
        {
            if let Some(replica) = report.replicas.get_mut(id.index()) {
                replica.digests.extend(digests.into_iter().flatten().rev().take(DIGESTS_MAX));
            }
            requests.spawn(request_after(POLL_INTERVAL, client.clone(), id));
        }
    };
    // After a timeout, the finding names the replicas that were not compared.
    let _ = tokio::time::timeout(COMPARISON_TIMEOUT, collecting).await;
}

async fn request_after(
    delay: Duration,
    client: Client,
    id: ReplicaId,
) -> (ReplicaId, Option<BTreeMap<u64, String>>) {
    tokio::time::sleep(delay).await;
    (id, request_digests(&client, id).await)
}

async fn request_digests(client: &Client, id: ReplicaId) -> Option<BTreeMap<u64, String>> {
    let report: DigestReport = serde_json::from_str(&client.inspect(id, "digests").await.ok()?).ok()?;
    Some(report.digests)
}

/// Returns true if no replica is worth waiting for. Other findings explain those that do not
/// respond, or that are copying a state.
fn are_comparable(report: &ClusterStatus) -> bool {
    let compared = common_block(report).map(|(_, ids)| ids).unwrap_or_default();
    let mut awaited =
        report.replicas.iter().filter(|one| one.reachable && !one.repairing && !one.is_behind());
    awaited.all(|replica| compared.contains(&replica.id))
}

/// Returns the block for which the most replicas have reported a digest, and those replicas. Blocks
/// from before this command do not count, because the states may have diverged since.
fn common_block(report: &ClusterStatus) -> Option<(u64, Vec<u16>)> {
    let first = report.confirmed_maximum(|replica| replica.executed);
    let mut reporters: BTreeMap<u64, Vec<u16>> = BTreeMap::new();
    for replica in &report.replicas {
        for (block, _) in replica.digests.range(first..) {
            reporters.entry(*block).or_default().push(replica.id);
        }
    }
    reporters.into_iter().max_by_key(|(_, ids)| ids.len())
}

/// Checks that all replicas have the same state digest at one recent block.
pub(super) fn examine(report: &ClusterStatus) -> Finding {
    if let Some(sides) = Divergence::without_quorum(report) {
        let fix = "if you are upgrading, do not upgrade more replicas, because that can lose confirmed \
             commands. Otherwise correct the program, which must not read a clock, random numbers or files, \
             or iterate over a HashMap, and keep its logic's name with `Logic::named`. \
             Stop all replicas, and run `outvote rebuild --dry-run` on each to see \
             which results the previous or the corrected program would change. With the better program, run \
             `outvote rebuild --home DIRECTORY` with the directory of each, and start them again. Do not delete any data";
        return Finding::fail("state", sides.diagnosis(), fix);
    }
    let Some(sides) = Divergence::detect(report) else { return report_agreement(report) };
    let message = format!("the replicas' states differ at block {}: {}", sides.executed, sides.to_text());
    if sides.sides.last().map_or(0, Vec::len) < report.quorum {
        let fix = "too few replicas are at this block to tell a faulty replica from an application that is \
             not deterministic. Start all replicas, and run `outvote doctor` again";
        return Finding::fail("state", message, fix);
    }
    Finding::fail(
        "state",
        message,
        "the replicas in the minority are lying or damaged. A damaged replica repairs itself. If the \
         difference stays, compare the replicas' program versions and check their disks. If the \
         versions differ, back up a replica of each side before you upgrade any more of them",
    )
}

/// Says which replicas were compared, given that no difference was found.
fn report_agreement(report: &ClusterStatus) -> Finding {
    if report.n == 1 {
        return Finding::pass("state", "there is only one replica, so there is nothing to compare");
    }
    let fix = "run `outvote doctor` again when all replicas are running and have caught up";
    let Some((block, compared)) = common_block(report).filter(|(_, ids)| ids.len() > 1) else {
        let message = "the states were not compared, because no two replicas reported the same recent block";
        return Finding::unchecked("state", message, fix);
    };
    let agreement = format!("{} have the same state at block {block}", replica_list(&compared));
    let others: Vec<u16> =
        report.replicas.iter().map(|replica| replica.id).filter(|id| !compared.contains(id)).collect();
    if others.is_empty() {
        return Finding::pass("state", agreement);
    }
    Finding::unchecked(
        "state",
        format!("{agreement}, but {} could not be compared", replica_list(&others)),
        fix,
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::cluster_status::MemberStatus;

    /// Examines four replicas that had executed block 10 when they were first asked.
    fn finding(digests: [&[(u64, &str)]; 4]) -> Finding {
        let member = |(id, digests): (u16, &[(u64, &str)])| {
            let mut member = MemberStatus::default();
            member.own.id = id;
            member.own.reachable = true;
            member.own.executed = 10;
            member.digests = digests.iter().map(|(block, digest)| (*block, (*digest).into())).collect();
            member
        };
        let replicas = (0..).zip(digests).map(member).collect();
        examine(&ClusterStatus { n: 4, f: 1, quorum: 3, replicas, ..ClusterStatus::default() })
    }

    #[test]
    fn only_equal_digests_of_one_recent_block_count_as_agreement() {
        let same = finding([&[(11, "a")]; 4]);
        assert!(same.ok && same.is_checked && same.message.ends_with("the same state at block 11"));
        let pairs = finding([&[(11, "a")], &[(11, "a")], &[(12, "b")], &[(12, "b")]]);
        assert!(!pairs.is_checked && pairs.message.ends_with("replicas 0 and 1 could not be compared"));
        let outdated = finding([&[(9, "a")]; 4]);
        assert!(!outdated.is_checked && outdated.message.contains("not compared"));
    }

    #[test]
    fn a_difference_counts_until_the_same_replicas_agree_at_a_later_block() {
        let right: &[(u64, &str)] = &[(10, "a"), (11, "c")];
        let repaired = finding([right, right, right, &[(10, "b"), (11, "c")]]);
        assert!(repaired.ok && repaired.message.ends_with("the same state at block 11"));
        assert!(!finding([right, right, right, &[(10, "b")]]).ok);
        assert!(!finding([right, right, right, &[(10, "a"), (11, "d")]]).ok);
    }

    #[test]
    fn a_difference_is_judged_at_the_block_that_most_replicas_report() {
        let minority =
            finding([&[(10, "a"), (11, "c")], &[(11, "c")], &[(11, "c")], &[(10, "b"), (11, "d")]]);
        assert!(!minority.ok && minority.message.ends_with("block 11: replica 3 versus replicas 0, 1 and 2"));
    }
}
