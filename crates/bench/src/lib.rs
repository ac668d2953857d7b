//! Measures clusters of real processes: TLS, fsync, every answer checked.
//!
//! The load generator and the replicas are different processes, so that their processor time is
//! told apart. Reading order: `options` is what was asked; `cluster` runs replicas, for whatever
//! else needs them as processes, too; `load` is what clients do, and records it; `costs` says what
//! was used, and `limit` what this machine could do at best; `measurements` puts these together.
//! `pages` measures what people who look at a page see of a chat, `signing` what their signed
//! answers cost. `document` and `svg` are what pages of figures are made of; `attack` measures what
//! users lose while somebody attacks, `growth` how all of it grows.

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
