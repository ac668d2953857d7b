//! Measures, with real processes, how a cluster scales with the number of replicas, payload size,
//! batch size, clients and history, and how fast a wiped replica catches up.
//!
//! `plan` holds the options. `record` saves each series as JSON, so that one series can be measured
//! again without the others. `loads` has the series that use a fresh cluster per data point, and
//! `history` and `catch_up` are the long-running ones. `campaign` runs them in sequence. `page`
//! writes the documentation section with its `tables` and `plots`.

mod plan;
mod record;

mod catch_up;
mod history;
mod loads;

mod campaign;

mod page;
mod plots;
mod tables;

pub use campaign::{Measured, run};
pub use page::{BEGIN, END, section, write};
pub use plan::{Plan, ScalingSeries};
pub use record::{CatchUpRow, HistoryRow, HistorySample, LoadRow, Record, Records, Rows, Skipped};
