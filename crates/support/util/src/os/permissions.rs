//! Owners and permissions.
//!
//! On Windows, a new file inherits its directory's access list, which Outvote neither reads nor
//! changes. The default list of a user's profile keeps other ordinary users out.

#![cfg_attr(windows, allow(unused_variables, reason = "Windows has neither modes nor user numbers"))]

use std::fs::{self, DirBuilder, Metadata, OpenOptions};
use std::io;
#[cfg(unix)]
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::Path;

/// Chooses the permissions of a new file or directory.
pub trait UnixMode {
    /// Sets the mode on Unix, and does nothing on Windows.
    fn unix_mode(&mut self, mode: u32) -> &mut Self;
}

impl UnixMode for OpenOptions {
    fn unix_mode(&mut self, mode: u32) -> &mut Self {
        cfg_select! { unix => self.mode(mode), windows => self }
    }
}

impl UnixMode for DirBuilder {
    fn unix_mode(&mut self, mode: u32) -> &mut Self {
        cfg_select! { unix => self.mode(mode), windows => self }
    }
}

/// Returns a file's permission bits, or `None` on Windows.
#[must_use]
pub fn mode(metadata: &Metadata) -> Option<u32> {
    cfg_select! { unix => Some(metadata.mode() & 0o7777), windows => None }
}

/// Changes a file's permission bits.
///
/// # Errors
/// Fails if the system refuses, and always on Windows.
pub fn set_mode(path: &Path, mode: u32) -> io::Result<()> {
    cfg_select! {
        unix => fs::set_permissions(path, fs::Permissions::from_mode(mode)),
        windows => Err(io::ErrorKind::Unsupported.into()),
    }
}

/// Returns the user ID of a file's owner, or `None` on Windows.
#[must_use]
pub fn owner(metadata: &Metadata) -> Option<u32> {
    cfg_select! { unix => Some(metadata.uid()), windows => None }
}

/// Returns this process's effective user ID, or `None` on Windows.
///
/// # Errors
/// May fail if the process cannot open any more files.
pub fn try_user_id() -> io::Result<Option<u32>> {
    cfg_select! {
        windows => Ok(None),
        // The standard library has no `geteuid`, but Linux makes that user the owner of every new
        // pipe, which saves clients three dependencies.
        target_os = "linux" => Ok(owner(&fs::File::from(std::os::fd::OwnedFd::from(io::pipe()?.0)).metadata()?)),
        _ => Ok(Some(rustix::process::geteuid().as_raw())),
    }
}

/// Like [`try_user_id`], but also returns `None` after an error.
#[must_use]
pub fn user_id() -> Option<u32> {
    try_user_id().ok().flatten()
}

/// Returns true if this process runs as root on Unix.
#[must_use]
pub fn is_root() -> bool {
    user_id() == Some(0)
}

/// Returns true on Windows if `path` is outside the user's profile, where other users can usually
/// read it. The path need not exist yet.
#[must_use]
pub fn is_outside_profile(path: &Path) -> bool {
    cfg!(windows) && is_outside(path, std::env::home_dir().as_deref())
}

/// Returns true unless `path` leads into `profile`. Links are followed, and a path that does not
/// exist is judged by its nearest ancestor that does.
fn is_outside(path: &Path, profile: Option<&Path>) -> bool {
    let is_inside = || {
        let profile = fs::canonicalize(profile?).ok()?;
        let path = std::path::absolute(path).ok()?;
        let existing = path.ancestors().find_map(|ancestor| fs::canonicalize(ancestor).ok())?;
        Some(existing.starts_with(profile))
    };
    is_inside() != Some(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_path_that_leads_into_a_known_profile_is_inside() {
        let users = tempfile::tempdir().unwrap();
        let [ada, adam] = ["ada", "adam"].map(|name| users.path().join(name));
        for profile in [&ada, &adam] {
            fs::create_dir(profile).unwrap();
        }
        assert!(!is_outside(&ada.join("new/keys/link.key"), Some(&ada)));
        assert!(is_outside(&adam.join("link.key"), Some(&ada)));
        assert!(is_outside(&ada.join("../adam/link.key"), Some(&ada)));
        assert!(is_outside(&ada, None) && is_outside(&ada, Some(&users.path().join("missing"))));
        #[cfg(unix)]
        {
            std::os::unix::fs::symlink(&adam, ada.join("link")).unwrap();
            assert!(is_outside(&ada.join("link/link.key"), Some(&ada)));
        }
    }
}
