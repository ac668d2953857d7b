//! Tests `Peer` with friends who share a messenger. `testing/copier` does so with real processes.

mod app;

mod alone;
mod commands;
mod groups;
mod messages;
mod reading;
mod stories;
