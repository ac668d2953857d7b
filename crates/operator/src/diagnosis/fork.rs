//! Detects a fork in a crash-tolerant (federated) cluster, where a single lie can give replicas
//! conflicting histories that each considers final.

use crate::common::cluster_status::ClusterStatus;
use outvote_node::demo_directory;
use outvote_node::replica_list;
use outvote_types::Mode;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::Path;

/// Groups of replicas that have different states after executing the same number of blocks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Divergence {
    /// The block at which the states were compared.
    pub(crate) executed: u64,
    /// The replica IDs in each group, smallest group first.
    pub(crate) sides: Vec<Vec<u16>>,
}

impl Divergence {
    /// Finds diverging states in a status report.
    pub(crate) fn detect(report: &ClusterStatus) -> Option<Self> {
        Self::all(report).into_iter().next()
    }

    /// Finds a block at which so many replicas differ from each other that no state can have a
    /// quorum. Liars alone cannot cause that, and no replica can repair itself from the others.
    pub(crate) fn without_quorum(report: &ClusterStatus) -> Option<Self> {
        let spare = report.n.checked_sub(report.quorum)?;
        Self::all(report).into_iter().find(|one| one.sides.iter().rev().skip(1).flatten().count() > spare)
    }

    /// Describes the cause of a divergence without a quorum.
    pub(crate) fn diagnosis(&self) -> String {
        format!(
            "the application is not deterministic, or the replicas run different versions of it: at block \
             {} there are {} different states ({}), and none can get a quorum",
            self.executed,
            self.sides.len(),
            self.to_text()
        )
    }

    /// Returns each block with a difference, starting with the one that most replicas report. A
    /// difference is repaired, and does not count, if the same replicas agree at a later block.
    fn all(report: &ClusterStatus) -> Vec<Self> {
        let mut at: BTreeMap<u64, BTreeMap<&str, Vec<u16>>> = BTreeMap::new();
        for replica in &report.replicas {
            for (block, digest) in &replica.digests {
                at.entry(*block).or_default().entry(digest).or_default().push(replica.id);
            }
        }
        let differing = at.iter().filter(|(_, digests)| digests.len() > 1);
        let grouped = differing.map(|(executed, digests)| {
            let mut sides: Vec<Vec<u16>> = digests.values().cloned().collect();
            sides.sort_by_key(|side| (side.len(), side.first().copied()));
            Self { executed: *executed, sides }
        });
        let is_repaired = |one: &Self| {
            let mut later_groups = at.range(one.executed..).skip(1).flat_map(|(_, digests)| digests.values());
            later_groups.any(|group| one.sides.iter().flatten().all(|id| group.contains(id)))
        };
        let mut all: Vec<Self> = grouped.filter(|one| !is_repaired(one)).collect();
        all.sort_by_key(|one| Reverse(one.sides.iter().flatten().count()));
        all
    }

    /// Lists the replicas on each side.
    pub(crate) fn to_text(&self) -> String {
        let sides: Vec<String> = self.sides.iter().map(|side| replica_list(side)).collect();
        sides.join(" versus ")
    }
}

/// A fork of the log into conflicting histories.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Fork {
    /// The first block in which the histories differ.
    from: u64,
    /// The replicas that signed both histories.
    liars: Vec<u16>,
    sides: Option<Divergence>,
}

impl Fork {
    /// Detects a fork in a status report. The evidence identifies the block and the liar. That both
    /// versions were accepted is shown by diverging states, or by honest replicas that saw both and
    /// stopped voting (X5).
    pub(crate) fn detect(report: &ClusterStatus) -> Option<Self> {
        // A lie in an earlier epoch cannot have split the history that led to this one.
        let proofs: Vec<_> = report.evidence.iter().filter(|proof| proof.epoch == report.epoch).collect();
        let mut liars: Vec<u16> = proofs.iter().filter_map(|proof| proof.accused).collect();
        liars.sort_unstable();
        liars.dedup();
        let has_stopped = report.replicas.iter().any(|one| one.observer && !liars.contains(&one.id));
        let sides = Divergence::detect(report);
        if report.mode != Mode::Federated || (sides.is_none() && !has_stopped) {
            return None;
        }
        let slots = proofs.iter().map(|proof| proof.sequence).filter(|slot| *slot > 0);
        Some(Self { from: slots.min()?, liars, sides })
    }

    /// Describes the fork, without a final full stop.
    pub(crate) fn to_text(&self) -> String {
        let sides = self.sides.as_ref().map_or(String::new(), |sides| format!(", {}", sides.to_text()));
        format!(
            "the log has forked into two histories since block {}{sides}. Both were signed by {}, which \
             the others trusted. The cluster has stopped committing",
            self.from,
            replica_list(&self.liars)
        )
    }

    /// Returns advice on recovering from a fork.
    pub(crate) fn fix(is_demo: bool, home: &Path) -> String {
        if is_demo {
            return format!(
                "to start over with four replicas, which tolerate one liar, stop the demo, delete its \
                 directory {}, and run `outvote demo`. This deletes all of its data and keys",
                demo_directory(home).display()
            );
        }
        "export the data from both histories, and find out who controls the liar. Then create a new \
         cluster of four replicas, which tolerates one liar, with `outvote committee create`. Keep the \
         old replica directories, because client/ may contain users' keys"
            .into()
    }
}
