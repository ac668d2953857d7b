//! Extension points for an application that works with bytes, and for its client.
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
