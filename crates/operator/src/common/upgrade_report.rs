//! Describes who must act while the replicas run different wire versions (M18).

use crate::common::cluster_status::ClusterStatus;
use crate::membership::replica_label;
use outvote::health::ReleaseSummary;

/// Returns the problem and its remedy.
pub(crate) fn describe(upgrade: &ReleaseSummary, report: &ClusterStatus) -> (String, String) {
    let labels = |ids: &[u16]| {
        let named = report.replicas.iter().filter(|replica| ids.contains(&replica.id));
        named.map(replica_label).collect::<Vec<_>>().join(", ")
    };
    let sides = [("an older", &upgrade.older), ("a newer", &upgrade.newer)];
    let sides = sides.into_iter().filter(|(_, ids)| !ids.is_empty());
    let sides = sides.map(|(age, ids)| format!("{age} release than this program runs on {}", labels(ids)));
    let mut found = sides.collect::<Vec<_>>().join(", and ");
    if upgrade.pauses_writes {
        found = format!("writes are paused until {} replicas run the same release: {found}", report.quorum);
    }
    let machines = labels(&upgrade.replicas);
    let fix = match (upgrade.replicas.is_empty(), upgrade.newer.len() > report.f) {
        (true, _) => {
            "if its operator has begun an upgrade, install that release on the other replicas".into()
        }
        (false, true) => format!("install the newer release on {machines}, and use its commands"),
        (false, false) => format!("install this release on {machines}"),
    };
    let rest = match upgrade.needed {
        _ if !upgrade.pauses_writes || upgrade.replicas.is_empty() => String::new(),
        needed if needed > upgrade.replicas.len() => ", and start the offline replicas".into(),
        needed => format!(". Writes resume after {needed} of them"),
    };
    (found, fix + &rest)
}
