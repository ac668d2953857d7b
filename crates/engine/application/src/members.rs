//! The committee as the application sees it. It is the same on all replicas, so applications may
//! base decisions on it.

use outvote_types::{Committee, Domain};

/// The current committee, with the signing domains needed to verify replicas' and clients'
/// signatures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Members {
    /// The members' public keys, in order of replica ID, and the cluster's shared settings.
    pub committee: Committee,
    /// The signing domain for replicas' signatures.
    pub replicas: Domain,
    /// The signing domain for clients' and authors' signatures.
    pub clients: Domain,
}

impl Members {
    /// Derives the signing domains for `committee`.
    #[must_use]
    pub fn of(committee: &Committee) -> Self {
        let replicas = committee.domain();
        let clients = Domain::clients(&committee.cluster_id());
        Self { committee: committee.clone(), replicas, clients }
    }
}
