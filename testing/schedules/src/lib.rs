//! Tests concurrent code under many thread interleavings. An ordinary test run sees only the one
//! interleaving that the operating system happens to choose. Here, the next thread is chosen
//! randomly at each step that other threads can observe, and each test tries thousands of schedules
//! (fault F-P12). This crate is internal to Outvote.
//!
//! The tests run the production source files of the node and the transport. Each test is a separate
//! crate that includes such a file by path and supplies [`sync`] as its `crate::sync`. That module
//! has the same names, but is backed by [shuttle](https://docs.rs/shuttle), which runs all the
//! test's threads on one real thread, one at a time. If no thread can run, there is a deadlock or a
//! lost wake-up, and the test fails with the schedule that caused it.
//!
//! The tests do not cover time, or memory orderings weaker than sequential consistency (each file
//! that uses those justifies them in comments). Each call to tokio's queues, semaphores and
//! notifications counts as one atomic step.
//!
//! An explored file may use only a few other modules, and must name them as `crate::...`. Its unit
//! tests belong in the `tests.rs` of its parent module, because they would otherwise run here too,
//! outside shuttle. Including the files avoids a second build of the node with `--cfg shuttle`.

mod explore;

pub mod tasks;

pub mod sync;

pub use explore::explore;
