//! Works out from the replicas' reports whether a cluster can write, and who must act if it cannot.
//!
//! Applications use [`Health`]. The other items let the operator commands explain the same result
//! in more detail, and have no stable interface.

mod asking;
mod logic;
mod release;
mod survey;
mod value;
mod votes;
mod watch;

pub use logic::{LogicAction, LogicReason, LogicSummary};
pub use release::ReleaseSummary;
pub use survey::{Observation, Reach, Survey};
pub use value::Health;
pub(crate) use value::short_name;
pub use votes::{QuorumStatus, Votes};
pub use watch::HealthWatch;

#[cfg(test)]
mod tests;
