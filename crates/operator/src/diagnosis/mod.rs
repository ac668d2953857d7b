//! Explains the replicas' reports in plain words, for `status`, `doctor` and the commands that
//! wait.

pub(crate) mod advice;
pub(crate) mod blob_status;
pub(crate) mod disk_status;
pub(crate) mod fork;
pub(crate) mod membership;
#[doc(hidden)]
#[doc(hidden)]
pub mod proof_file;
pub(crate) mod rejoining;
pub(crate) mod stuck_commands;
