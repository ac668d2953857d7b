//! A simulated network partition, for tests with an in-process cluster.

use super::{Identity, locked};
use outvote_types::{PublicKey, ReplicaId};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

/// The peers whose messages this replica drops. They are named by consensus key, because replica
/// numbers change with the membership.
#[derive(Debug, Default)]
pub(crate) struct Partition {
    /// Spares the core a lock for each message outside tests.
    is_active: AtomicBool,
    cut_off: Mutex<Vec<PublicKey>>,
}

impl Partition {
    pub(crate) fn set(&self, cut_off: Vec<PublicKey>) {
        let mut current = locked(&self.cut_off);
        self.is_active.store(!cut_off.is_empty(), Ordering::Release);
        *current = cut_off;
    }

    pub(crate) fn is_cut_off(&self, identity: &Identity, peer: ReplicaId) -> bool {
        self.is_active.load(Ordering::Acquire)
            && identity
                .committee
                .committee
                .member(peer)
                .is_some_and(|member| locked(&self.cut_off).contains(&member.consensus_key))
    }
}
