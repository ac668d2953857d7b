//! X6: the file `data/audit.json`, which lists the blocks whose client signatures this replica has
//! yet to verify, and the blocks in which it has found a forged request.

use super::status::Forgery;
use super::{NodeError, locked, read_text};
use outvote_directory::ReplicaFile;
use outvote_types::Sequence;
use outvote_util::fs::atomic_file;
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::sync::Mutex;

const FILE_BYTES_MAX: u64 = 64 << 10;
/// Only the first forgeries are kept, because liars can add any number of them.
const FORGERIES_MAX: usize = 16;
/// The saved range of blocks is widened to multiples of this, so that the file rarely changes.
const SAVED_BLOCKS_STEP: u64 = 1024;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Contents {
    /// The first and the last block that may have unverified signatures.
    unverified: Option<(u64, u64)>,
    forgeries: Vec<Forgery>,
}

impl Contents {
    fn add_unverified(&mut self, (first, last): (u64, u64)) {
        let widened = self.unverified.map(|known| (known.0.min(first), known.1.max(last)));
        self.unverified = widened.or(Some((first, last)));
    }

    fn add_forgery(&mut self, forgery: Forgery) -> bool {
        let is_new = self.forgeries.len() < FORGERIES_MAX && !self.forgeries.contains(&forgery);
        self.forgeries.extend(is_new.then_some(forgery));
        is_new
    }
}

/// The record in memory, which any thread may change. Only the audit thread reads and writes the
/// file.
#[derive(Debug, Default)]
pub(crate) struct AuditRecord {
    contents: Mutex<Contents>,
    /// The file's contents, once it has been loaded.
    saved: Mutex<Option<Contents>>,
}

impl AuditRecord {
    /// Records that a block was accepted without verifying its client signatures (C20).
    pub(crate) fn add_unverified(&self, block: Sequence) {
        locked(&self.contents).add_unverified((block.0, block.0));
    }

    /// Returns the oldest block that may have unverified signatures.
    pub(crate) fn first_unverified(&self) -> Option<Sequence> {
        locked(&self.contents).unverified.map(|(first, _)| Sequence(first))
    }

    /// Continues from block `next`, unless an older block has been added since `first_unverified`
    /// returned `first`.
    pub(crate) fn advance(&self, first: Sequence, next: Sequence) {
        let unverified = &mut locked(&self.contents).unverified;
        if let Some((_, last)) = unverified.filter(|range| range.0 == first.0) {
            *unverified = (next.0 <= last).then_some((next.0, last));
        }
    }

    /// Records and logs a forgery, unless it is known already.
    pub(crate) fn add_forgery(&self, forgery: Forgery) {
        let Forgery { block, epoch, leader } = forgery;
        if locked(&self.contents).add_forgery(forgery) {
            tracing::error!(
                block,
                epoch,
                leader,
                "other replicas have voted for a block with a forged client signature, so the cluster has \
                 more liars than it tolerates; `Status::forgeries` lists the blocks"
            );
        }
    }

    pub(crate) fn forgeries(&self) -> Vec<Forgery> {
        locked(&self.contents).forgeries.clone()
    }

    /// Adds what an earlier process has saved. If the file is unreadable, all blocks are verified
    /// again, which also finds the forgeries that the file listed.
    pub(crate) fn load(&self, home: &Path, last_logged: Sequence) {
        let mut saved = locked(&self.saved);
        if saved.is_some() {
            return;
        }
        let path = home.join(ReplicaFile::Audit);
        let read = || {
            let refused = |source| NodeError::Read { path: path.clone(), source };
            serde_json::from_str::<Contents>(&read_text(&path, FILE_BYTES_MAX, refused).ok()?).ok()
        };
        let found = if path.exists() { read() } else { Some(Contents::default()) };
        let mut contents = locked(&self.contents);
        let Some(found) = found else {
            tracing::warn!(file = %path.display(), "this file is unreadable, so all blocks are verified again");
            contents.add_unverified((0, last_logged.0));
            *saved = Some(Contents::default());
            return;
        };
        found.unverified.into_iter().for_each(|range| contents.add_unverified(range));
        found.forgeries.iter().for_each(|forgery| _ = contents.add_forgery(*forgery));
        *saved = Some(found);
    }

    /// Writes the file if it is outdated.
    pub(crate) fn save(&self, home: &Path) -> Result<(), NodeError> {
        let mut saved = locked(&self.saved);
        let mut due = locked(&self.contents).clone();
        let step_of = |block: u64| block - block % SAVED_BLOCKS_STEP;
        due.unverified =
            due.unverified.map(|(first, last)| (step_of(first), step_of(last) + (SAVED_BLOCKS_STEP - 1)));
        if saved.as_ref() != Some(&due) {
            let path = home.join(ReplicaFile::Audit);
            let text = format!("{}\n", serde_json::json!(due));
            atomic_file::replace(&path, text.as_bytes(), 0o644)
                .map_err(|source| NodeError::Write { path, source })?;
            *saved = Some(due);
        }
        Ok(())
    }
}
