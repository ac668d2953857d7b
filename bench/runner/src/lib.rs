//! Benchmarks clusters of real processes, with TLS and fsync enabled and every response verified.
//! This crate is internal to Outvote.
//!
//! The load generator and the replicas are separate processes, so that their CPU time can be
//! measured separately. `options` holds the settings, and `public_kv` the application.
//! `outvote-testkit` runs the replicas as processes.
//! `load` generates and records client traffic. `costs` measures resource use,
//! `limit` estimates the machine's maximum throughput, and `measurements` combines these. `pages`
//! measures the chat as web app users see it, and `signing` the cost of signed responses.
//! `document` and `svg` help generate result pages. `attack` measures performance under attack, and
//! `growth` measures scaling. `library` measures the cost of automatic batching and of the typed
//! layer, with replicas in its own process. `uploads` measures blob uploads, and `reclaim` the cost
//! of erasing old history.

mod error;

mod options;
mod public_kv;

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
pub mod reclaim;
pub mod uploads;

pub use costs::{Breakdown, Cost, Kind, Syscall, SyscallEffect, kind_of, kinds_of, parse_syscalls};
pub use error::BenchError;
pub use limit::{HostRates, Limit, Workload};
pub use measurements::{
    CpuSeconds, FailoverReport, FirstCommitReport, IdleReport, LeaderFault, MeasurementFuture, Progress,
    ReadsPlan, ReadsReport, Step, SyscallCounts, ThroughputReport, TimelineReport, failover, first_commit,
    idle, reads, throughput, timeline,
};
pub use options::{Options, Signatures};
pub use pages::{ChatOperations, ChatUser, PagesReport, Plan as PagesPlan, Registrations, pages};
pub use public_kv::PublicKv;
pub use signing::{SignedPart, SigningReport, SigningRun, signing};
