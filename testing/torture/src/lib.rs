//! Injects faults into clusters of real processes, and checks the histories that their clients
//! observed. This crate is internal to Outvote.
//!
//! `history`, `linearizability` and `chat_oracle` check histories, which `record`, `load` and
//! `chat` produce. `host` detects the host's capabilities. `nemeses` holds the fault scenarios,
//! `round` is the context that a scenario receives, and `cluster` starts the replicas. `play` runs
//! one scenario and `report` prints the results. `outvote-bench` manages the processes.

mod error;

mod chat_oracle;
mod history;
mod linearizability;

mod chat;
mod load;
mod record;

mod host;
mod nemeses;
mod round;

mod cluster;
mod play;
mod report;

pub use chat_oracle::{Heard, Posted, Removal, Shown, text_of, wrong_in};
pub use error::RoundError;
pub use history::{Answer, Call, HistoryOperation};
pub use host::{NAMESPACE_VARIABLE, Need, clock_library, is_apart};
pub use linearizability::{Anomaly, anomalies};
pub use load::{Load, LoadPlan};
pub use nemeses::all as all_nemeses;
pub use play::{Outcome, RoundResult, judged, play};
pub use record::{CertifiedRead, Record, Recorded};
pub use report::{rows_of, write as write_results};
pub use round::{Nemesis, Played, Round, Setting};
