//! Tests `Peer` with friends who share a messenger. `testing/copier` does so with real processes.

mod app;

mod alone;
mod groups;
mod reading;
mod stories;
