//! Checks the services that a replica provides besides voting: storage and push notifications.

use super::Finding;
use crate::blob_status;
use crate::common::cluster_status::ClusterStatus;
use crate::disk_status;
use outvote_node::status::DiskStatus;
use outvote_text::escape;

/// The number of push failures that an honest replica reports at most.
const PUSH_FAILURES_MAX: usize = 32;
/// The length, in characters, at which a replica's text is cut off.
const TEXT_CHARS_MAX: usize = 400;

pub(super) fn examine(report: &ClusterStatus, findings: &mut Vec<Finding>) {
    findings.extend(disk_status::refusal(report).map(|message| {
        Finding::fail(
            "disk space",
            message,
            "free some space on the full disks, and start any offline replicas",
        )
    }));
    for replica in &report.replicas {
        let subject = |topic| format!("replica {}: {topic}", replica.id);
        findings.extend(lack_of_space(subject("disk space"), replica.disk));
        if replica.reachable && replica.disk == DiskStatus::default() {
            let message = "not checked, because the replica does not report its free space";
            let fix = "its operator must watch that disk";
            findings.push(Finding::unchecked(subject("disk space"), message, fix));
        }
        findings.extend(blob_status::missing(replica, report).map(|message| {
            let fix = "the replica fetches them from the others by itself. Keep any former member running \
                       until it has finished. If the number does not fall, check the replica's disk and log";
            Finding::note(subject("blobs"), message, fix)
        }));
        findings.extend(blob_status::full_disk(replica).map(|message| {
            let fix = "its operator must free some space. The replica keeps voting, but uploads stop \
                       when fewer replicas than a quorum can store them";
            Finding::fail(subject("blobs"), message, fix)
        }));
        // Any user can cause a failure with a bad subscription, so these never fail the check.
        findings.extend(replica.push.failures.iter().take(PUSH_FAILURES_MAX).map(|failure| {
            let host = Some(text(&failure.host)).filter(|host| !host.is_empty());
            let message = format!(
                "notifications through {} fail for {} device(s) ({})",
                host.as_deref().unwrap_or("an unlisted push service"),
                failure.devices,
                text(&failure.code)
            );
            Finding::note(subject("push"), message, text(&failure.message))
        }));
    }
}

/// Returns a note for a disk that is running out of space, and a failure once it is nearly full.
pub(super) fn lack_of_space(subject: String, disk: DiskStatus) -> Option<Finding> {
    let finding = if disk.is_nearly_full() { Finding::fail } else { Finding::note };
    Some(finding(subject, disk.problem()?, disk_status::REMEDY))
}

/// Makes a replica's text safe to print on one line.
fn text(value: &str) -> String {
    escape(&value.chars().take(TEXT_CHARS_MAX).collect::<String>()).into_owned()
}
