//! Marks a replica directory whose state was saved in a snapshot. Restarting that replica could
//! create a second history alongside the successor cluster's.

use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::{confirm, note};
use outvote::NodeDir;
use outvote_directory::{ReplicaFile, SNAPSHOT_MARKER_TEXT};
use std::path::Path;

/// How a replica's state got into a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SnapshotMarker {
    /// The operator saved the state.
    Saved,
    /// The operator signed the state for a move to a new cluster.
    Signed,
}

impl SnapshotMarker {
    const fn file(self) -> ReplicaFile {
        match self {
            Self::Saved => ReplicaFile::SavedInSnapshot,
            Self::Signed => ReplicaFile::SignedForSnapshot,
        }
    }

    pub(crate) fn mark(self, home: &Path) -> Result<(), Failure> {
        files::replace_public(&home.join(self.file()), SNAPSHOT_MARKER_TEXT)
    }

    /// Succeeds if the directory has no marker, or if the operator confirms or forces the start.
    /// Returns true in the second case.
    pub(crate) fn confirm(home: &Path, is_forced: bool) -> Result<bool, Failure> {
        Self::confirm_with(home, is_forced, false)
    }

    /// Like `confirm`, for a replica of `demo` or `dev`. Releases before 0.2 left an empty marker
    /// and let scripts start such a cluster again, so it may have been in use ever since.
    pub(crate) fn confirm_local(home: &Path) -> Result<(), Failure> {
        let is_empty = std::fs::metadata(home.join(Self::Saved.file())).is_ok_and(|marker| marker.len() == 0);
        Self::confirm_with(home, false, is_empty).map(drop)
    }

    fn confirm_with(home: &Path, is_forced: bool, starts_without_terminal: bool) -> Result<bool, Failure> {
        let Some(marker) = NodeDir::new(home).snapshot_marker() else { return Ok(false) };
        note(
            "warning: this replica's state was saved in a snapshot. If a new cluster has started from \
             that snapshot, restarting this cluster creates a second, conflicting history",
        );
        if marker == Self::Signed.file() {
            note(
                "your signature on the snapshot stays valid, but the snapshot will not include anything \
                 that is written from now on. Ask the operator who requested the snapshot to delete it",
            );
        }
        if !is_forced && !confirm("Start this replica anyway?").unwrap_or(starts_without_terminal) {
            return Err(Failure::usage(format!(
                "the replica was not started. Start the new cluster's replica instead. If no new cluster \
                 uses the snapshot, add --force to `start` or `restore`, or delete {}",
                home.join(marker).display()
            )));
        }
        Ok(true)
    }

    /// Removes the markers. Call this only once the start cannot be refused any more.
    pub(crate) fn clear(home: &Path) {
        for marker in [Self::Signed, Self::Saved] {
            // If a marker cannot be removed, the next start just asks again.
            let _ = std::fs::remove_file(home.join(marker.file()));
        }
    }
}
