//! Serves archived blocks to peers that are missing them (C5, C9).

use super::{Archive, CERTIFICATES, key, place};
use crate::error::ExecutionError;
use outvote_types::limits::{MAX_BLOCKS_PER_FETCH, MAX_MESSAGE_BYTES};
use outvote_types::{BoundedVec, Certificate, Data, Fetch, Sequence};
use std::ops::Bound;

/// Maximum bytes of blocks in one response to a range fetch. This is what a peer is sent in a
/// quarter of a second.
const RANGE_BYTES_MAX: usize = MAX_MESSAGE_BYTES / 4;
/// The higher limit that applies until the response includes a block with its own certificate,
/// because a response must end with one. Blocks that were in flight when a view ended are only
/// covered by a later block's certificate. The rest of the message is reserved for headers and the
/// certificate.
const UNCERTIFIED_BYTES_MAX: usize = MAX_MESSAGE_BYTES / 8 * 7;

impl Archive {
    /// Returns the response to a peer's request for blocks, or `None` if the archive does not have
    /// them. A range is extended beyond the useful minimum only while `has_time` returns true.
    ///
    /// # Errors
    /// Fails if the database cannot be read or is corrupt.
    pub fn serve(
        &self,
        fetch: &Fetch,
        has_time: impl FnMut() -> bool,
    ) -> Result<Option<Data>, ExecutionError> {
        match fetch {
            Fetch::Range { first, last, .. } => self.range(*first, *last, has_time),
            Fetch::Block { id, .. } => {
                let found = self.block_by_id(id)?;
                Ok(found.map(|found| Data::Block(Box::new(found.block().clone()))))
            }
            Fetch::Batches { .. } | Fetch::Manifest { .. } | Fetch::Bucket { .. } => Ok(None),
        }
    }

    /// Returns as many blocks from `first` to `last` as fit in a message, ending with a block that
    /// has its own certificate. If the next such block is too far away to fit, returns only that
    /// block. The peer can then follow its parent IDs and fetch the earlier blocks one by one (C5).
    fn range(
        &self,
        first: Sequence,
        last: Sequence,
        mut has_time: impl FnMut() -> bool,
    ) -> Result<Option<Data>, ExecutionError> {
        let mut blocks = Vec::new();
        let mut bytes = 0;
        let mut at = first;
        let mut end: Option<(usize, Certificate)> = None;
        let mut is_all = false;
        while blocks.len() < MAX_BLOCKS_PER_FETCH && (end.is_none() || (at <= last && has_time())) {
            let Some(block) = self.ordered_block(at)? else {
                is_all = true;
                break;
            };
            bytes += block.header.body.batches.iter().map(|b| b.bytes as usize + 512).sum::<usize>();
            let bytes_max = if end.is_some() { RANGE_BYTES_MAX } else { UNCERTIFIED_BYTES_MAX };
            if bytes > bytes_max && !blocks.is_empty() {
                break;
            }
            blocks.push(block);
            if let Some(certificate) = self.certificate(at)? {
                end = Some((blocks.len(), certificate));
            }
            at = at.next();
        }
        let Some((count, certificate)) = end else {
            // Blocks below a gap left by a state transfer do not connect to any later certificate,
            // so do not serve one for them.
            return if is_all || at < self.oldest() { Ok(None) } else { self.certified_from(at) };
        };
        blocks.truncate(count);
        Ok(Some(Data::Range { blocks: BoundedVec::truncated(blocks), certificate }))
    }

    /// Returns the first block at or after `first` that has its own certificate.
    fn certified_from(&self, first: Sequence) -> Result<Option<Data>, ExecutionError> {
        let waiting = self.pending.lock().certificates.range(first..).next().map(|(at, _)| *at);
        let stored = self.store.snapshot()?;
        let stored = stored.range(CERTIFICATES, Bound::Included(&key(first)), Bound::Unbounded, 1)?;
        let stored = stored.rows.first().map(|(at, _)| place(CERTIFICATES, at)).transpose()?;
        let Some(at) = waiting.into_iter().chain(stored).min() else { return Ok(None) };
        let found = self.ordered_block(at)?.zip(self.certificate(at)?);
        Ok(found.map(|(block, certificate)| Data::Range {
            blocks: BoundedVec::truncated(vec![block]),
            certificate,
        }))
    }
}
