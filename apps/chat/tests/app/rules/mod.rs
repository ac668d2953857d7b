//! Tests the chat's rules (`docs/reference/chat.md`), and upgrades between rules versions.

pub mod town;

mod beginning;
mod blocks;
mod claims;
mod content;
mod directs;
mod door;
mod edits;
mod files;
mod first;
mod invitation_vectors;
mod invitations;
#[cfg(feature = "routes")]
mod invitations_served;
mod joining;
mod names;
mod reading;
mod released;
mod roles;
mod sealed;
mod titles;
mod upgrade;
