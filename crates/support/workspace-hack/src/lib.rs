//! An empty crate whose manifest enables the dependency features that tests and NAT traversal need.
//!
//! Cargo combines the features of all default members, so `cargo run`, `cargo test` and
//! `cargo test --workspace` share one build of the engine. No published crate depends on this one,
//! so it affects neither `cargo install` nor programs that use the library.
