//! Benchmarks Outvote against alternative systems, all installed and measured in one run on one
//! machine. This crate is internal to Outvote.
//!
//! `plan` holds the options, and `workload` describes a single load. `install` fetches the programs
//! and `processes` runs them. `cluster` manages one system's replicas, `load` drives them with the
//! `bench/peer-drivers` program, and `system_runner` combines the two. `systems` lists the systems
//! and the features that each omits. `campaign` measures them in turn and reports its `progress`.
//! `statistics` computes the results. `concurrency` and `reads` compare Outvote with etcd,
//! `bft_comparison` compares it with other BFT systems, and `goals` holds the goals of
//! crash-tolerant mode. `report` defines the output format, and `page` writes the documentation
//! with its `tables` and `plots`.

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
mod progress;

pub mod bft_comparison;
pub mod concurrency;
pub mod goals;
pub mod reads;
pub mod statistics;

pub mod page;
mod plots;
pub mod report;
mod tables;

pub use campaign::{Environment, run};
pub use error::PeerError;
pub use install::{Program, Tools, locked_version};
pub use plan::{Plan, Table};
