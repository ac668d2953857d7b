//! The flush calls, and the decision when to fall back to plain `fsync`.

use crate::os::{open_to_flush, plain_fsync};
use std::fs::File;
use std::io;
use std::path::Path;

/// The errors with which a file system rejects a flush command that it does not implement.
/// Windows has only one such command.
const UNSUPPORTED: &[i32] =
    if cfg!(unix) { &[libc::ENOTSUP, libc::EOPNOTSUPP, libc::ENOTTY, libc::EINVAL] } else { &[] };

/// Flushes a file's contents and metadata, like [`File::sync_all`].
///
/// # Errors
/// Fails if the file may not be durable.
#[allow(clippy::disallowed_methods, reason = "this is the wrapper that other code must call")]
pub fn sync_all(file: &File) -> io::Result<()> {
    with_fallback(file.sync_all(), || plain_fsync(file))
}

/// Flushes a directory, so that created, renamed and deleted entries survive a power failure.
///
/// # Errors
/// Fails if the directory cannot be opened, or if its entries may not be durable.
pub fn sync_directory(path: &Path) -> io::Result<()> {
    sync_all(&open_to_flush(path)?)
}

/// Returns the result of a flush, or calls `fallback` if the file system does not implement the
/// command that the flush used.
///
/// # Errors
/// Returns every other error of the flush unchanged, and any error of the fallback.
pub fn with_fallback(flushed: io::Result<()>, fallback: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
    match flushed {
        Err(error) if error.raw_os_error().is_some_and(|code| UNSUPPORTED.contains(&code)) => fallback(),
        other => other,
    }
}
