//! Checks the services that a replica provides besides voting: storage, and the application's own.

use super::Finding;
use crate::blob_status;
use crate::common::cluster_status::ClusterStatus;
use crate::disk_status;
use outvote_node::status::DiskStatus;
use outvote_text::escape;

/// The number of the application's notes that are shown for one replica.
const NOTES_MAX: usize = 32;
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
        // A liar, or a user's bad input, can cause a note, so these never fail the check.
        for (part, note) in replica.notes.iter().take(NOTES_MAX) {
            findings.push(Finding::note(subject(*part), text(&note.message), text(&note.remedy)));
        }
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::cluster_status::MemberStatus;
    use outvote_node::extension::Note;

    #[test]
    fn the_applications_notes_are_limited_and_escaped_and_never_fail() {
        let note = Note { message: "stale\nFAIL  replica 1".into(), remedy: "x".repeat(1000) };
        let mut member = MemberStatus::default();
        member.notes = vec![("prices", note); 100];
        let replicas = vec![member];
        let mut findings = Vec::new();
        examine(&ClusterStatus { replicas, ..ClusterStatus::default() }, &mut findings);
        findings.retain(|finding| finding.subject == "replica 0: prices");
        assert_eq!(findings.len(), NOTES_MAX);
        assert!(findings[0].ok && !findings[0].message.contains('\n'), "{:?}", findings[0]);
        assert_eq!(findings[0].fix.len(), TEXT_CHARS_MAX);
    }
}
