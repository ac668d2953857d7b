//! What users lose under attack: each attack and its baseline in one run, on the same replicas, at
//! the same rate.
//!
//! Reading order: `rows` is the table of attacks; `crowd` are liars from outside, and `attackers`
//! lets all liars loose; `users` are those who lose something; `figures` is the arithmetic;
//! `experiment` runs one attack, `campaign` all of them; `report` is the printed shape, `page` the
//! document with its `plots`.

pub mod crowd;
pub mod rows;

mod attackers;
mod users;

pub mod figures;

mod campaign;
mod experiment;

pub mod page;
mod plots;
pub mod report;

pub(crate) use campaign::saturation;
pub(crate) use users::Users;

pub use campaign::{Plan, run};
pub use report::{AttackReport, GoalResult, RowReport};
// The name that released programs know.
#[doc(hidden)]
pub use GoalResult as Verdict;
