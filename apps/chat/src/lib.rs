//! The group chat on a replica: its HTTP routes, its push sender and the built web app. This crate
//! is internal to Outvote.
//!
//! It re-exports all of `outvote-chat-core`, which has the formats and [`Chat`], the application
//! that replicas run. `http` is the API that the web app calls.

#[cfg(feature = "routes")]
mod applied_operations;
#[cfg(feature = "routes")]
#[doc(hidden)]
pub mod demo_replacement;
#[cfg(feature = "routes")]
mod forwarded;
#[cfg(feature = "routes")]
mod http;
#[cfg(feature = "routes")]
mod marks;
#[cfg(feature = "routes")]
mod public_url;
#[cfg(feature = "routes")]
#[doc(hidden)]
pub mod push;
#[cfg(feature = "routes")]
mod unconfirmed;
#[cfg(feature = "routes")]
mod wall_clock;

#[cfg(feature = "routes")]
pub use http::{owner_link, register_users, routes, routes_with_timeout};
pub use outvote_chat_core::*;
#[cfg(feature = "routes")]
pub use public_url::public_url;
