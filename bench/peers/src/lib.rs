//! Benchmarks Outvote against alternative systems, all installed and measured on one machine. This
//! crate is internal to Outvote.
//!
//! `workload` describes a single load, and `plan` lists the loads of a run. `install` fetches the
//! programs and `processes` runs them. `cluster` manages one system's replicas, `load` drives them
//! with the `bench/peer-drivers` program, and `system_runner` combines the two. `systems` lists the
//! systems with their settings. `campaign` measures them in turn, reports its `progress`, and keeps
//! each sample in a `journal`. `results` finds each system's best setting and applies `statistics`.
//!
//! `concurrency` and `reads` compare Outvote with etcd, `bft_comparison` compares it with other BFT
//! systems, `latency` relates latency to offered load, `growing_data` writes new keys, and `goals`
//! evaluates the goals. `report` defines the output format, and `tables` formats it for the
//! terminal. `page` writes the documentation with its `summaries` and `plots`.

mod error;

mod plan;
pub mod workload;

mod install;

mod processes;

pub mod cluster;
pub mod load;
mod system_runner;

pub mod systems;

mod campaign;
mod journal;
mod progress;

pub mod results;
pub mod statistics;

pub mod bft_comparison;
pub mod concurrency;
pub mod goals;
pub mod growing_data;
pub mod latency;
pub mod reads;

pub mod page;
mod plots;
pub mod report;
mod summaries;
mod tables;

pub use campaign::{Environment, Outcome, run};
pub use error::PeerError;
pub use install::{Program, Tools, locked_version};
pub use plan::{Plan, Table};
