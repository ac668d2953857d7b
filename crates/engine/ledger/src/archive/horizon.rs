//! The record of how much history the replica has erased (C24).

use super::{Archive, FLOOR, read};
use crate::error::ExecutionError;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{Sequence, WallTime, encode};

/// A row of its own, which earlier releases ignore.
const HORIZON_KEY: &[u8] = b"horizon";

/// The oldest block of which the replica's files may contain anything.
#[derive(Clone, Copy, Debug, BorshSerialize, BorshDeserialize)]
pub(crate) struct Horizon {
    pub(crate) sequence: Sequence,
    pub(crate) time: WallTime,
}

impl Archive {
    pub(crate) fn horizon(&self) -> Result<Option<Horizon>, ExecutionError> {
        read(&*self.store, FLOOR, HORIZON_KEY)
    }

    /// Stores the horizon with the next commit.
    pub(crate) fn set_horizon(&self, horizon: Horizon) {
        self.pending.lock().extra_rows.push((FLOOR, HORIZON_KEY.into(), Some(encode(&horizon))));
    }

    /// Returns the first archived block that is later than `cutoff`, but at most `limit`.
    pub(crate) fn first_after(&self, cutoff: WallTime, limit: Horizon) -> Result<Horizon, ExecutionError> {
        // W1: times increase with the sequence number, which allows a binary search.
        let mut low = self.oldest();
        let mut first = limit;
        while low < first.sequence {
            let sequence = Sequence(low.0.midpoint(first.sequence.0));
            match self.ordered_block(sequence)?.map(|block| block.header.body.time) {
                Some(time) if time > cutoff => first = Horizon { sequence, time },
                _ => low = sequence.next(),
            }
        }
        Ok(first)
    }

    /// Returns true if the database has no row of a block below `below` any more.
    pub(crate) fn is_deleted_below(&self, below: Sequence) -> bool {
        self.pending.lock().floor.swept >= below
    }
}
