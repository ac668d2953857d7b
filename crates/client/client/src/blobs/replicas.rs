//! Chooses the replica for a transfer's next step, and decides when to give up.
//!
//! A transfer stays with one replica until that replica fails or is slow. It ends with an error
//! only after every replica has failed, with no progress in between.

use super::connection::Connection;
use super::error::{BlobError, Failure};
use super::transfer::Transfer;
use outvote_session::CommitteeFile;
use outvote_types::ReplicaId;
use outvote_types::blob_transfer::BlobRefusal;
use std::time::{Duration, Instant};

/// A chunk is slow if it takes longer than the chunk timeout divided by this number.
const SLOW_DIVISOR: u32 = 30;
/// The first and the longest pause before all replicas are tried again.
const INITIAL_PAUSE: Duration = Duration::from_millis(100);
const MAX_PAUSE: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
struct Candidate {
    /// How long its latest chunk or failure took. This is zero until the replica has been tried.
    delay: Duration,
    /// Its failure since the transfer last made progress.
    failure: Option<Failure>,
}

#[derive(Debug)]
pub(super) struct Replicas {
    transfer: Transfer,
    file: CommitteeFile,
    candidates: Vec<Candidate>,
    current: usize,
    connection: Connection,
    chosen_at: Instant,
    progressed_at: Instant,
    pause: Duration,
}

impl Replicas {
    pub(super) fn new(transfer: Transfer) -> Self {
        let file = transfer.client.committee().clone();
        let count = file.committee.members.len();
        let by_digest = usize::from(transfer.id.digest().0[0]);
        let first = transfer.options.first_replica.map_or(by_digest, ReplicaId::index);
        let current = first.checked_rem(count).unwrap_or(0);
        Self {
            connection: Connection::new(&transfer, &file, current),
            candidates: (0..count).map(|_| Candidate::default()).collect(),
            chosen_at: Instant::now(),
            progressed_at: Instant::now(),
            pause: INITIAL_PAUSE,
            transfer,
            file,
            current,
        }
    }

    pub(super) const fn transfer(&self) -> &Transfer {
        &self.transfer
    }

    /// Returns the committee in which the current replica was chosen.
    pub(super) const fn file(&self) -> &CommitteeFile {
        &self.file
    }

    /// Returns true if the membership has changed since the replica was chosen.
    pub(super) fn has_new_committee(&self) -> bool {
        self.transfer.client.committee().committee != self.file.committee
    }

    /// Returns true if the membership or an address has changed since the replica was chosen.
    fn is_outdated(&self) -> bool {
        *self.transfer.client.committee() != self.file
    }

    /// Returns the connection to the current replica.
    pub(super) const fn connection(&mut self) -> &mut Connection {
        &mut self.connection
    }

    /// Chooses the current replica and returns its index. If all replicas have failed, this pauses
    /// before it tries them again, or gives up.
    pub(super) async fn choose(&mut self) -> Result<usize, BlobError> {
        loop {
            if self.has_new_committee() {
                *self = Self::new(self.transfer.clone());
            } else if self.is_outdated() {
                // A liar can announce new addresses at any time, so they do not count as progress.
                self.file = self.transfer.client.committee().clone();
                self.connection = Connection::new(&self.transfer, &self.file, self.current);
            }
            if let Some(best) = self.best() {
                if best != self.current {
                    self.current = best;
                    self.connection = Connection::new(&self.transfer, &self.file, best);
                }
                self.chosen_at = Instant::now();
                return Ok(best);
            }
            self.check_whether_to_give_up()?;
            tokio::time::sleep(self.pause).await;
            self.pause = (self.pause * 2).min(MAX_PAUSE);
            self.forget_failures();
        }
    }

    /// Returns true if the transfer should leave the current replica for a faster one.
    pub(super) fn has_faster_replica(&self) -> bool {
        self.best() != Some(self.current)
    }

    /// Records how long the current replica took for a chunk.
    pub(super) fn record_delay(&mut self, delay: Duration) {
        self.candidates[self.current].delay = delay;
    }

    /// Restarts the retry timeout, and gives the replicas that have failed another chance.
    pub(super) fn record_progress(&mut self) {
        self.progressed_at = Instant::now();
        self.pause = INITIAL_PAUSE;
        self.forget_failures();
    }

    /// Records that the current replica failed. Returns the error if the fault is the caller's.
    pub(super) fn record_failure(&mut self, failure: Failure) -> Result<(), BlobError> {
        if let Failure::Local(error) = failure {
            return Err(error);
        }
        tracing::debug!(blob = %self.transfer.id, replica = self.current, %failure, "a blob transfer failed");
        let lost = self.chosen_at.elapsed();
        let slow = self.slow_delay();
        let candidate = &mut self.candidates[self.current];
        *candidate = Candidate { delay: candidate.delay.max(lost).max(slow), failure: Some(failure) };
        Ok(())
    }

    fn forget_failures(&mut self) {
        self.candidates.iter_mut().for_each(|candidate| candidate.failure = None);
    }

    fn slow_delay(&self) -> Duration {
        self.transfer.options.chunk_timeout / SLOW_DIVISOR
    }

    /// The client's own link may be the slow part. It therefore leaves a slow replica only for one
    /// that it has not tried yet, or that was twice as fast.
    fn best(&self) -> Option<usize> {
        let count = self.candidates.len();
        let in_turn = (0..count).map(|step| (self.current + step) % count);
        let usable = in_turn.filter(|index| self.candidates[*index].failure.is_none());
        let fastest = usable.min_by_key(|index| self.candidates[*index].delay)?;
        let Candidate { delay, failure } = &self.candidates[self.current];
        let is_fast_enough = *delay < self.slow_delay() || *delay / 2 <= self.candidates[fastest].delay;
        Some(if failure.is_none() && is_fast_enough { self.current } else { fastest })
    }

    /// Judges a round in which every replica failed. A refusal is final only if a quorum gave it,
    /// because a liar and an honest replica that lags behind can both refuse wrongly.
    fn check_whether_to_give_up(&self) -> Result<(), BlobError> {
        let failures = || self.candidates.iter().filter_map(|candidate| candidate.failure.as_ref());
        let count = |kind| {
            failures()
                .filter(|failure| matches!(failure, Failure::Refused(refusal) if *refusal == kind))
                .count()
        };
        let denied = count(BlobRefusal::Denied);
        let not_listed = count(BlobRefusal::Unknown);
        let quorum = self.file.committee.quorum().map_or(usize::MAX, |quorum| quorum.quorum());
        if denied + not_listed >= quorum {
            return Err(if denied > not_listed { BlobError::Denied } else { BlobError::NotFound });
        }
        if count(BlobRefusal::Invalid) >= quorum {
            return Err(BlobError::Mismatch {
                reason: "the manifest's size is not the reserved size".into(),
            });
        }
        if count(BlobRefusal::DiskFull) > self.candidates.len().saturating_sub(quorum) {
            return Err(BlobError::DiskFull);
        }
        if self.progressed_at.elapsed() >= self.transfer.options.retry_timeout {
            let lines = failures().enumerate().map(|(index, failure)| format!("replica {index}: {failure}"));
            return Err(BlobError::Unavailable { details: lines.collect::<Vec<_>>().join("; ") });
        }
        Ok(())
    }
}
