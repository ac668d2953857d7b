//! The commands, one file each.

pub(crate) mod advise;
pub(crate) mod committee;
pub(crate) mod config;
pub(crate) mod demo;
pub(crate) mod doctor;
pub(crate) mod evidence;
pub(crate) mod init;
pub(crate) mod join;
pub(crate) mod kv;
#[cfg_attr(not(feature = "laboratory"), path = "elsewhere.rs")]
pub(crate) mod laboratory;
pub(crate) mod receipt;
pub(crate) mod snapshot;
pub(crate) mod start;
pub(crate) mod status;
pub(crate) mod testnet;
#[cfg(feature = "demo")]
pub(crate) mod traitor;
