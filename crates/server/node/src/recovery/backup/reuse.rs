//! Takes over the previous generation's state as a hard link, so that a run does not write it again
//! until the next checkpoint. Files are never changed in place, so that generation stays whole.

use super::Pace;
use super::error::{BackupError, cannot};
use super::history::{Capture, STATE, open_state};
use super::index::{Entry, Index};
use outvote_ledger::BackupBase;
use outvote_util::os;
use std::fs;
use std::path::Path;

/// The generation that the new one replaces.
pub(super) struct Previous<'a> {
    pub(super) index: &'a Index,
    pub(super) root: &'a Path,
}

impl Previous<'_> {
    /// Links the state into the generation `to`, and returns its entry. Returns `None` if it is not
    /// the captured state, if it is damaged, or if the file system has no hard links, as exFAT.
    pub(super) fn link_state(
        &self,
        capture: &Capture,
        to: &Path,
        pace: Pace<'_>,
    ) -> Result<Option<Entry>, BackupError> {
        let entry = self.index.files.iter().find(|entry| entry.name == Path::new(STATE));
        let Some(entry) = entry.filter(|_| self.has_same_state(capture)) else { return Ok(None) };
        let path = to.join(STATE);
        if fs::hard_link(self.root.join(STATE), &path).is_err() {
            return Ok(None);
        }
        if matches!(entry.problem(to, pace), Ok(None)) {
            return Ok(Some(entry.clone()));
        }
        os::remove_file(&path).map_err(cannot("delete", &path))?;
        Ok(None)
    }

    fn has_same_state(&self, capture: &Capture) -> bool {
        let BackupBase::Stable(_, stable) = &capture.base else { return false };
        let Ok(Some(state)) = open_state(self.root) else { return false };
        let stored = &state.head().record.checkpoint;
        self.index.summary.checkpoint == Some(stable.sequence.0)
            && stored.id == stable.id
            && stored.state_root == stable.state_root
    }
}
