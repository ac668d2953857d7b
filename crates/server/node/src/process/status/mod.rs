//! A replica's [`Status`] and its parts.

mod budgets;
mod cluster;
mod disk;
mod logic;
mod membership;
mod replica;
mod rules;
mod services;
pub(super) mod tolerant;

pub use super::command_records::CommandName;
#[doc(hidden)]
pub use budgets::{BudgetOwner, UsedUpBudget};
pub(crate) use budgets::{is_nearly_used_up, members_in_debt};
pub use cluster::Status;
pub use disk::{DiskLevel, DiskStatus};
pub use logic::LogicStatus;
pub use membership::{ChangeObstacle, ChangeStatus, ForkStatus, LearnerStatus, Standing};
pub use replica::{EvidenceStatus, Forgery, FormerEvidence, ReplicaStatus};
pub use rules::RulesStatus;
pub use services::{BlobCounts, ExecutionStatus, Stall};

#[cfg(test)]
mod tests;
