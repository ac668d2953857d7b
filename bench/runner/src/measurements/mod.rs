//! Complete benchmarks that run against an already started cluster.

mod failover;
mod idle;
mod reads;
mod throughput;
mod throughput_report;
mod timeline;

pub(crate) use failover::median;
pub use failover::{FailoverReport, LeaderFault, failover};
pub use idle::{FirstCommitReport, IdleReport, first_commit, idle};
pub use reads::{ReadsPlan, ReadsReport, reads};
pub use throughput::throughput;
pub use throughput_report::{CpuSeconds, ThroughputReport};
pub use timeline::{Step, SyscallCounts, TimelineReport, timeline};

use crate::error::BenchError;
use futures_util::future::LocalBoxFuture;

/// A running measurement. It is boxed so that its code is compiled once in this crate, and not
/// again in each program that awaits it.
pub type MeasurementFuture<'a, T> = LocalBoxFuture<'a, Result<T, BenchError>>;

/// A callback for progress messages.
pub type Progress<'a> = &'a (dyn Fn(&str) + Sync);
