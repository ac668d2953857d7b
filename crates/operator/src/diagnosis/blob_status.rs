//! Reads what the replicas report about their blobs. Each replica reports only about itself.

use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use crate::membership::replica_label;

/// Describes the blobs that a replica still has to fetch, if there may be any.
pub(crate) fn missing(replica: &MemberStatus, report: &ClusterStatus) -> Option<String> {
    // Silence would tell the operator of a leaving replica that all blobs have been copied.
    if replica.is_counting_blobs {
        let has_blobs = report.replicas.iter().any(|other| other.blobs.is_some_and(|blobs| blobs.stored > 0));
        return has_blobs
            .then(|| "blobs (uploaded files) may be missing, because it is still counting them".into());
    }
    let blobs = replica.blobs.filter(|blobs| blobs.missing > 0)?;
    let missing = blobs.missing;
    let total = blobs.stored.saturating_add(blobs.missing);
    Some(format!("{missing} of {total} blobs (uploaded files) are missing"))
}

/// Describes a replica's disk, if it is too full for uploads.
pub(crate) fn full_disk(replica: &MemberStatus) -> Option<String> {
    let message = "its disk is nearly full, so it refuses new blobs (uploaded files)";
    replica.blobs?.disk_full.then(|| message.into())
}

/// Returns the warnings for `outvote status`.
pub(crate) fn warnings(report: &ClusterStatus) -> impl Iterator<Item = String> {
    report.replicas.iter().flat_map(|replica| {
        let problems = missing(replica, report).into_iter().chain(full_disk(replica));
        problems.map(|problem| format!("replica {}: {problem}. Run `outvote doctor` for details", replica.id))
    })
}

/// Returns a warning for each replica that lacks blobs and stays when the replicas `leaving` leave.
pub(crate) fn removal_warnings(report: &ClusterStatus, leaving: &[u16]) -> Vec<String> {
    if leaving.is_empty() {
        return Vec::new();
    }
    let staying = report.replicas.iter().filter(|replica| !leaving.contains(&replica.id));
    let warnings = staying.filter_map(|replica| {
        Some(format!(
            "{} stays, but {}. A leaving replica may hold the last copy, so keep it running until \
             `outvote status` reports no missing blobs",
            replica_label(replica),
            missing(replica, report)?
        ))
    });
    warnings.collect()
}
