//! The original names of the items that the other modules export under a standard name.
//!
//! Each is the same item as its alias, and both names are available at the crate's root. Function
//! signatures and compiler messages may show the original name.

#[doc(no_inline)]
pub use crate::{
    client::BlockStream as Follow, client::ClientConfig as Tunables, client::ConnectionState as LinkState,
    client::QueryResponse as Answered, client::RequestId as Ticket, client::StoredRequest as KeptRequest,
    client::SubmitResult as Finished, committee::CommitteeChain as Lineage,
    committee::salt_with_rules_version as marked_salt, membership::ChangeRejection as ChangeRefusal,
    membership::Learner as Newcomer, membership::LearnerReport as NewcomerReport,
    membership::MembershipChangeRequest as Wish, membership::PendingChange as OpenChange,
    membership::learner_code as newcomer_code, proofs::ProvenOperation as Verdict,
    proofs::ReceiptOutcome as Conclusion, proofs::SignedResponse as SignedAnswer,
    proofs::SignedResponseError as AnswerError, protocol::MigrationCertificate as Handover,
    protocol::SequenceOffset as Origin, replica::NodeDir as Home, replica::NodeKeys as HomeKeys,
    snapshot::SnapshotWriter as Saving,
};
