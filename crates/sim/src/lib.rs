//! A virtual network, clock and disk for whole clusters, checkers that are separate from what they
//! check, and the abstract model of the protocol.
//!
//! Rings 1 and 2 run here exactly as shipped, with execution, liars and clients, on one thread and
//! from one seed: the same seed gives the same trace, byte for byte. [`campaign()`] runs many
//! seeds, several at once, [`replay`] one of them with the text of what happened; [`World`] is the
//! stage for scenarios.

pub mod random;

pub mod model;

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
mod event_queue;
pub mod gateway;
mod inspect;
pub mod ledger_driver;
mod old_disk_copies;
mod process_faults;
mod replica_actions;
mod requests;
pub mod world;

mod final_checks;

mod panics;
mod worker_threads;

pub mod audit;

mod colluders;
mod trusted_liar;

pub mod outcome;

pub mod shrink;

pub mod arena;
pub mod epochs;
pub mod mutation;
pub mod twins;

pub mod campaign;

pub use campaign::{Options, Report, campaign};
pub use checkers::Violation;
pub use network::{Kind, RuleEffect};
pub use outcome::{Mode, Outcome, Run, replay, run, run_plan};
pub use plan::{Fault, Network, Plan, Step, Trap};
pub use shrink::{Reduction, shrink};
pub use world::World;
// The name that released programs know.
#[doc(hidden)]
pub use RuleEffect as Verdict;
