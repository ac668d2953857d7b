//! The original names of the items that the other modules export under a standard name.
//!
//! Each is the same item as its alias, and both names are available at the crate's root. Function
//! signatures and compiler messages may show the original name.

#[doc(no_inline)]
pub use crate::{
    membership::ChangeRejection as ChangeRefusal, membership::Learner as Newcomer,
    membership::LearnerReport as NewcomerReport, membership::MembershipChangeRequest as Wish,
    membership::PendingChange as OpenChange, membership::learner_code as newcomer_code,
    replica::NodeDir as Home, replica::NodeKeys as HomeKeys, snapshot::SnapshotWriter as Saving,
};
#[doc(inline)]
pub use outvote_sdk::original_names::*;
