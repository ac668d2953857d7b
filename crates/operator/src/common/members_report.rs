//! Merges the membership information in the replicas' reports, keeping only claims that liars
//! cannot have invented.

use crate::common::cluster_status::ClusterStatus;
use outvote_node::status::{ChangeStatus, ForkStatus, LearnerStatus, Standing, Status};
use outvote_types::PublicKey;
use outvote_types::limits::MAX_REPLICAS;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// Adds membership status, pending changes and forks to the merged report. `reports` has one entry
/// per member.
pub(super) fn add(merged: &mut ClusterStatus, reports: &[Option<&Status>]) {
    let f = merged.f;
    let is_current = |report: &Status| report.committee.to_hex() == merged.committee;
    let current: Vec<&Status> =
        reports.iter().copied().flatten().filter(|report| is_current(report)).collect();
    for (index, replica) in merged.replicas.iter_mut().enumerate() {
        replica.standing = reports.get(index).copied().flatten().and_then(|own| {
            let has_entered = own.standing == Standing::Member && is_current(own);
            let standing = if has_entered { Standing::Member } else { Standing::Behind };
            (own.standing != Standing::Unknown).then_some(standing)
        });
        merged.entered.extend((replica.standing == Some(Standing::Member)).then_some(replica.id));
        let mut since: Vec<u64> =
            current.iter().filter_map(|report| report.replicas.get(index)?.away_since_us).collect();
        since.sort_unstable();
        replica.own.away_since_us = since.get(f).copied().filter(|_| !replica.reachable);
    }
    let changes = versions(&current, |report| &report.changes, |change| &change.id);
    merged.changes = changes.iter().filter_map(|versions| confirmed_change(versions, f)).collect();
    let forks = versions(&current, |report| &report.forks, |fork| &fork.epoch);
    merged.forks = forks.iter().filter_map(|versions| confirmed_fork(versions, f)).collect();
}

/// Groups the entries of a list by their key. Each report contributes at most one version of each.
fn versions<'a, T, K: Ord + 'a>(
    reports: &[&'a Status],
    list: fn(&Status) -> &Vec<T>,
    key: fn(&T) -> &K,
) -> Vec<Vec<&'a T>> {
    let mut seen = BTreeSet::new();
    let lists = reports.iter().copied().map(list);
    let keys = lists.clone().flatten().map(key).filter(|found| seen.insert(*found));
    keys.map(|wanted| lists.clone().filter_map(|all| all.iter().find(|one| key(one) == wanted)).collect())
        .collect()
}

/// Keeps only the signers that more than `f` members name, so that a liar cannot accuse anybody.
fn confirmed_fork(versions: &[&ForkStatus], f: usize) -> Option<ForkStatus> {
    let mut fork = versions.get(f).copied()?.clone();
    fork.signed_both = confirmed_ids(versions.iter().map(|version| &version.signed_both), f);
    Some(fork)
}

/// Returns the replica IDs that are in more than `f` of the lists.
fn confirmed_ids<'a>(lists: impl Iterator<Item = &'a Vec<u16>>, f: usize) -> Vec<u16> {
    let sets: Vec<BTreeSet<u16>> =
        lists.map(|list| list.iter().copied().take(MAX_REPLICAS).collect()).collect();
    (0..).take(MAX_REPLICAS).filter(|id| sets.iter().filter(|set| set.contains(id)).count() > f).collect()
}

/// Compares the parts of a change on which honest replicas always agree.
fn is_same_proposal(one: &ChangeStatus, other: &ChangeStatus) -> bool {
    fn keys(learner: &LearnerStatus) -> (PublicKey, PublicKey, &String) {
        (learner.consensus_key, learner.link_key, &learner.code)
    }
    (&one.mode, &one.leave, one.needed, one.expires_us)
        == (&other.mode, &other.leave, other.needed, other.expires_us)
        && one.come.iter().map(keys).eq(other.come.iter().map(keys))
}

/// Keeps only the proposal, approvals and explanations that more than `f` members report. A liar
/// therefore cannot alter the proposal, invent an approval, hide the true reason or give advice.
fn confirmed_change(versions: &[&ChangeStatus], f: usize) -> Option<ChangeStatus> {
    // The `f` versions with the most approvals are skipped, because liars may have inflated them.
    let mut ranked = versions.to_vec();
    ranked.retain(|one| versions.iter().filter(|other| is_same_proposal(one, other)).count() > f);
    ranked.sort_by_key(|version| Reverse(version.approved_by.len()));
    let mut change = ranked.get(f).copied()?.clone();
    change.approved_by = confirmed_ids(versions.iter().map(|version| &version.approved_by), f);

    let agreed = versions.iter().filter(|version| !version.waits_for.is_empty());
    let given: Vec<_> = agreed.map(|one| (&one.waits_for, &one.obstacle, &one.remedy)).collect();
    (change.waits_for, change.obstacle, change.remedy) = most_common(&given, f);
    if change.waits_for.is_empty() && given.len() > f {
        change.waits_for =
            "the replicas report different reasons for the delay; try again in a moment".into();
    }
    for (index, learner) in change.come.iter_mut().enumerate() {
        let learners = versions.iter().filter_map(|version| version.come.get(index));
        let given: Vec<_> = learners.clone().map(|one| (&one.name, &one.address, &one.http)).collect();
        (learner.name, learner.address, learner.http) = most_common(&given, f);
        let given: Vec<_> = learners.map(|one| (&one.waits_for, &one.obstacle, &one.remedy)).collect();
        (learner.waits_for, learner.obstacle, learner.remedy) = most_common(&given, f);
    }
    Some(change)
}

/// Returns the three values that most members give, or empty ones unless they are more than `f`.
fn most_common<T: Clone + Default + PartialEq>(
    given: &[(&String, &T, &String)],
    f: usize,
) -> (String, T, String) {
    let counted = given.iter().map(|one| (given.iter().filter(|other| *other == one).count(), *one));
    // In a tie, a version with the last text, such as a remedy, is more useful.
    let best = counted
        .filter(|(count, _)| *count > f)
        .max_by_key(|(count, (_, _, last))| (*count, !last.is_empty()));
    best.map(|(_, (first, second, last))| (first.clone(), second.clone(), last.clone())).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};

    #[test]
    fn a_liar_in_any_position_cannot_alter_a_proposal() {
        let change = |leave: u16, code: &str, name: &str| -> ChangeStatus {
            from_value(json!({"leave": [leave], "come": [{"code": code, "name": name}]})).unwrap()
        };
        let honest = change(3, "abc", "dee");
        for lie in [change(0, "abc", "dee"), change(3, "xyz", "dee"), change(3, "abc", "eve")] {
            for position in 0..4 {
                let mut versions = [&honest; 4];
                versions[position] = &lie;
                assert_eq!(confirmed_change(&versions, 1).as_ref(), Some(&honest));
            }
        }
    }

    #[test]
    fn a_liar_cannot_blame_an_honest_replica_for_a_fork() {
        let fork = |signers: [u16; 2]| -> ForkStatus { from_value(json!({"signed_both": signers})).unwrap() };
        let honest = fork([1, 2]);
        let lie = fork([0, 3]);
        assert_eq!(confirmed_fork(&[&honest, &lie, &honest], 1).unwrap().signed_both, [1, 2]);
    }
}
