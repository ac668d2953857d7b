//! Takes over the previous generation's state and blocks as hard links, so that a run writes only
//! the new blocks. Files are never changed in place, so the previous generation stays whole.

use super::Pace;
use super::error::{BackupError, cannot};
use super::history::{Blocks, Capture, STATE, is_block_file, open_state};
use super::index::{Entry, Index};
use outvote_ledger::BackupBase;
use outvote_types::Sequence;
use outvote_util::os;
use std::fs;
use std::path::Path;

/// A backup with this many files of blocks gets a single one again.
const BLOCK_FILES_MAX: usize = 32;

/// The generation that the new one replaces.
pub(super) struct Previous<'a> {
    pub(super) index: &'a Index,
    pub(super) root: &'a Path,
}

/// The files that a new generation has taken over.
#[derive(Default)]
pub(super) struct Reused {
    pub(super) state: Option<Entry>,
    pub(super) block_files: Vec<Entry>,
    /// The last block in `block_files`.
    pub(super) last_block: Option<Sequence>,
}

impl Previous<'_> {
    /// Links the intact files that agree with `capture` into the generation `to`.
    pub(super) fn reuse(&self, capture: &Capture, to: &Path, pace: Pace<'_>) -> Result<Reused, BackupError> {
        let mut reused = Reused::default();
        if self.has_same_state(capture) {
            reused.state = self.link(|name| name == Path::new(STATE), to, pace)?.pop();
        }
        if self.has_same_blocks(capture)? {
            reused.block_files = self.link(is_block_file, to, pace)?;
            let last = Sequence(self.index.summary.sequence);
            reused.last_block = (!reused.block_files.is_empty()).then_some(last);
        }
        Ok(reused)
    }

    fn has_same_state(&self, capture: &Capture) -> bool {
        let BackupBase::Stable(_, stable) = &capture.base else { return false };
        let Ok(Some(state)) = open_state(self.root) else { return false };
        let stored = &state.head().record.checkpoint;
        self.index.summary.checkpoint == Some(stable.sequence.0)
            && stored.id == stable.id
            && stored.state_root == stable.state_root
    }

    /// Returns true if the blocks start where the capture does, and end with one of its blocks.
    fn has_same_blocks(&self, capture: &Capture) -> Result<bool, BackupError> {
        let summary = &self.index.summary;
        let has_same_start = match &capture.base {
            BackupBase::Genesis => self.index.files.iter().all(|entry| entry.name != Path::new(STATE)),
            BackupBase::Stable(_, stable) => summary.checkpoint == Some(stable.sequence.0),
            BackupBase::Own(_) => false,
        };
        let last = Sequence(summary.sequence);
        let count = self.index.block_files();
        if !has_same_start || last <= capture.start() || count >= BLOCK_FILES_MAX {
            return Ok(false);
        }
        let Ok((_, Some(certificate))) = Blocks::open(self.root, count - 1) else { return Ok(false) };
        // Each block contains its parent's ID, so the last one stands for them all.
        Ok(capture.archive.block(last)?.is_some_and(|block| block.id() == certificate.id))
    }

    /// Links all selected files, and returns their entries. Links none if one of them is damaged,
    /// or if the file system has no hard links.
    fn link(
        &self,
        is_selected: impl Fn(&Path) -> bool,
        to: &Path,
        pace: Pace<'_>,
    ) -> Result<Vec<Entry>, BackupError> {
        let entries: Vec<Entry> =
            self.index.files.iter().filter(|entry| is_selected(&entry.name)).cloned().collect();
        let link = |entry: &Entry| {
            fs::hard_link(self.root.join(&entry.name), to.join(&entry.name)).is_ok()
                && matches!(entry.problem(to, pace), Ok(None))
        };
        if entries.iter().all(link) {
            return Ok(entries);
        }
        for path in entries.iter().map(|entry| to.join(&entry.name)).filter(|path| path.exists()) {
            os::remove_file(&path).map_err(cannot("delete", &path))?;
        }
        Ok(Vec::new())
    }
}
