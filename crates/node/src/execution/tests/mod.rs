//! Tests of the execution thread, the state database and the archive together.

mod archive;
mod fixtures;
mod state_commits;
