//! The steps of saving a snapshot, between which the operator's commands collect the members'
//! consents and show their progress. This module is internal.

pub use super::consent::Consent;
pub use super::saving::SnapshotWriter;
