//! The rules of 0.1.0.

mod identities;
mod memberships;
mod messages;
