//! Limits how many of a connection's signatures are verified at once. The limit starts at one and
//! grows with each valid signature (P9).
//!
//! An invalid signature is as expensive to verify as a valid one, but is free to produce. With this
//! limit, the work that a connection can waste is bounded by the useful work that it has brought.

use crate::process::Workers;
use crate::sync::Arc;
use crate::sync::atomic::{AtomicUsize, Ordering};
use crate::sync::tasks::{OwnedSemaphorePermit, Semaphore, oneshot};
use outvote_crypto::Check;

/// The upper limit on a connection's credit, regardless of how many valid signatures it has sent.
const VERIFIED_AT_ONCE_MAX: usize = 2048;

/// One connection's credit: the number of its signatures that may be verified at once.
#[derive(Clone)]
pub(crate) struct SignatureCredit {
    room: Arc<Semaphore>,
    /// The total number of permits in `room`, whether in use or not.
    total: Arc<AtomicUsize>,
}

/// Credit that is in use for signatures being verified. It is returned on drop.
pub(crate) struct CreditInUse {
    _places: OwnedSemaphorePermit,
    count: usize,
    credit: SignatureCredit,
}

impl CreditInUse {
    /// Records that all these signatures were valid, which returns twice their credit.
    pub(crate) fn mark_valid(self) {
        let total = self.credit.total.load(Ordering::Relaxed);
        // Concurrent calls may exceed the limit slightly, but later calls see that and add nothing.
        let more = self.count.min(VERIFIED_AT_ONCE_MAX.saturating_sub(total));
        self.credit.total.fetch_add(more, Ordering::Relaxed);
        self.credit.room.add_permits(more);
    }
}

impl SignatureCredit {
    /// Creates the credit of a new connection, which allows one signature at a time.
    pub(crate) fn none() -> Self {
        Self { room: Arc::new(Semaphore::new(1)), total: Arc::new(AtomicUsize::new(1)) }
    }

    fn total(&self) -> usize {
        self.total.load(Ordering::Relaxed)
    }

    /// Waits for the credit to verify `count` signatures. Returns `None` if the connection has
    /// closed.
    async fn take(&self, count: usize) -> Option<CreditInUse> {
        let places = u32::try_from(count.min(self.total())).ok()?;
        let places = Arc::clone(&self.room).acquire_many_owned(places).await.ok()?;
        Some(CreditInUse { _places: places, count, credit: self.clone() })
    }

    /// Verifies leading signatures in batches of doubling size, until the credit covers all
    /// remaining ones. Returns the number of verified signatures and the credit for the rest. If a
    /// signature is invalid, returns the results so far as the error.
    pub(crate) async fn verify_first(
        &self,
        checks: &[Check],
        workers: &Workers,
    ) -> Result<(usize, CreditInUse), Vec<bool>> {
        let mut good = 0;
        loop {
            let rest = &checks[good..];
            let next = rest.len().min(self.total());
            let Some(judged) = self.take(next).await else { return Err(vec![true; good]) };
            if next == rest.len() {
                return Ok((good, judged));
            }
            let (verdicts, receiver) = oneshot::channel();
            // Sending fails if the connection has closed.
            workers.verify(rest[..next].to_vec(), Box::new(move |found| drop(verdicts.send(found))));
            // The channel closes only if the node is stopping.
            let found = receiver.await.unwrap_or_default();
            if found.len() < next || !found.iter().all(|verdict| *verdict) {
                return Err([vec![true; good], found].concat());
            }
            judged.mark_valid();
            good += next;
        }
    }
}
