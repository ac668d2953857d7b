//! Infrastructure that all threads of a replica share: its identity, status report, clocks,
//! supervisor and worker threads. This module depends on no other module directory of the crate.

mod activity;
mod behaviour;
mod clock;
mod command_monitor;
mod command_records;
mod data_lock;
mod disk_watch;
mod error;
mod identity;
mod locked;
mod partition;
mod past_evidence;
mod priority;
mod reply_policy;
mod report;
mod retention_hold;
mod shared_status;
mod state_comparison;
pub mod status;
mod supervisor;
mod workers;

pub(crate) use activity::Activity;
pub(crate) use behaviour::{BehaviourCallback, DemoBehaviour, LieCounts};
pub(crate) use clock::Clock;
pub(crate) use command_monitor::CommandMonitor;
pub use command_records::{CommandName, CommandRecords, CommandStage};
pub use data_lock::DataLock;
pub(crate) use data_lock::Released;
pub(crate) use disk_watch::{DiskWatch, Writer};
pub use error::NodeError;
pub(crate) use identity::{Identities, Identity};
pub(crate) use locked::locked;
pub(crate) use outvote_membership::NOT_A_MEMBER;
pub use outvote_membership::{ChangeReport, ForkReport, LearnerReport};
pub(crate) use past_evidence::{PastEvidence, PastProof};
pub(crate) use priority::lower_priority;
pub(crate) use reply_policy::ReplyPolicy;
pub use report::{EvidenceReport, ReplicaReport, Report};
pub(crate) use retention_hold::RetentionHold;
pub(crate) use shared_status::SharedStatus;
pub(crate) use status::{BlobCounts, PushStatus, ReplicaStatus, Status};
pub(crate) use supervisor::Supervisor;
pub(crate) use workers::Workers;
