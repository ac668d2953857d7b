//! Reads what the replicas report about their free disk space.

use crate::common::cluster_status::ClusterStatus;

pub(crate) const REMEDY: &str = "free some space, or enlarge the disk. No restart is needed";

/// Describes the refusal of writes, if more replicas report it than could be lying.
pub(crate) fn refusal(report: &ClusterStatus) -> Option<&'static str> {
    report.survey().refuses_writes().then_some("too few replicas have disk space, so new writes are refused")
}

/// Returns the warnings for `outvote status`.
pub(crate) fn warnings(report: &ClusterStatus) -> impl Iterator<Item = String> {
    let replicas = report.replicas.iter();
    let disks =
        replicas.filter_map(|replica| Some(format!("replica {}: {}", replica.id, replica.disk.problem()?)));
    let problems = refusal(report).map(String::from).into_iter().chain(disks);
    problems.map(|problem| format!("{problem}. Run `outvote doctor` for details"))
}
