//! Works out who must act while the replicas run different wire versions (M18).
//!
//! A replica counts as older or newer only if its own link key has told this program so.

use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use crate::membership::replica_label;
use crate::votes::Votes;
use outvote::client::VersionMismatch;
use serde::Serialize;

/// The replicas whose release cannot connect to this program's, and the next step of the upgrade.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(crate) struct UpgradeReport {
    older: Vec<u16>,
    newer: Vec<u16>,
    /// True if no quorum runs one wire version.
    pauses_writes: bool,
    /// The replicas that must be upgraded.
    replicas: Vec<u16>,
    /// How many more replicas a quorum of the newest release needs.
    needed: usize,
}

impl UpgradeReport {
    /// Returns `None` if no replica has another wire version.
    pub(crate) fn of(report: &ClusterStatus) -> Option<Self> {
        let ids = |wanted: Option<VersionMismatch>| -> Vec<u16> {
            let is_running = |replica: &MemberStatus| replica.reachable || !replica.reached_by.is_empty();
            let replicas = report.replicas.iter().filter(|replica| replica.version_mismatch == wanted);
            replicas.filter(|replica| wanted.is_some() || is_running(replica)).map(|one| one.id).collect()
        };
        let older = ids(Some(VersionMismatch::Older));
        let newer = ids(Some(VersionMismatch::Newer));
        if older.is_empty() && newer.is_empty() {
            return None;
        }
        let same = ids(None);
        // A replica that nobody here reaches may be connected to those of another version.
        let largest_other = older.len().max(newer.len()) + Votes::count(report).unreachable;
        let pauses_writes = same.len().max(largest_other) < report.quorum;
        // Liars can claim a release that does not exist, so they alone make nobody outdated.
        let (upgraded, mut replicas) = match newer.len() > report.f {
            true => (newer.len(), [&older[..], &same[..]].concat()),
            false => (same.len(), older.clone()),
        };
        replicas.sort_unstable();
        Some(Self { older, newer, pauses_writes, replicas, needed: report.quorum.saturating_sub(upgraded) })
    }

    /// Returns the problem and its remedy.
    pub(crate) fn describe(&self, report: &ClusterStatus) -> (String, String) {
        let labels = |ids: &[u16]| {
            let named = report.replicas.iter().filter(|replica| ids.contains(&replica.id));
            named.map(replica_label).collect::<Vec<_>>().join(", ")
        };
        let sides = [("an older", &self.older), ("a newer", &self.newer)];
        let sides = sides.into_iter().filter(|(_, ids)| !ids.is_empty());
        let sides =
            sides.map(|(age, ids)| format!("{age} release than this program runs on {}", labels(ids)));
        let mut found = sides.collect::<Vec<_>>().join(", and ");
        if self.pauses_writes {
            found =
                format!("writes are paused until {} replicas run the same release: {found}", report.quorum);
        }
        let machines = labels(&self.replicas);
        let fix = match (self.replicas.is_empty(), self.newer.len() > report.f) {
            (true, _) => {
                "if its operator has begun an upgrade, install that release on the other replicas".into()
            }
            (false, true) => format!("install the newer release on {machines}, and use its commands"),
            (false, false) => format!("install this release on {machines}"),
        };
        let rest = match self.needed {
            _ if !self.pauses_writes || self.replicas.is_empty() => String::new(),
            needed if needed > self.replicas.len() => ", and start the offline replicas".into(),
            needed => format!(". Writes resume after {needed} of them"),
        };
        (found, fix + &rest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is a replica: `o`lder, `n`ewer, the `s`ame, or `-` for an offline one.
    fn action(replicas: &str) -> Option<(bool, usize, Vec<u16>)> {
        let member = |(id, letter): (u16, char)| {
            let mut member = MemberStatus::default();
            member.own.id = id;
            member.own.address = "127.0.0.1:1".into();
            member.own.reachable = letter == 's';
            member.version_mismatch = match letter {
                'o' => Some(VersionMismatch::Older),
                'n' => Some(VersionMismatch::Newer),
                _ => None,
            };
            member
        };
        let replicas = (0..).zip(replicas.chars()).map(member).collect();
        let report = ClusterStatus { n: 4, f: 1, quorum: 3, replicas, ..ClusterStatus::default() };
        UpgradeReport::of(&report).map(|upgrade| (upgrade.pauses_writes, upgrade.needed, upgrade.replicas))
    }

    // M18
    #[test]
    fn the_machines_that_must_act_are_named_in_each_stage_of_an_upgrade() {
        assert_eq!(action("oooo"), Some((false, 3, vec![0, 1, 2, 3])));
        assert_eq!(action("osoo"), Some((false, 2, vec![0, 2, 3])));
        assert_eq!(action("os-o"), Some((true, 2, vec![0, 3])));
        assert_eq!(action("osso"), Some((true, 1, vec![0, 3])));
        assert_eq!(action("ssso"), Some((false, 0, vec![3])));
        assert_eq!(action("nsno"), Some((true, 1, vec![1, 3])));
        assert_eq!(action("ss--"), None);
    }

    #[test]
    fn one_liar_cannot_make_the_others_look_outdated() {
        assert_eq!(action("snss"), Some((false, 0, vec![])));
    }
}
