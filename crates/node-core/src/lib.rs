//! The threads and tasks of a running replica (layer 3). They move bytes between sockets, files and
//! the sans-I/O inner layers, and make no consensus decisions. This crate is internal to Outvote:
//! `outvote-node` configures and starts its parts, and applications use the `outvote` crate.
//!
//! Each directory is a module whose interface is its `mod.rs`. A module may depend only on those
//! below it in this table:
//!
//! | Module | Responsibility |
//! | --- | --- |
//! | `http` | Serves metrics, health checks and the application's routes |
//! | `ordering` | Runs the consensus core, its peer connections and its write-ahead log |
//! | `serving` | Accepts clients' requests and sends replies |
//! | `execution` | Drives the ledger, which executes and stores blocks |
//! | `process` | Provides shared infrastructure: identity, status, clocks and threads |
//!
//! The `sync` module re-exports synchronisation primitives, so that tests can replace them.
//!
//! Every request passes through this crate, so it is optimised, while `outvote-node` is not.
//! Generic and `async` functions are compiled in the crate that calls them. An entry point that
//! handles requests must therefore be neither, and returns a [`process::Task`] instead.
//! Conversely, a large function that only `outvote-node` calls, and that need not be fast, is
//! marked `#[inline]`, so that it is compiled there.
#![allow(missing_docs, reason = "most fields are public only for `outvote-node`")]

pub mod execution;
pub mod http;
pub mod ordering;
pub mod process;
pub mod serving;
mod sync;
