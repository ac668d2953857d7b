//! Decides which requests are admitted while the disks are nearly full (D29).

use crate::allowance::Allowance;
use crate::budgets::REMEMBERED;
use crate::facts::{Busy, Candidate, Standing};
use outvote_types::{Instant, Nonce, PublicKey};
use outvote_util::bounds::RecentMap;

const BUSY: Busy = Busy { retry_after_ms: 1_000 };

#[derive(Debug)]
pub(crate) struct ScarceSpace {
    /// The highest nonce with which each session has deleted.
    deletions: RecentMap<PublicKey, Nonce>,
    /// Pays for the writes behind which a deletion waits.
    writes: Allowance,
}

impl ScarceSpace {
    pub(crate) fn new() -> Self {
        Self { deletions: RecentMap::new(REMEMBERED), writes: Allowance::default() }
    }

    /// Admits deletions. Requests execute in order, so a session's earlier writes must
    /// pass too, or a user who has tried to write could never delete.
    pub(crate) fn admit(
        &mut self,
        now: Instant,
        request: &Candidate,
        standing: Option<Standing>,
        may_write: bool,
    ) -> Result<(), Busy> {
        let awaited = self.deletions.get(&request.session).copied().unwrap_or_default();
        if standing.is_some_and(|standing| standing.only_deletes) {
            self.deletions.insert(request.session, awaited.max(request.nonce));
            return Ok(());
        }
        if request.nonce >= awaited || !may_write || self.writes.rest_bytes(now) == 0 {
            return Err(BUSY);
        }
        self.writes.spend(now, request);
        Ok(())
    }
}
