//! Certificates for a replica's HTTPS listener, from files or from an ACME authority.
//!
//! This crate is internal to Outvote, and its API may change in any release.
