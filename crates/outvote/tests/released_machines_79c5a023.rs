//! This released program installs a log subscriber for the whole process, so it runs alone.

#![allow(dead_code, deprecated, clippy::all, reason = "it stays as it was")]

#[rustfmt::skip]
#[path = "../../../testing/released/79c5a023/programs/machines.rs"]
mod machines;
