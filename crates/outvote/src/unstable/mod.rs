//! Extension points for an application that adds settings, messages or routes to its replicas.
//!
//! | Module | Job |
//! | --- | --- |
//! | [`settings`] | A section of `config/config.toml` |
//! | [`files`] | Files in the replica directory |
//! | [`status`] | A part of the status, and notes in `doctor` |
//! | [`messages`] | Messages between replicas, outside consensus |
//! | [`unconfirmed`] | Signed requests that wait on the replicas while there is no quorum |
//! | [`local`] | Unconfirmed reads of one replica's state |
//! | [`attestations`] | Facts that a replica signs about itself |
//! | [`upgrades`] | Work that follows the activation of newer rules |
//! | [`demo`] | Control of a demo cluster |
//!
//! The other modules come from `outvote-sdk`. The parts for HTTP routes are in
//! `outvote_operator::unstable::web`.
//!
//! This module needs the Cargo feature `unstable`. Any release may change or remove its items.

pub mod attestations;
pub mod demo;
pub mod files;
pub mod local;
pub mod messages;
pub mod settings;
pub mod status;
pub mod unconfirmed;
pub mod upgrades;

#[doc(inline)]
pub use outvote_sdk::unstable::*;
