//! Measures how much performance honest users lose under attack. Each attack and its baseline are
//! measured in one run, on the same replicas and at the same request rate.
//!
//! `rows` lists the attacks. `crowd` implements external attackers, `attackers` starts all kinds of
//! attacker, and `honest_load` generates the honest load, to which `new_clients` adds. `metrics`
//! computes the results.
//! `experiment` runs one attack and `campaign` runs all of them. `report` defines the output
//! format, and `page` saves it as Markdown with its `plots`.

pub mod crowd;
pub mod rows;

mod attackers;
mod honest_load;
mod new_clients;

pub mod metrics;

mod campaign;
mod cpu_meter;
mod experiment;

pub mod page;
mod plots;
pub mod report;

pub(crate) use campaign::saturation;
pub(crate) use honest_load::HonestLoad;

pub use campaign::{Plan, run};
pub use report::{AttackReport, GoalResult, RowReport};
