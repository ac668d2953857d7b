//! Drives the ledger: the execution thread, its state database, and the thread that serves lagging
//! peers. [`Outlets`] defines where the output goes.

mod alarms;
mod answer_thread;
mod archive_store;
mod backend;
mod committer;
mod execution_thread;
mod leading_questions;
mod opening;
mod outlets;
mod questions;
mod state_file;

pub(crate) use answer_thread::AnswerThread;
pub(crate) use archive_store::DatabaseArchive;
pub(crate) use backend::RedbBackend;
pub(crate) use execution_thread::{Asker, ExecutionJob, ExecutionThread, Run, with_ledger};
pub(crate) use leading_questions::LeadingQuestions;
pub(crate) use opening::Opening;
pub(crate) use outlets::{NoReplica, Outlets};
pub(crate) use questions::{Question, Questions};
pub(crate) use state_file::open_state;
