//! A deterministic simulator for whole clusters, with a virtual network, clock and disk. The crate
//! also contains independent invariant checkers and an abstract model of the protocol. It is
//! internal to Outvote.
//!
//! The production protocol and replica code runs here unchanged, together with execution, liars and
//! clients. Everything runs on one thread and is driven by one seed, so the same seed produces a
//! byte-identical trace. [`campaign()`] runs many seeds in parallel, [`replay`] runs one seed and
//! records its events as text, and [`World`] lets tests script their own scenarios.

pub mod random;

pub mod model;

mod admission;
mod application;
mod bounded_damage;
pub mod client;
mod digest_tables;
pub mod disk;
pub mod keys;

pub mod session_client;

pub mod network;
pub mod plan;

mod fault;
mod swarm;

pub mod coverage;

pub mod machine;
pub mod trace;

pub mod checkers;

mod apply_disk_fault;
mod apply_fault;
pub mod backups;
mod delegation;
mod event_queue;
pub mod gateway;
mod inspect;
pub mod ledger_driver;
mod old_disk_copies;
mod process_faults;
mod replica_actions;
mod requests;
mod retention_hold;
pub mod upgrades;
pub mod world;

mod final_checks;

mod panics;
mod worker_threads;

pub mod audit;

mod colluders;
mod trusted_liar;

pub mod outcome;

pub mod shrink;

pub mod epochs;
pub mod mutation;
pub mod scenario_cluster;
pub mod twins;

pub mod campaign;

pub use application::Edition;
pub use campaign::{Options, Report, campaign};
pub use checkers::Violation;
pub use network::{Kind, RuleEffect};
pub use outcome::{Mode, Outcome, Run, replay, run, run_plan};
pub use plan::{FORGETTING_SEEDS, Fault, Network, Plan, SALTING_SEEDS, Step, Trap};
pub use shrink::{Reduction, shrink};
pub use upgrades::UPGRADE_SEEDS;
pub use world::World;
