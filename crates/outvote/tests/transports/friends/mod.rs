//! Tests `Peer` with friends who share a messenger. `testing/copier` does so with real processes.

mod app;

mod alone;
mod commands;
mod evening;
mod groups;
mod members;
mod messages;
mod reading;
mod stories;
