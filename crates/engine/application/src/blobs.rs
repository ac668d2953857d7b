//! The types with which an application tells its replica which blobs to keep, and who may transfer
//! them.

use crate::host::{self, Fault, FaultCell, ReadStorage, Rows};
use crate::{Application, Members, StateReader};
use outvote_types::{BlobId, WallTime};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// A blob that the application's state refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct KeptBlob {
    /// The blob's ID.
    pub id: BlobId,
    /// The blob's size in bytes. Replicas refuse a manifest that states a different size.
    pub size: u64,
    /// The agreed time at which an unfinished upload expires, or `None` for a posted blob.
    pub expires: Option<WallTime>,
}

impl KeptBlob {
    /// Describes a blob that may be uploaded until `expires`. Replicas delete it after that time.
    #[must_use]
    pub const fn reserved(id: BlobId, size: u64, expires: WallTime) -> Self {
        Self { id, size, expires: Some(expires) }
    }

    /// Describes a blob that a quorum has stored. Replicas that lack it fetch it from the others.
    #[must_use]
    pub const fn posted(id: BlobId, size: u64) -> Self {
        Self { id, size, expires: None }
    }
}

/// The transfers that a client may make for one blob.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum BlobAccess {
    /// The client may neither download nor upload.
    Denied,
    /// The client may download the blob.
    Download,
    /// The client may upload and download the blob.
    Upload,
}

/// The default body of [`Application::blobs`]. It is empty, but [`lists_blobs`] can tell it from an
/// application's own empty list.
#[doc(hidden)]
#[must_use]
pub fn no_blob_list(state: &StateReader<'_>) -> Vec<KeptBlob> {
    state.faults.has_no_blob_list.set(true);
    Vec::new()
}

/// Returns false if the application leaves [`Application::blobs`] at its default.
#[doc(hidden)]
#[must_use]
pub fn lists_blobs(application: &dyn Application) -> bool {
    let faults = FaultCell::default();
    let list = || application.blobs(BlobId::MIN, 1, &host::reader(&EmptyState, &faults));
    // The default body never panics.
    catch_unwind(AssertUnwindSafe(list)).is_err() || !faults.has_no_blob_list.get()
}

struct EmptyState;

impl ReadStorage for EmptyState {
    fn read(&self, _: &[u8], _: bool) -> Result<Option<Vec<u8>>, Fault> {
        Ok(None)
    }

    fn read_range(&self, _: &[u8], _: &[u8], _: usize, _: bool) -> Result<Rows, Fault> {
        Ok(Rows::new())
    }

    fn is_ordered(&self) -> bool {
        false
    }

    fn members(&self) -> Option<&Members> {
        None
    }

    fn time(&self) -> WallTime {
        WallTime(0)
    }
}
