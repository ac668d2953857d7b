//! Facts that a replica signs about itself, so that another replica can relay them to a browser
//! without being able to change them.
//!
//! [`attest`] signs a fact with this replica's key. Every replica also signs one for a client that
//! asks for the report [`Subject::report_name`].
//!
//! ```
//! use outvote::committee::ReplicaId;
//! use outvote::unstable::attestations::{Attestation, Subject};
//!
//! async fn profile_of(client: &outvote::Client, replica: ReplicaId) -> Option<Attestation> {
//!     let report = client.inspect(replica, &Subject::Profile.report_name()).await.ok()?;
//!     serde_json::from_str(&report).ok()
//! }
//! ```

pub use outvote_node::extension::{Attestation, Subject, attest, signed_changes};
pub use outvote_types::news::MembershipGossip;
