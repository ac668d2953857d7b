//! Takes over the previous generation's state and blocks until the next checkpoint. Their checksums
//! show that they are still the verified bytes, so a run decodes and verifies only the new blocks.
//! Files are never changed in place, so the previous generation stays whole.

#[cfg(test)]
mod tests;

use super::Pace;
use super::error::{BackupError, cannot};
use super::history::{BLOCKS, Blocks, Capture, KeptBlocks, STATE, open_state, write_part};
use super::index::{Entry, Index};
use outvote_ledger::BackupBase;
use outvote_types::{Certificate, Sequence};
use outvote_util::os;
use std::fs;
use std::io::Read as _;
use std::path::Path;

/// The generation that the new one replaces. This replica must have verified it.
#[derive(Clone, Copy)]
pub(super) struct Previous<'a> {
    pub(super) index: &'a Index,
    pub(super) root: &'a Path,
}

/// A file of blocks that starts with the previous generation's blocks.
pub(super) struct ExtendedBlocks {
    pub(super) entry: Entry,
    pub(super) last_kept: Sequence,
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
        let Some(entry) = self.entry(STATE).filter(|_| self.has_same_state(capture)) else { return Ok(None) };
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

    /// Writes the blocks up to `end` into the generation `to`, and copies the bytes of those that
    /// this generation has. Returns `None` if they are other blocks, or if anything fails, because
    /// the caller can still write all blocks from the archive.
    ///
    /// The file cannot be linked like the state, because it starts with its last certificate.
    pub(super) fn extend_blocks(
        &self,
        capture: &Capture,
        end: &(Sequence, Option<Certificate>),
        to: &Path,
        pace: Pace<'_>,
    ) -> Option<ExtendedBlocks> {
        let previous = self.entry(BLOCKS)?;
        let certificate = self.shared_certificate(capture).filter(|shared| shared.sequence <= end.0)?;
        let last = certificate.sequence;
        let mut first_part = Vec::<u8>::new();
        write_part(&mut first_part, &Some(certificate)).ok()?;
        let length = previous.bytes.checked_sub(first_part.len() as u64)?;
        let kept_in = |root: &Path| Blocks::open(root).ok().map(|(blocks, _)| blocks.into_bytes(length));
        capture.write_blocks(to, Some(KeptBlocks { bytes: kept_in(self.root)?, last }), end, pace).ok()?;
        // The copy is checked instead of the original, and only after it has its own checksum.
        // Damage at any moment then fails one of the two checksums.
        let entry = Entry::of(to, BLOCKS.into(), pace).ok()?;
        let restored = first_part.as_slice().chain(kept_in(to)?);
        if matches!(previous.matches(restored, pace), Ok(true)) {
            return Some(ExtendedBlocks { entry, last_kept: last });
        }
        // The disk may have no room for the replacement beside it.
        let _ = os::remove_file(to.join(BLOCKS));
        None
    }

    fn entry(&self, name: &str) -> Option<&Entry> {
        self.index.files.iter().find(|entry| entry.name == Path::new(name))
    }

    /// Returns the certificate of this generation's last block, if its blocks are the first ones of
    /// `capture`. A block before the capture's start must not stay, because it may be erased.
    fn shared_certificate(&self, capture: &Capture) -> Option<Certificate> {
        let (mut blocks, certificate) = Blocks::open(self.root).ok()?;
        let certificate = certificate?;
        let first = blocks.next_header(certificate.sequence).ok()??;
        // Each block contains its parent's ID, so the last one stands for them all.
        let is_shared = first.body.sequence == capture.start().next()
            && capture.archive.block(certificate.sequence).ok()??.id() == certificate.id;
        is_shared.then_some(certificate)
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
