//! Entry points for fuzzers, tests and benchmarks only: a decoder for archived blocks, the HTTP
//! server without a replica, direct access to the blob service, and a start that is interrupted.

mod blob_service;
#[cfg(feature = "http")]
mod http_side;

pub use crate::recovery::interrupt_start;
pub use blob_service::TestBlobService;
#[cfg(feature = "http")]
pub use http_side::HttpSide;

use crate::process::Identity;
use crate::serving::{ServingState, SharedMembership};
use outvote_crypto::CommitteeChain;
use outvote_ledger::ArchivedBlock;
use outvote_membership::AddressBook;
use outvote_session::CommitteeFile;
use outvote_types::{Handovers, ReplicaId, decode, encode};
use std::path::PathBuf;
use std::sync::Arc;

/// Builds the serving state for member 0 of a cluster's first committee.
pub(crate) fn first_member(committee: CommitteeFile, home: PathBuf) -> Arc<ServingState> {
    let Ok(lineage) = CommitteeChain::new(committee.committee.clone()).map(Arc::new) else {
        unreachable!("tests provide a valid committee of the first epoch");
    };
    let membership = SharedMembership::new(Arc::clone(&lineage), AddressBook::default());
    let identity = Identity {
        me: ReplicaId(0),
        committee,
        lineage,
        handovers: Handovers::default(),
        home,
        lies: Default::default(),
    };
    Arc::new(ServingState::new(&Arc::new(identity), membership))
}

/// Decodes an archived block and encodes it again.
#[must_use]
pub fn archived_block(bytes: &[u8]) -> Option<Vec<u8>> {
    decode::<ArchivedBlock>(bytes).ok().map(|block| encode(&block))
}
