//! The pool of pending requests: its limits, fair scheduling, and relaying to the leader.
//! `agreement` turns the requests into batches.

mod arrivals;
mod ordered;
mod pool;
mod relay;

mod disk_space;
mod forwarding_budget;

mod batch_size;
mod blocked_time;
mod execution_backlog;
mod expected_sessions;
mod recent_requests;

mod nonce_map;
mod own_requests;
mod round_robin;
mod session;
mod unproposed;

pub(crate) use batch_size::BatchSize;
pub(crate) use disk_space::DiskSpace;
pub use disk_space::Space;
pub use execution_backlog::InProgress;
pub(crate) use execution_backlog::{ExecutionBacklog, Work};
pub(crate) use expected_sessions::ExpectedSessions;
pub(crate) use forwarding_budget::ForwardingBudget;
pub(crate) use pool::Pool;
pub(crate) use recent_requests::RecentRequests;
pub(crate) use relay::Relays;
