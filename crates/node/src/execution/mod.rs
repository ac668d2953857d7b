//! Drives the ledger: the execution thread, its state database, and the thread that serves lagging
//! peers. [`ExecutionOutputs`] defines where the output goes.

mod alarms;
mod archive_store;
mod backend;
mod committer;
mod execution_thread;
mod fetch_queues;
mod fetch_thread;
mod ledger_settings;
mod outputs;
mod scheduled_queries;
mod state_file;
mod watch_index;
mod watches;

pub use archive_store::DatabaseArchive;
pub use backend::RedbBackend;
pub use execution_thread::{EpochContext, ExecutionJob, ExecutionThread, LookupCallback, with_ledger};
pub use fetch_queues::FetchQueues;
pub(crate) use fetch_queues::PeerFetch;
pub use fetch_thread::FetchThread;
pub use ledger_settings::LedgerSettings;
pub use outputs::{ExecutionOutputs, NoReplica};
pub use scheduled_queries::ScheduledQueries;
pub use state_file::open_state;
pub(crate) use watches::WatchRequest;
pub use watches::Watches;
