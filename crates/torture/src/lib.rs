//! Tortures clusters of real processes, and checks what their clients saw.
//!
//! Reading order: `history`, `linearizability` and `chat_oracle` are the judges; `record`, `load`
//! and `chat` make histories; `host` says what can be done here; `nemeses` are what is done,
//! `round` what they have in their hands, `cluster` whom they meet; `play` plays one and `report`
//! tells. The processes themselves are run by `outvote-bench`.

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
