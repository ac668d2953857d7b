//! Records the clusters that a directory has left, and how much of their history still counts.
//!
//! The committee file lists only the present cluster's ancestors. A successor that was abandoned
//! for a second one is not among them, but the directory's files may still be named after it.

use crate::dir::ClientDir;
use crate::error::Error;
use crate::files;
use outvote_directory::ReplicaFile;
use outvote_types::handover::MAX_HANDOVERS;
use outvote_types::{Digest, MigrationCertificate, Sequence};

const BYTES_MAX: u64 = 4096;

impl ClientDir {
    /// Returns the directory's earlier clusters, starting with the most recently used. Each comes
    /// with the application's number for the last block that it shares with the present cluster.
    pub fn earlier_clusters(&self) -> Vec<(Digest, Sequence)> {
        let text =
            files::read(&self.path().join(ReplicaFile::ClientEarlierClusters), BYTES_MAX).unwrap_or_default();
        let left = text.lines().filter_map(|line| {
            let (cluster, block) = line.split_once(' ')?;
            Some((Digest::from_hex(cluster)?, Sequence(block.parse().ok()?)))
        });
        left.chain(ancestors(&self.handovers())).collect()
    }

    /// Returns the last block that an earlier cluster shares with the present one. For an unknown
    /// cluster, this is the block after which the present one started.
    pub fn last_shared_block(&self, cluster: &Digest) -> Sequence {
        let handovers = self.handovers();
        let known =
            ancestors(&handovers).chain(self.earlier_clusters()).find(|(earlier, _)| earlier == cluster);
        known.map_or_else(|| self.origin().sequence, |(_, block)| block)
    }

    /// Returns false if the present cluster continues `cluster` through signed snapshots alone.
    pub fn may_have_lost_blocks(&self, cluster: &Digest) -> bool {
        let handovers = self.handovers();
        let mut signed = handovers.iter().take_while(|one| !one.record.approvals.is_empty());
        !signed.any(|one| one.record.committee.cluster_id() == *cluster)
    }
}

fn ancestors(handovers: &[MigrationCertificate]) -> impl Iterator<Item = (Digest, Sequence)> {
    handovers.iter().map(|one| (one.record.committee.cluster_id(), one.record.origin.sequence))
}

/// Records that the directory is about to leave its cluster for `next`, which has these handovers.
pub fn record(dir: &ClientDir, next: Digest, handovers: &[MigrationCertificate]) -> Result<(), Error> {
    let own = (dir.committee()?.committee.cluster_id(), Sequence(u64::MAX));
    if own.0 == next {
        return Ok(());
    }
    let line: Vec<_> = std::iter::once(own).chain(ancestors(&dir.handovers())).collect();
    let fork = ancestors(handovers).find_map(|(cluster, theirs)| {
        line.iter().find(|(known, _)| *known == cluster).map(|(_, ours)| theirs.min(*ours))
    });
    let Some(fork) = fork else { return Ok(()) };
    // A replica that stays behind can take its users to yet another successor, without this call.
    let mut left = if dir.has_replica() { vec![(next, fork), own] } else { vec![own] };
    for entry in dir.earlier_clusters() {
        if left.len() < 2 * MAX_HANDOVERS && left.iter().all(|(cluster, _)| *cluster != entry.0) {
            left.push(entry);
        }
    }
    let lines = left.iter().map(|(cluster, block)| format!("{} {}\n", cluster.to_hex(), fork.min(*block).0));
    let path = dir.path().join(ReplicaFile::ClientEarlierClusters);
    path.parent().map_or(Ok(()), files::create_private_dir)?;
    files::replace(&path, lines.collect::<String>().as_bytes())
}
