//! This replica's identity: its committee and its position in that committee.

use crate::process::LieCounts;
use outvote_crypto::{CommitteeChain, Scheme};
use outvote_ledger::Application;
use outvote_replica::ReplySigner;
use outvote_session::CommitteeFile;
use outvote_types::handover::origin_of;
use outvote_types::{Handovers, PublicKey, ReplicaId, SequenceOffset};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

/// A node's identity in one epoch.
#[derive(Clone, Debug)]
pub(crate) struct Identity {
    /// The node's index in the committee, or [`NOT_A_MEMBER`](super::NOT_A_MEMBER).
    pub(crate) me: ReplicaId,
    /// The committee and the members' addresses.
    pub(crate) committee: CommitteeFile,
    /// The proofs that lead from the cluster's first committee to this one.
    pub(crate) lineage: Arc<CommitteeChain>,
    /// The signed handovers from the clusters that preceded this one.
    pub(crate) handovers: Handovers,
    /// The replica directory.
    pub(crate) home: PathBuf,
    /// The lies that a demo replica has told in this epoch.
    pub(crate) lies: LieCounts,
}

impl Identity {
    /// Returns the point from which the application's block numbers continue.
    pub(crate) fn origin(&self) -> SequenceOffset {
        origin_of(&self.handovers)
    }

    /// R16: returns true if the application is private in this cluster.
    pub(crate) fn is_private(&self, application: &dyn Application) -> bool {
        if self.committee.committee.demo {
            application.is_private_in_demo()
        } else {
            application.is_private()
        }
    }

    /// Returns the signer for this replica's replies to clients.
    pub(crate) fn reply_signer(&self, scheme: &Arc<dyn Scheme>) -> ReplySigner {
        ReplySigner::new(Arc::clone(scheme), &self.committee.committee, self.me)
    }

    /// Returns the index of the member with this consensus key.
    pub(crate) fn place_of(&self, key: &PublicKey) -> Option<ReplicaId> {
        let mut members = (0..).map(ReplicaId).zip(self.committee.committee.members.iter());
        members.find(|(_, member)| member.consensus_key == *key).map(|(id, _)| id)
    }
}

/// An append-only list of all identities that this process has had. Old entries are never freed,
/// because programs borrow the committee from their `NodeHandle`.
#[derive(Debug)]
pub(crate) struct Identities {
    first: Arc<Identity>,
    later: OnceLock<Box<Self>>,
}

impl Identities {
    pub(crate) const fn new(first: Arc<Identity>) -> Self {
        Self { first, later: OnceLock::new() }
    }

    fn last(&self) -> &Self {
        std::iter::successors(Some(self), |this| this.later.get().map(Box::as_ref)).last().unwrap_or(self)
    }

    pub(crate) fn present(&self) -> &Arc<Identity> {
        &self.last().first
    }

    /// Appends a new identity. Only one task may call this.
    pub(crate) fn push(&self, next: Arc<Identity>) {
        self.last().later.get_or_init(|| Box::new(Self::new(next)));
    }
}

impl Drop for Identities {
    /// Drops the entries iteratively, because recursively dropping a long list would overflow the
    /// stack.
    fn drop(&mut self) {
        let mut next = self.later.take();
        while let Some(mut later) = next {
            next = later.later.take();
        }
    }
}
