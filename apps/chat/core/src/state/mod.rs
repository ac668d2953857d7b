//! The records of the chat's replicated state, and typed access to them. `keys` defines where each
//! record is stored.

mod access;
mod blobs;
mod devices;
mod lobby;
mod owners;
mod records;
mod sponsors;
mod store;
mod users;
mod version;

pub(crate) use {blobs::*, devices::*, lobby::*, records::*, sponsors::*, store::*, users::*};
