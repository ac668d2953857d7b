//! The group chat on a replica: its HTTP routes, its push sender and the built web app. This crate
//! is internal to Outvote.
//!
//! It re-exports all of `outvote-chat-core`, which has the formats and [`Chat`], the application
//! that replicas run. `http` is the API that the web app calls.

mod applied_operations;
#[doc(hidden)]
pub mod demo_replacement;
mod forwarded;
mod http;
mod marks;
#[doc(hidden)]
pub mod push;
mod registration;
mod unconfirmed;
mod wall_clock;

pub use http::{owner_link, register_users, routes, routes_with_timeout};
pub use outvote_chat_core::*;
pub use registration::{REPLICA_FILES, register};
