//! Extension points for an application that adds commands of its own.
//!
//! This module needs the Cargo feature `unstable`. Any release may change or remove its items.

pub mod commands;
pub mod console;
pub mod links;
pub mod web;
