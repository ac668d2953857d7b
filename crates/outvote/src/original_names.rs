//! The names under which earlier releases exported these items. They are hidden from the
//! documentation, and keep working both here and at the crate's root.
//!
//! Rust ignores `#[deprecated]` on a re-export, so most of them are type aliases. Enums stay
//! re-exports without a warning, because a program cannot import variants through an alias.

use crate::committee::Member;
use crate::{membership, replica, snapshot};

#[doc(no_inline)]
pub use {crate::membership::ChangeRejection as ChangeRefusal, outvote_sdk::original_names::*};

/// The original name of [`Learner`](membership::Learner).
#[deprecated(since = "0.1.5", note = "use `Learner`")]
pub type Newcomer = membership::Learner;

/// The original name of [`LearnerReport`](membership::LearnerReport).
#[deprecated(since = "0.1.5", note = "use `LearnerReport`")]
pub type NewcomerReport = membership::LearnerReport;

/// The original name of [`MembershipChangeRequest`](membership::MembershipChangeRequest).
#[deprecated(since = "0.1.5", note = "use `MembershipChangeRequest`")]
pub type Wish = membership::MembershipChangeRequest;

/// The original name of [`PendingChange`](membership::PendingChange).
#[deprecated(since = "0.1.5", note = "use `PendingChange`")]
pub type OpenChange = membership::PendingChange;

/// The original name of [`NodeDir`](replica::NodeDir).
#[deprecated(since = "0.1.5", note = "use `NodeDir`")]
pub type Home = replica::NodeDir;

/// The original name of [`NodeKeys`](replica::NodeKeys).
#[deprecated(since = "0.1.5", note = "use `NodeKeys`")]
pub type HomeKeys = replica::NodeKeys;

/// The original name of [`SnapshotWriter`](snapshot::SnapshotWriter).
#[deprecated(since = "0.1.5", note = "use `SnapshotWriter`")]
pub type Saving = snapshot::SnapshotWriter;

/// The original name of [`learner_code`](membership::learner_code).
#[deprecated(since = "0.1.5", note = "use `learner_code`")]
#[must_use]
pub fn newcomer_code(member: &Member) -> String {
    membership::learner_code(member)
}
