//! The names under which earlier releases exported these items. They are hidden from the
//! documentation, and keep working both here and at the crate's root.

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
