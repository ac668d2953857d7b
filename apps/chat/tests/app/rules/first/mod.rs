//! Tests the chat rules of release 0.1.0.

mod identities;
mod memberships;
mod messages;
