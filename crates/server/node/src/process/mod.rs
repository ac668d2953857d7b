//! Infrastructure that all threads of a replica share: its identity, status report, clocks,
//! supervisor and worker threads. This module depends on no other module directory of the crate.

mod activity;
mod audit_record;
mod behaviour;
mod clock;
mod clock_guard;
mod command_monitor;
mod command_records;
mod data_lock;
mod digest_sampling;
mod disk_space;
mod disk_watch;
mod error;
mod extension;
mod identity;
mod locked;
mod partition;
mod past_evidence;
mod priority;
mod reply_policy;
mod retention_hold;
mod shared_status;
mod state_comparison;
pub mod status;
pub(crate) mod stored_outcomes;
mod supervisor;
mod text_file;
mod workers;

pub(crate) use activity::Activity;
pub(crate) use audit_record::AuditRecord;
pub(crate) use behaviour::{BehaviourCallback, DemoBehaviour, LieCounts};
pub(crate) use clock::Clock;
pub use clock_guard::ignored_clock_jump;
pub(crate) use clock_guard::{BlockClock, ClockGuard};
pub(crate) use command_monitor::CommandMonitor;
pub use command_records::{CommandName, CommandRecords, CommandStage};
pub use data_lock::DataLock;
pub(crate) use data_lock::Released;
pub(crate) use disk_space::{DiskSpace, PeerDisks};
pub(crate) use disk_watch::{DiskWatch, Writer};
pub use error::NodeError;
pub use extension::{
    AppFile, Note, Section, StatusPart, register_files, register_status_part, status_notes, status_part,
    status_part_names,
};
pub(crate) use extension::{AppSections, StatusParts, add_section, entry_in, registered_sections};
pub(crate) use identity::{Identities, Identity};
pub(crate) use locked::locked;
pub(crate) use outvote_membership::NOT_A_MEMBER;
pub(crate) use past_evidence::{PastEvidence, PastProof};
pub(crate) use priority::lower_priority;
pub(crate) use reply_policy::ReplyPolicy;
pub(crate) use retention_hold::RetentionHold;
pub(crate) use shared_status::SharedStatus;
pub(crate) use status::{
    BlobCounts, ChangeStatus, DiskLevel, DiskStatus, EvidenceStatus, Forgery, ForkStatus, LogicStatus,
    ReplicaStatus, RulesStatus, Standing, Status,
};
pub(crate) use supervisor::Supervisor;
pub(crate) use text_file::read_text;
pub(crate) use workers::Workers;
