//! The overlay on loopback: links, clients, relays and their bounds. `cargo xtask nat` tests it
//! behind NAT.

#![allow(clippy::disallowed_methods, reason = "tests change files as other programs do")]
#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

mod address_records;
#[path = "../../../transport/tests/transport/any_carrier.rs"]
mod any_carrier;
mod common;
mod forwarding;
#[path = "../../../../../testing/fuzzing/src/targets/overlay.rs"]
mod fuzz_targets;
mod invented_senders;
mod links;
mod parsers;
mod relay_bounds;
mod relay_server;
mod relays;
mod settings;
#[path = "../../../transport/tests/transport/common/mod.rs"]
mod tcp;
