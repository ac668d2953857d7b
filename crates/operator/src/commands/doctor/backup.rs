//! Checks whether a replica has a recent backup.

use super::Finding;
use crate::commands::backup::{daily_failure, describe};
use outvote::NodeDir;
use outvote_node::backup::{Record, Summary, shares_disk};
use outvote_util::clock::{DAY_US, now_us};

const ADVICE: &str = "run `outvote backup DIR`, or set backup.dir for a daily backup";
/// A daily backup that is older than this has been missed.
const AGE_MAX_US: u64 = 2 * DAY_US;

pub(super) fn examine(name: &str, home: &NodeDir, findings: &mut Vec<Finding>) {
    let subject = format!("{name}: backup");
    // Only the owner can read the record.
    let Ok(keys) = home.keys() else {
        let found = "not checked, because the replica's keys cannot be loaded";
        return findings.push(Finding::unchecked(subject, found, "follow the advice about the keys above"));
    };
    let record = Record::of(home);
    if let Some(failure) = daily_failure(home) {
        let fix = "fix the error above, and run `outvote backup`";
        findings.push(Finding::fail(&subject, format!("the daily backup failed: {failure}"), fix));
    }
    let Some(last) = record.last else {
        if !home.load_committee().is_ok_and(|file| file.committee.demo) {
            let found = "no backup is known. If all replicas lose their disks, the cluster's data is lost";
            findings.push(Finding::note(subject, found, ADVICE));
        }
        return;
    };
    let problem = if Summary::of(&last.dir).is_none() {
        ", but it cannot be read there now"
    } else if last.summary.key != keys.consensus.public_key().to_hex() {
        ", but the replica has new keys since"
    } else if last.summary.missing_blobs > 0 {
        ", but it lacks some blobs"
    } else if now_us().saturating_sub(last.summary.taken_us) > AGE_MAX_US {
        ". It lacks everything that was written since"
    } else if last.summary.repaired_blobs > 0 {
        let found = format!("{}, where damaged blobs had to be copied again", describe(&last));
        return findings.push(Finding::note(subject, found, "check or replace the backup's disk"));
    } else if shares_disk(home, &last.dir) {
        let found = format!("{}, which is on the replica's own disk", describe(&last));
        return findings.push(Finding::note(subject, found, "keep a copy on another disk"));
    } else {
        return findings.push(Finding::pass(subject, describe(&last)));
    };
    findings.push(Finding::note(subject, format!("{}{problem}", describe(&last)), ADVICE));
}
