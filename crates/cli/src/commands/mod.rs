//! The commands, one file each.

pub(crate) mod advise;
pub(crate) mod completions;
pub(crate) mod demo;
pub(crate) mod join;
pub(crate) mod kv;
#[cfg_attr(not(feature = "laboratory"), path = "laboratory_stubs.rs")]
pub(crate) mod laboratory;
pub(crate) mod manual;
pub(crate) mod receipt;
#[cfg(feature = "demo")]
pub(crate) mod traitor;
