//! The steps of the calls, between which the operator's commands ask their user questions. This
//! module is internal.

pub use super::backup::back_up_with;
pub use super::listening::{follow_address, set_listen_addresses};
pub use super::restoration::Restoration;
pub use super::restore_source::{OpenedBackup, RestoreSource, has_only_unused_keys, is_restored_entry};
