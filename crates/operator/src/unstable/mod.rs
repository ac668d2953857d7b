//! Extension points for an application that adds commands of its own.
//!
//! - `commands`, `console`, `links`: Add commands that behave like the operator commands, and links
//!   that lead users to a cluster.
//! - `web`: Add HTTP routes for browsers.
//!
//! This module needs the Cargo feature `unstable`. Any release may change or remove its items.

pub mod commands;
pub mod console;
pub mod links;
pub mod web;
