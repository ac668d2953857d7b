//! Merges the membership information in the replicas' reports, keeping only claims that liars
//! cannot have invented.

use crate::common::cluster_status::ClusterStatus;
use outvote_node::status::{ChangeStatus, Standing, Status};
use outvote_types::limits::MAX_REPLICAS;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// Adds membership status, pending changes and forks to the merged report. `reports` has one entry
/// per member.
pub(super) fn add(merged: &mut ClusterStatus, reports: &[Option<&Status>]) {
    let f = merged.f;
    let is_current = |report: &Status| report.committee == merged.committee;
    let current: Vec<&Status> =
        reports.iter().copied().flatten().filter(|report| is_current(report)).collect();
    for (index, replica) in merged.replicas.iter_mut().enumerate() {
        replica.standing = reports.get(index).copied().flatten().and_then(|own| {
            let has_entered = own.standing? == Standing::Member && is_current(own);
            Some(if has_entered { Standing::Member } else { Standing::Behind })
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
    merged.forks = forks.iter().filter_map(|versions| versions.get(f).copied().cloned()).collect();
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

/// Keeps only the approvals and explanations that more than `f` members report, so that a liar can
/// neither invent an approval, nor hide the true reason, nor give advice of its own.
fn confirmed_change(versions: &[&ChangeStatus], f: usize) -> Option<ChangeStatus> {
    // The `f` versions with the most approvals are skipped, because liars may have inflated them.
    let mut ranked = versions.to_vec();
    ranked.sort_by_key(|version| Reverse(version.approved_by.len()));
    let mut change = ranked.get(f).copied()?.clone();
    let approvers: Vec<BTreeSet<u16>> = versions
        .iter()
        .map(|version| version.approved_by.iter().copied().take(MAX_REPLICAS).collect())
        .collect();
    let is_confirmed = |id: &u16| approvers.iter().filter(|list| list.contains(id)).count() > f;
    change.approved_by = (0..).take(MAX_REPLICAS).filter(is_confirmed).collect();

    let agreed = versions.iter().filter(|version| !version.waits_for.is_empty());
    let given: Vec<_> = agreed.map(|one| [&one.waits_for, &one.obstacle, &one.remedy]).collect();
    [change.waits_for, change.obstacle, change.remedy] = most_common(&given, f);
    if change.waits_for.is_empty() && given.len() > f {
        change.waits_for =
            "the replicas report different reasons for the delay; try again in a moment".into();
    }
    for (index, learner) in change.come.iter_mut().enumerate() {
        let learners = versions.iter().filter_map(|version| version.come.get(index));
        let given: Vec<_> = learners.map(|one| [&one.waits_for, &one.obstacle, &one.remedy]).collect();
        [learner.waits_for, learner.obstacle, learner.remedy] = most_common(&given, f);
    }
    Some(change)
}

/// Why a change or a new machine waits: the reason, its code and its remedy.
type Explanation<'a> = [&'a String; 3];

/// Returns the explanation that most members give, or an empty one unless they are more than `f`.
fn most_common(given: &[Explanation<'_>], f: usize) -> [String; 3] {
    let counted = given.iter().map(|one| (given.iter().filter(|other| *other == one).count(), *one));
    // In a tie, the explanation that comes with a remedy is more useful.
    let best = counted
        .filter(|(count, _)| *count > f)
        .max_by_key(|(count, [_, _, remedy])| (*count, !remedy.is_empty()));
    best.map(|(_, explanation)| explanation.map(String::clone)).unwrap_or_default()
}
