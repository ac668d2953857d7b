//! Add, remove and replace the replicas of a running cluster.
//!
//! One operator proposes a [`MembershipChangeRequest`] through a
//! [`NodeHandle`](crate::replica::NodeHandle), and a quorum of operators approves it. A [`Learner`]
//! is a new replica that does not vote yet.

pub use outvote_node::{ChangeRejection, Learner, MembershipChangeRequest, Operator, Proposal, learner_code};
pub use outvote_types::news::PendingChange;
pub use outvote_types::{Change, ChangeError};
