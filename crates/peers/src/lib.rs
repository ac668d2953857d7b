//! Outvote beside what a user would pick instead: installed, driven and measured in one run, on one
//! machine.
//!
//! Reading order: `plan` is what was asked, `work` a single load; `install` gets the programs, and
//! `processes` runs them; `cluster` has the members of one system; `load` drives it through the
//! program of `bench-peers`, and `stage` puts both together; `systems` is the table of all, each
//! with what it switches off; `campaign` measures them in turn, round by round, and tells its
//! `progress`; `figures` is the arithmetic, `ladder` and `reads` the loads on which ours is held
//! against etcd, `rivals` who else outvotes a liar, and `goals` what the federated mode is held to;
//! `report` is the printed shape, `page` the sections of the document, with its `tables` and
//! `plots`.

mod error;

mod plan;
pub mod work;

mod install;

mod processes;

pub mod cluster;
pub mod load;
mod stage;

pub mod systems;

mod campaign;
mod progress;

pub mod figures;
pub mod goals;
pub mod ladder;
pub mod reads;
pub mod rivals;

pub mod page;
mod plots;
pub mod report;
mod tables;

pub use campaign::{Ground, run};
pub use error::PeerError;
pub use install::{Program, Tools, locked_version};
pub use plan::{Plan, Table};
