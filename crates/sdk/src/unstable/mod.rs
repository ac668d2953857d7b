//! Extension points for an application that works with bytes, and for its client.
//!
//! - `statements`: Sign and verify your own statements, by users or by replicas.
//! - `encoding`: Decode untrusted bytes without trusting their length prefixes.
//! - `requests`: Build and check whole requests.
//! - `rules`: Switch an application on bytes to a newer rules version.
//! - `route_messages`: Send a message to one replica, outside consensus.
//! - `blocks`: Test with whole blocks. It needs the feature `sandbox`.
//! - `directory`: Keep a client's keys and committee on disk. It needs the feature `directory`.
//!
//! This module needs the Cargo feature `unstable`. Any release may change or remove its items.

#[cfg(feature = "sandbox")]
pub mod blocks;
#[cfg(feature = "directory")]
pub mod directory;
pub mod encoding;
pub mod requests;
pub mod route_messages;
pub mod rules;
pub mod statements;
