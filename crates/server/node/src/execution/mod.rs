//! Drives the ledger: the execution thread, its state database, the query threads, and the threads
//! that serve lagging peers and audit the archive. [`ExecutionOutputs`] defines where the output
//! goes.

mod alarms;
mod archive_store;
mod audit_thread;
mod backend;
mod committer;
mod execution_thread;
mod fair_queue;
mod fetch_queues;
mod fetch_thread;
mod ledger_settings;
pub(crate) mod leftovers;
mod lent_views;
mod logic_watch;
mod outputs;
mod query_threads;
mod reclaiming;
mod scheduled_queries;
mod slow_queries;
mod state_file;
mod watch_index;
mod watch_shares;
mod watches;

#[cfg(test)]
mod tests;

pub(crate) use alarms::RejectedTimers;
pub(crate) use audit_thread::AuditThread;
pub(crate) use backend::RedbBackend;
pub(crate) use execution_thread::{EpochContext, ExecutionJob, ExecutionThread, LookupCallback, with_ledger};
pub(crate) use fetch_queues::{FetchQueues, PeerFetch};
pub(crate) use fetch_thread::FetchThread;
pub(crate) use ledger_settings::LedgerSettings;
pub(crate) use lent_views::{LendAt, LentViews};
pub(crate) use logic_watch::LogicWatch;
pub(crate) use outputs::{ExecutionOutputs, NoReplica};
pub(crate) use query_threads::QueryThreads;
pub(crate) use scheduled_queries::ScheduledQueries;
pub(crate) use slow_queries::SlowQueries;
pub(crate) use state_file::set_state_aside;
pub(crate) use watches::{WatchRequest, Watches};
