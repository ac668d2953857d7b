//! A small budget that one replica keeps for requests that the ledger's budgets do not cover.

use crate::facts::Candidate;
use outvote_types::Instant;
use outvote_types::disk_budget::{BLOCK_BYTES, DAY_US, MIB};

const BURST_BYTES: u64 = 8 * MIB;
const US_PER_BYTE: u64 = DAY_US / (16 * MIB);

/// A budget that all clients of this replica share.
#[derive(Debug, Default)]
pub(crate) struct Allowance {
    paid_at: Instant,
}

impl Allowance {
    pub(crate) const fn rest_bytes(&self, now: Instant) -> u64 {
        BURST_BYTES.saturating_sub(self.paid_at.since(now) / US_PER_BYTE)
    }

    pub(crate) fn spend(&mut self, now: Instant, request: &Candidate) {
        self.paid_at = self.paid_at.max(now).plus((request.stored_bytes() + BLOCK_BYTES) * US_PER_BYTE);
    }
}
