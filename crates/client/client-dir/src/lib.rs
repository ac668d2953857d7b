//! A client's directory on disk: the cluster's committee file, the users' keys and their outboxes.
//! This crate is internal to Outvote.
//!
//! A [`ClientDir`] is all that a program needs to [connect](ClientDir::connect) to a cluster,
//! follow its membership changes, and [send](sending::Sender) requests that survive a crash. It
//! prints nothing, and does not depend on the server. Applications use it through
//! `outvote_sdk::unstable::directory`.

mod dir;
mod error;

// Files in the directory.
pub mod committee_file;
pub mod files;
pub mod identities;
pub mod moves;
pub mod seen;

// Communication with the cluster.
pub mod address;
pub mod clock;
pub mod connection;
pub mod discovery;
pub mod following;
pub mod http;
pub mod sending;

pub use dir::ClientDir;
pub use error::Error;
