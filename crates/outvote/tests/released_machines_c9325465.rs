//! This released program installs a log subscriber for the whole process, so it runs alone.

#![allow(clippy::disallowed_methods, reason = "a user's program calls the system directly")]
#![allow(dead_code, deprecated, clippy::all, reason = "it stays as it was")]

#[rustfmt::skip]
#[path = "../../../testing/released/c9325465/programs/machines.rs"]
mod machines;
