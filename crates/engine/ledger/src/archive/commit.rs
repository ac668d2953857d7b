//! The archive rows that one state database commit writes and deletes.

use super::block::ArchivedBlock;
use super::finished::FinishedRequests;
use super::retention::PruneBounds;
use super::{CERTIFICATES, FLOOR, FLOOR_KEY, IDS, Row, key, rows, stored};
use crate::state::layout;
use outvote_types::{Certificate, Sequence, encode};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The archive's share of a database commit. Once it is durable, the committer must notify
/// [`PendingBlocks`](super::PendingBlocks).
#[derive(Debug, Default)]
pub struct ArchiveCommit {
    /// The changes that precede the new blocks, which are mostly deletions.
    pub(super) rows: Vec<Row>,
    pub(super) blocks: Vec<Arc<ArchivedBlock>>,
    pub(super) bytes: usize,
    pub(super) ended: Arc<FinishedRequests>,
    pub(super) certificates: BTreeMap<Sequence, Certificate>,
    pub(super) floor: PruneBounds,
    pub(super) is_floor_new: bool,
}

impl ArchiveCommit {
    /// Returns the approximate size of the commit's blocks in bytes.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns a key and a value that must be written to the state together with these blocks, if
    /// older programs cannot read them. Those programs then refuse to open the database.
    #[must_use]
    pub fn format_row(&self) -> Option<(&'static [u8], Vec<u8>)> {
        let is_compact = self.blocks.iter().any(|block| stored::is_compact(block));
        is_compact.then(|| (layout::FORMAT, encode(&layout::COMPACT_FORMAT)))
    }

    /// Calls `change` with the table, key and new value of each change, where `None` is a deletion.
    /// If a key changes several times, the last change wins.
    ///
    /// Blocks are encoded here, on the committing thread, one at a time into a reused buffer.
    /// Encoding them all in advance would take tens of MiB, and each would have left the CPU cache
    /// before being copied to the database's pages.
    pub fn write(&self, mut change: impl FnMut(&'static str, &[u8], Option<&[u8]>)) {
        show(&self.rows, &mut change);
        let mut room = Vec::new();
        for block in &self.blocks {
            let sequence = block.sequence();
            let mut set = |table, key: &[u8], value: &[u8]| change(table, key, Some(value));
            rows::write(sequence, &mut room, |bytes| stored::write(block, bytes), &mut set);
            set(IDS, &block.id().0, &key(sequence));
        }
        let mut rows = Vec::new();
        self.ended.write(&mut rows);
        for (sequence, certificate) in &self.certificates {
            rows.push((CERTIFICATES, key(*sequence).into(), Some(encode(certificate))));
        }
        if self.is_floor_new {
            rows.push((FLOOR, FLOOR_KEY.into(), Some(encode(&self.floor))));
        }
        show(&rows, &mut change);
    }
}

fn show(rows: &[Row], change: &mut impl FnMut(&'static str, &[u8], Option<&[u8]>)) {
    rows.iter().for_each(|(table, key, value)| change(table, key, value.as_deref()));
}
