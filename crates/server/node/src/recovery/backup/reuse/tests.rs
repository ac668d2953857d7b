//! Tests which blocks a repeated backup reads from the archive, and which ones it verifies.

use super::super::UNPACED;
use super::super::history::{BLOCKS, Blocks, Capture};
use super::super::index::{Entry, Index, Summary};
use super::{ExtendedBlocks, Previous};
use outvote_ledger::{Archive, ArchivedBlock, BackupBase, MemoryBackend, PendingBlocks};
use outvote_types::{
    Block, BoundedVec, Certificate, Digest, Epoch, Header, OrderedBlock, Phase, ReplicaId, Sequence,
    Signature, Signed, View, WallTime,
};
use std::fs;
use std::path::Path;
use std::sync::Arc;
use tempfile::{TempDir, tempdir};

/// Returns a history of empty blocks, whose IDs depend on `view`. Their payload roots are wrong, so
/// a check of their contents fails.
fn history(view: View, length: u64) -> Capture {
    let store = MemoryBackend::new().archive_store();
    let archive = Archive::open(PendingBlocks::default(), store, Sequence(0)).unwrap();
    let mut parent = Digest::ZERO;
    for sequence in (1..=length).map(Sequence) {
        let body = Header {
            epoch: Epoch(0),
            view,
            sequence,
            parent,
            time: WallTime(sequence.0),
            leader: ReplicaId(0),
            batches: BoundedVec::default(),
            payload_root: Digest::ZERO,
            new_view_digest: None,
            control: None,
        };
        let id = body.id();
        let header = Signed { body, signature: Signature::default() };
        let block = Arc::new(Block { header, batches: BoundedVec::default() });
        let commit = Certificate { phase: Phase::Commit, view, sequence, id, votes: BoundedVec::default() };
        let ordered = Arc::new(OrderedBlock { id, block, certificate: Some(commit) });
        archive.add(Arc::new(ArchivedBlock::without_results(ordered)));
        parent = id;
    }
    Capture { base: BackupBase::Genesis, executed: Sequence(length), archive }
}

fn end(capture: &Capture) -> (Sequence, Option<Certificate>) {
    (capture.executed, capture.archive.certificate(capture.executed).unwrap())
}

/// A generation that has only its blocks.
struct Generation {
    folder: TempDir,
    index: Index,
}

impl Generation {
    fn of(capture: &Capture) -> Self {
        let folder = tempdir().unwrap();
        capture.write_blocks(folder.path(), None, &end(capture), UNPACED).unwrap();
        let files = vec![Entry::of(folder.path(), BLOCKS.into(), UNPACED).unwrap()];
        Self { folder, index: Index { generation: 1, summary: Summary::default(), files } }
    }

    fn bytes(&self) -> Vec<u8> {
        fs::read(self.folder.path().join(BLOCKS)).unwrap()
    }

    fn extend(&self, capture: &Capture, to: &Path) -> Option<ExtendedBlocks> {
        let previous = Previous { index: &self.index, root: self.folder.path() };
        previous.extend_blocks(capture, &end(capture), to, UNPACED)
    }
}

#[test]
fn only_the_new_blocks_are_read_from_the_archive_and_verified() {
    let previous = Generation::of(&history(View(0), 4));
    let capture = history(View(0), 5);
    let expected = Generation::of(&capture).bytes();
    // The last kept block stays readable, because its ID shows that the histories agree.
    capture.archive.give_up(Sequence(4));
    let next = tempdir().unwrap();
    let extended = previous.extend(&capture, next.path()).unwrap();
    assert_eq!(fs::read(next.path().join(BLOCKS)).unwrap(), expected);
    assert_eq!(extended.entry.problem(next.path(), UNPACED).unwrap(), None);

    let (mut blocks, _) = Blocks::open(next.path()).unwrap();
    for sequence in (1..=4).map(Sequence) {
        assert_eq!(blocks.next_header(extended.last_kept).unwrap().unwrap().body.sequence, sequence);
    }
    let error = blocks.next_header(extended.last_kept).unwrap_err().to_string();
    assert!(error.contains("has wrong contents in block 5"), "{error}");
}

#[test]
fn damaged_blocks_are_not_kept() {
    let previous = Generation::of(&history(View(0), 2));
    let capture = history(View(0), 3);
    let whole = previous.bytes();
    let next = tempdir().unwrap();
    // These offsets are in the certificate's view, in the first block and in the last one.
    for offset in [6, whole.len() / 2, whole.len() - 1] {
        let mut changed = whole.clone();
        changed[offset] ^= 1;
        for damaged in [&changed[..], &whole[..offset]] {
            fs::write(previous.folder.path().join(BLOCKS), damaged).unwrap();
            assert!(previous.extend(&capture, next.path()).is_none(), "{offset}");
            assert!(!next.path().join(BLOCKS).exists());
        }
    }
}

#[test]
fn the_blocks_of_another_history_are_not_kept() {
    let previous = Generation::of(&history(View(0), 4));
    let next = tempdir().unwrap();
    assert!(previous.extend(&history(View(1), 5), next.path()).is_none());
    let behind = Capture { executed: Sequence(3), ..history(View(0), 5) };
    assert!(previous.extend(&behind, next.path()).is_none());
}
