//! Extension points for an application that works with bytes, and for its client.
//!
//! This module needs the Cargo feature `unstable`. Any release may change or remove its items.
