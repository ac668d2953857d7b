//! An index of the blocks in the log, for serving blocks that are neither in memory nor in the
//! archive (C9).
//!
//! A block can be discarded from memory after a view change (B2), and later be needed by a peer
//! that is locked on it but has lost its copy.

use outvote_replica::Record;
use outvote_storage::{LogReader, Position, RealDisk};
use outvote_types::{Block, Digest, Header, Sequence, decode};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The maximum number of indexed blocks (B1), which is many checkpoint intervals.
const POSITIONS_MAX: usize = 1 << 16;

type ById = BTreeMap<Digest, (Sequence, Position)>;

/// Maps block IDs to log positions. The log thread updates the map, and other threads read it.
#[derive(Clone, Debug, Default)]
pub(crate) struct BlockPositions(Arc<Mutex<ById>>);

impl BlockPositions {
    fn lock(&self) -> MutexGuard<'_, ById> {
        // Ignoring poisoning is safe, because no panic can leave an entry half updated.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the log position of the block with this header.
    pub(crate) fn note(&self, header: &Header, position: Position) {
        let id = header.id();
        let mut places = self.lock();
        places.insert(id, (header.sequence, position));
        if places.len() > POSITIONS_MAX {
            // The keys are hashes, so this evicts an effectively random entry.
            places.pop_first();
        }
    }

    /// Removes the blocks below `below`, which the log may now delete.
    pub(crate) fn release(&self, below: Sequence) {
        self.lock().retain(|_, (sequence, _)| *sequence >= below);
    }

    fn find(&self, id: &Digest) -> Option<Position> {
        self.lock().get(id).map(|(_, position)| *position)
    }
}

/// Reads blocks from the log concurrently with the thread that writes it.
pub struct LoggedBlocks {
    places: BlockPositions,
    log: LogReader<RealDisk>,
}

impl LoggedBlocks {
    pub(crate) const fn new(places: BlockPositions, log: LogReader<RealDisk>) -> Self {
        Self { places, log }
    }

    /// Reads the block with this ID. Returns `None` if the block is unknown, unreadable or not yet
    /// written. An unwritten block is still in memory, and another peer can supply an unreadable
    /// one.
    #[must_use]
    pub fn block(&self, id: &Digest) -> Option<Box<Block>> {
        let stored = self.log.reopened().read(self.places.find(id)?).ok()?;
        match decode(&stored.payload) {
            Ok(Record::Block(block)) if block.header.body.id() == *id => {
                Some(Arc::unwrap_or_clone(block).into())
            }
            _ => None,
        }
    }
}
