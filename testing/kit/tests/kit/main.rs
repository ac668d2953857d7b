//! Tests the test kit.
#![allow(clippy::unwrap_used, reason = "a test stops at the first failure")]

mod file_search;
mod ports;
mod proxy;
mod random;
mod wait;
