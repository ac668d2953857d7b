//! Who this replica is.

use outvote_crypto::{Lineage, Scheme};
use outvote_replica::ReplySigner;
use outvote_session::CommitteeFile;
use outvote_types::handover::origin_of;
use outvote_types::{Handovers, Origin, PublicKey, ReplicaId};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

/// The index of a node that is no member: no committee is that large.
pub(crate) const NO_PLACE: ReplicaId = ReplicaId(u16::MAX);

/// In one epoch.
#[derive(Clone, Debug)]
pub(crate) struct Identity {
    /// Its index in the committee, or [`NO_PLACE`].
    pub(crate) me: ReplicaId,
    /// The committee and the members' addresses.
    pub(crate) committee: CommitteeFile,
    /// How that came from the cluster's first one.
    pub(crate) lineage: Arc<Lineage>,
    /// The clusters before, and what their members signed of it.
    pub(crate) handovers: Handovers,
    /// Its folder.
    pub(crate) home: PathBuf,
}

impl Identity {
    /// Where the application's numbering of blocks begins.
    pub(crate) fn origin(&self) -> Origin {
        origin_of(&self.handovers)
    }

    /// What clients are told in this replica's name, signed with its key.
    pub(crate) fn word(&self, scheme: &Arc<dyn Scheme>) -> ReplySigner {
        ReplySigner::new(Arc::clone(scheme), &self.committee.committee, self.me)
    }

    /// The member with this consensus key.
    pub(crate) fn place_of(&self, key: &PublicKey) -> Option<ReplicaId> {
        let mut members = (0..).map(ReplicaId).zip(self.committee.committee.members.iter());
        members.find(|(_, member)| member.consensus_key == *key).map(|(id, _)| id)
    }
}

/// All that this process has been. Programs borrow the committee from their handles, so none is
/// ever let go of.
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

    /// One task alone calls this.
    pub(crate) fn push(&self, next: Arc<Identity>) {
        self.last().later.get_or_init(|| Box::new(Self::new(next)));
    }
}

impl Drop for Identities {
    /// One after the other: a long list would overflow the stack.
    fn drop(&mut self) {
        let mut next = self.later.take();
        while let Some(mut later) = next {
            next = later.later.take();
        }
    }
}
