//! Tests of the execution thread, the state database and the archive together.

mod archive;
mod audit;
mod fixtures;
mod query_limits;
mod state_commits;
