//! A replica directory: its creation, its keys, its committee files and its application's name.

mod application;
pub(crate) mod former_key;
mod home;
mod membership_files;
pub mod new_directory;
mod own_keys;

pub use home::{NodeDir, NodeKeys, load_committee};
pub(crate) use home::{committee_text, generate};
pub(crate) use membership_files::{
    LoadedMembership, OfflineSince, SavedMembership, identity_in, replace, save_current_committee,
};
pub(crate) use own_keys::{check_link_key, check_member, load_identity};
