//! Runs consensus: the core thread that owns the replica, its peer connections, and its write-ahead
//! log.
//!
//! The ledger's output returns to the core through [`LedgerOutputs`], after the waiting clients
//! have been notified.

mod core_report;
mod core_runtime;
mod core_thread;
mod epoch_event;
mod frame_queue;
mod inbox;
mod ledger_outputs;
mod links;
mod log_queue;
mod log_thread;
mod logs;
mod operator_log;
mod reachability;

pub(crate) use core_report::CoreReport;
pub(crate) use core_runtime::CoreRuntime;
pub(crate) use core_thread::{CoreOutputs, CoreParts, CoreThread};
pub(crate) use epoch_event::EpochEvent;
pub(crate) use inbox::{CoreEvent, CoreSender, Inbox, inbox};
pub(crate) use ledger_outputs::{LedgerOutputs, send_to_core};
pub(crate) use links::start_links;
pub(crate) use log_queue::LogQueue;
pub(crate) use log_thread::{LogJob, LogThread};
pub(crate) use logs::{Logs, OpenLog, executed_in, last_replayed};
pub(crate) use operator_log::NEW_KEYS_REMEDY;
