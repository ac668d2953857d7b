//! The calls for files, locks and permissions that differ between Unix and Windows.
//!
//! Clippy rejects the underlying calls in the rest of the product. A fact that a system does not
//! have, such as a file's mode on Windows, is `None`, so that no caller reports a skipped check as
//! passed.

#![allow(clippy::disallowed_methods, reason = "these are the wrappers that other code must call")]

mod entries;
mod errors;
mod files;
mod lock;
mod names;
mod permissions;
#[cfg(feature = "server")]
mod resources;
mod temporary;

pub use entries::{remove_dir_all, remove_file, rename};
pub use errors::ErrorClass;
pub(crate) use files::plain_fsync;
pub use files::{FileAt, allocated_bytes, open_to_flush, stdout_at};
pub use lock::{LOCK_FILE_ENDING, Lock};
pub use names::{is_plain_name, is_reserved_name, with_slashes};
pub use permissions::{UnixMode, is_outside_profile, is_root, mode, owner, set_mode, try_user_id, user_id};
#[cfg(feature = "server")]
pub use resources::{
    DiskSpace, disk_space, drop_cached_pages, file_system_type, lower_thread_priority, raise_open_file_limit,
    volume_id,
};
pub(crate) use temporary::{claim_temporary, release_temporary};
