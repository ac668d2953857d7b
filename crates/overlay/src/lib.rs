//! NAT traversal and relays for replicas without a public address.
//!
//! This crate is internal to Outvote, and its API may change in any release.
