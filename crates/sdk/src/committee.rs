//! The committee: a cluster's replicas, with their public keys and addresses.
//!
//! Every replica and client needs the same [`CommitteeFile`], which is usually stored as
//! `committee.toml`. Read it with [`read_committee`]. It contains no secrets.

pub use crate::committee_loading::read_committee;
pub use outvote_client::{CommitteeFile, CommitteeFileError, LatestCommittee, MemberEntry};
pub use outvote_crypto::CommitteeChain;
pub use outvote_types::{Committee, Epoch, Member, Mode, Parameters, ReplicaId, salt_with_rules_version};
