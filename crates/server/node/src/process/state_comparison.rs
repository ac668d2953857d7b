//! Compares this replica's state digests with those that the other members report. The checkpoint
//! votes reveal a difference only at the next checkpoint, and only if enough other replicas agree
//! with each other (C4). The comparison affects only reports.

use super::digest_sampling::DigestSampling;
use outvote_types::{Digest, Quorum, ReplicaId, Sequence};
use outvote_util::words::replica_list;
use std::collections::BTreeMap;

/// The number of this replica's digests that are kept, because members are polled one at a time.
const OWN_DIGESTS_MAX: usize = 256;
/// The number of them that a client gets.
const SHOWN_DIGESTS_MAX: usize = 16;

/// The latest digests of this replica and of its peers.
#[derive(Debug, Default)]
pub(crate) struct StateComparison {
    own: BTreeMap<Sequence, Digest>,
    peers: BTreeMap<ReplicaId, (Sequence, Digest)>,
    /// Describes the difference, if so many members differ that the others are no quorum. Liars
    /// alone are too few for that.
    pub(crate) problem: Option<String>,
    pub(crate) sampling: DigestSampling,
}

impl StateComparison {
    pub(crate) fn record_own(&mut self, at: Sequence, digest: Digest) {
        self.own.insert(at, digest);
        if self.own.len() > OWN_DIGESTS_MAX {
            self.own.pop_first();
        }
    }

    /// Forgets the peers' digests, because a new committee numbers its members differently.
    pub(crate) fn forget_peers(&mut self) {
        self.peers.clear();
        self.problem = None;
    }

    /// Returns the latest digests in hexadecimal by their blocks, and starts to compute further
    /// ones at blocks that all replicas choose alike.
    pub(crate) fn request_digests(&mut self) -> BTreeMap<u64, String> {
        self.sampling.request();
        let latest = self.own.iter().rev().take(SHOWN_DIGESTS_MAX);
        latest.map(|(at, digest)| (at.0, digest.to_hex())).collect()
    }

    /// Records a member's digest, or `None` if it reported none.
    pub(crate) fn record_peer(
        &mut self,
        peer: ReplicaId,
        reported: Option<(Sequence, Digest)>,
        quorum: Quorum,
    ) {
        self.peers.remove(&peer);
        self.peers.extend(reported.map(|reported| (peer, reported)));
        let differs = |(at, theirs): &(Sequence, Digest)| self.own.get(at).is_some_and(|own| own != theirs);
        let others = self.peers.iter().filter(|(_, reported)| differs(reported));
        let others: Vec<String> = others.map(|(id, _)| id.0.to_string()).collect();
        let problem = (others.len() > quorum.n() - quorum.quorum()).then(|| {
            format!(
                "this replica's state differs from that of {} after the same blocks. Unless this \
                 replica is damaged, the application is not deterministic, or the replicas run different \
                 versions of it",
                replica_list(&others)
            )
        });
        if let Some(problem) = &problem
            && self.problem.is_none()
        {
            tracing::error!("{problem}. Check that the application is deterministic");
        }
        self.problem = problem;
    }
}
