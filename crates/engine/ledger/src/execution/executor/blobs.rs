//! Asks the application which blobs to keep, and who may transfer them.

use super::Executor;
use crate::error::ExecutionError;
use crate::execution::monitor::monitored_query;
use crate::state::BackendError;
use outvote_application::host::{self, Fault, FaultCell};
use outvote_application::{BlobAccess, KeptBlob, StateReader};
use outvote_types::{BlobId, PublicKey};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// A short page is requested again with a limit that grows by this factor, up to this maximum.
const LIMIT_GROWTH: usize = 16;
const LIMIT_MAX: usize = 1 << 20;

impl Executor {
    /// Returns up to `limit` of the blobs that the application keeps, starting at `from`. Returns
    /// `None` if the application panics, rejects the call or lists the blobs out of order. That
    /// must not be mistaken for an empty list, which lets the replica delete its blobs.
    ///
    /// # Errors
    /// Fails in the same cases as [`query`](Self::query).
    pub fn blobs(&self, from: BlobId, limit: usize) -> Result<Option<Vec<KeptBlob>>, ExecutionError> {
        let mut asked = limit;
        loop {
            let listed = self.read_guarded(|state| self.application.blobs(from, asked, state))?;
            let Some(mut blobs) = listed.filter(|blobs| {
                blobs.first().is_none_or(|first| first.id >= from)
                    && blobs.is_sorted_by(|blob, next| blob.id < next.id)
            }) else {
                return Ok(None);
            };
            // A short page need not be the end of the list, because the application may filter its
            // records after it has applied the limit.
            if blobs.len() >= limit || asked >= LIMIT_MAX {
                blobs.truncate(limit);
                return Ok(Some(blobs));
            }
            asked = (asked * LIMIT_GROWTH).min(LIMIT_MAX);
        }
    }

    /// Returns the transfers that `query` authorises. Access is denied if the application panics or
    /// rejects the call.
    ///
    /// # Errors
    /// Fails in the same cases as [`query`](Self::query).
    pub fn may_access(
        &self,
        caller: Option<PublicKey>,
        query: &[u8],
        id: BlobId,
    ) -> Result<BlobAccess, ExecutionError> {
        let access = self.read_as(caller, |state| self.application.may_access(query, id, state))?;
        Ok(access.unwrap_or(BlobAccess::Denied))
    }

    /// Runs application code on the executed state. Returns `None` if it panics or is rejected.
    ///
    /// # Errors
    /// Fails in the same cases as [`query`](Self::query).
    #[doc(hidden)]
    pub fn read_guarded<T>(
        &self,
        read: impl FnOnce(&StateReader<'_>) -> T,
    ) -> Result<Option<T>, ExecutionError> {
        self.read_as(None, read)
    }

    fn read_as<T>(
        &self,
        caller: Option<PublicKey>,
        read: impl FnOnce(&StateReader<'_>) -> T,
    ) -> Result<Option<T>, ExecutionError> {
        self.refuse_if_unreadable()?;
        let faults = FaultCell::default();
        let guarded = || catch_unwind(AssertUnwindSafe(|| read(&host::reader(&self.view(caller), &faults))));
        let outcome = monitored_query(self.monitor.as_deref(), guarded);
        match faults.into_inner() {
            Some(Fault::Database(message) | Fault::Stop(message)) => Err(BackendError(message).into()),
            Some(Fault::Rejected(_)) => Ok(None),
            None => Ok(outcome.ok()),
        }
    }
}
