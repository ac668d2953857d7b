//! Renames and deletes files.
//!
//! On Windows, these calls fail while a virus scanner or an indexer has the file open, so they are
//! repeated for a short time. Callers must close their own handles to a file that they replace, and
//! to all files in a directory that they rename.

use super::ErrorClass;
use std::path::Path;
use std::time::Duration;
use std::{fs, io};

/// The pause starts at a millisecond and doubles, so all retries take two seconds.
const RETRIES: u32 = 11;

/// Like [`fs::rename`].
///
/// # Errors
/// Returns the error of the last attempt.
pub fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    retry_while_in_use(|| fs::rename(&from, &to))
}

/// Like [`fs::remove_file`].
///
/// # Errors
/// Returns the error of the last attempt.
pub fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    retry_while_in_use(|| fs::remove_file(&path))
}

/// Like [`fs::remove_dir_all`].
///
/// # Errors
/// Returns the error of the last attempt.
pub fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    retry_while_in_use(|| fs::remove_dir_all(&path))
}

fn retry_while_in_use(call: impl Fn() -> io::Result<()>) -> io::Result<()> {
    for retry in 0..RETRIES {
        match call() {
            Err(error) if ErrorClass::of(&error) == ErrorClass::MayBeInUse => {
                std::thread::sleep(Duration::from_millis(1 << retry));
            }
            done => return done,
        }
    }
    call()
}
