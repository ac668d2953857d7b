//! Tests the chat's rules (`apps/chat/docs/spec/rules.md`), and upgrades between rules versions.

pub mod town;

pub(crate) mod accounts;
mod beginning;
mod blob_vectors;
pub(crate) mod blobs;
mod blocks;
mod claims;
mod content;
mod decisions;
mod derived_rights;
mod directs;
mod door;
mod edits;
mod erased_texts;
mod erasure;
pub(crate) mod files;
mod first;
mod guests;
#[cfg(feature = "injected-bugs")]
mod injected_bugs;
mod invitation_vectors;
mod invitations;
mod invitations_served;
mod joining;
mod names;
mod owner_links;
pub(crate) mod polls;
pub(crate) mod profiles;
mod readers_model;
mod reading;
mod released;
mod released_features;
mod roles;
pub(crate) mod sealed;
mod similar_names;
mod sponsors;
mod storage;
pub(crate) mod subscriptions;
mod titles;
mod upgrade;
mod withdrawals;
