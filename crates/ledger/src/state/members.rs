//! Whose replicas run the application: agreed like the state, so applications may decide by it.

use outvote_types::{Committee, Domain};

/// The members with the domains in which they and their clients sign.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Members {
    /// Their keys, in the order of their numbers, and what else was agreed on at the beginning.
    pub committee: Committee,
    /// What the members' signatures belong to.
    pub replicas: Domain,
    /// What signatures of clients and authors belong to.
    pub clients: Domain,
}

impl Members {
    /// Those of this committee.
    #[must_use]
    pub fn of(committee: &Committee) -> Self {
        let (replicas, clients) = (committee.domain(), Domain::clients(&committee.cluster_id()));
        Self { committee: committee.clone(), replicas, clients }
    }
}
