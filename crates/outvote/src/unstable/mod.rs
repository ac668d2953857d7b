//! Extension points for an application that adds settings, messages or routes to its replicas.
//!
//! This module needs the Cargo feature `unstable`. Any release may change or remove its items.

#[doc(inline)]
pub use outvote_sdk::unstable::*;
