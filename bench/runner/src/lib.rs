//! Benchmarks clusters of real processes, with TLS and fsync enabled and every response verified.
//! This crate is internal to Outvote.
//!
//! The load generator and the replicas are separate processes, so that their CPU time can be
//! measured separately. `options` holds the settings. `cluster` runs replicas as processes, also
//! for other tools. `load` generates and records client traffic. `costs` measures resource use,
//! `limit` estimates the machine's maximum throughput, and `measurements` combines these. `pages`
//! measures the chat as web app users see it, and `signing` the cost of signed responses.
//! `document` and `svg` help generate result pages. `attack` measures performance under attack, and
//! `growth` measures scaling. `library` measures the cost of automatic batching and of the typed
//! layer, with replicas in its own process.

mod error;

mod options;

pub mod cluster;
pub mod http;

pub mod load;

mod costs;
mod limit;

mod measurements;
mod pages;
mod signing;

pub mod document;
pub mod svg;

pub mod attack;
pub mod growth;
pub mod library;

pub use costs::{
    Breakdown, Call, Cost, Deed, Kind, Usage, calls_of, cpu_seconds_of_stat, kib_of_status, kind_of, kinds_of,
};
pub use error::BenchError;
pub use limit::{HostRates, Limit, Work};
pub use measurements::{
    Asked, CpuSeconds, FailoverReport, Fall, FirstCommitReport, IdleReport, Measuring, Progress, ReadsPlan,
    ReadsReport, Step, ThroughputReport, TimelineReport, failover, first_commit, idle, reads, throughput,
    timeline,
};
pub use options::{Options, Signatures};
pub use pages::{Guest, LettingIn, PagesReport, Phrases, Plan as PagesPlan, pages};
pub use signing::{CostOf, SigningReport, SigningRun, signing};
