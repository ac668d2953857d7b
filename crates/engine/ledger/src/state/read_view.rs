//! Read views: the application's state after one block, which other threads read while later blocks
//! are executed. A view consists of a snapshot of the backend and a copy of the overlay.

use crate::state::application_storage::{read, read_range};
use crate::state::backend::{BackendError, BackendSnapshot, Value};
use crate::state::deleted_ranges::DeletedRanges;
use crate::state::key::Key;
use crate::state::merge::{Extent, Pairs, merge};
use crate::state::shared_rows::SharedRows;
use crate::state::state_source::StateSource;
use crate::state::store::Store;
use outvote_application::Members;
use outvote_application::host::{Fault, ReadStorage, Rows};
use outvote_types::{Sequence, WallTime};
use std::sync::{Arc, PoisonError, RwLock, Weak};

/// The state after one block. Drop or close it soon, because the database cannot reuse the space of
/// overwritten data while it is open.
pub struct ReadView {
    sequence: Sequence,
    time: WallTime,
    members: Option<Arc<Members>>,
    /// `None` once the view is closed.
    layers: RwLock<Option<Layers>>,
}

struct Layers {
    written: SharedRows,
    stored: Box<dyn BackendSnapshot>,
}

impl ReadView {
    /// Returns the last block whose writes this view contains.
    #[must_use]
    pub const fn sequence(&self) -> Sequence {
        self.sequence
    }

    /// Releases the view's memory and its hold on the database. Its queries get no response.
    pub fn close(&self) {
        *self.layers.write().unwrap_or_else(PoisonError::into_inner) = None;
    }

    /// Returns true if the view has been closed.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.layers.read().unwrap_or_else(PoisonError::into_inner).is_none()
    }

    /// Returns the storage for one query.
    pub(crate) fn reader(&self) -> impl ReadStorage {
        Reader { view: self, empty_ranges: DeletedRanges::default() }
    }

    fn read<T>(&self, read: impl FnOnce(&Layers) -> Result<T, BackendError>) -> Result<T, BackendError> {
        let layers = self.layers.read().unwrap_or_else(PoisonError::into_inner);
        read(layers.as_ref().ok_or_else(|| BackendError("the read view is closed".into()))?)
    }
}

/// The copy of the overlay from which views are made. It is updated only when a view is requested.
#[derive(Default)]
pub(super) struct OverlayCopy {
    rows: SharedRows,
    /// The overlay positions that have been written since the last update.
    outdated: Vec<usize>,
    latest: Weak<ReadView>,
}

impl Store {
    /// Records a write to the overlay position `at`.
    pub(super) fn outdate_copy(&mut self, at: usize) {
        match &mut self.copy {
            Some(copy) if copy.outdated.len() < self.overlay.len() => copy.outdated.push(at),
            // B1: a new copy now costs less than an update.
            Some(_) => self.copy = None,
            None => {}
        }
    }

    /// Returns a view of the current state, which must be the one after block `sequence`.
    pub(crate) fn read_view(
        &mut self,
        sequence: Sequence,
        time: WallTime,
    ) -> Result<Arc<ReadView>, BackendError> {
        let latest = self.copy.as_ref().filter(|copy| copy.outdated.is_empty());
        let latest = latest.and_then(|copy| copy.latest.upgrade());
        if let Some(view) = latest.filter(|view| view.sequence == sequence && !view.is_closed()) {
            return Ok(view);
        }
        // The snapshot may include a flush in progress or not. The overlay has all of its keys.
        let stored = self.backend().snapshot_during_commit()?;
        let copy = self.copy.get_or_insert_with(|| {
            let mut copy = OverlayCopy::default();
            self.overlay.iter().for_each(|(key, entry)| copy.rows.set(key, entry.current.clone()));
            copy
        });
        for at in copy.outdated.drain(..) {
            if let Some((key, entry)) = self.overlay.at(at) {
                copy.rows.set(key, entry.current.clone());
            }
        }
        let layers = RwLock::new(Some(Layers { written: copy.rows.clone(), stored }));
        let view = Arc::new(ReadView { sequence, time, members: self.members.clone(), layers });
        copy.latest = Arc::downgrade(&view);
        Ok(view)
    }
}

struct Reader<'a> {
    view: &'a ReadView,
    empty_ranges: DeletedRanges,
}

impl StateSource for Reader<'_> {
    fn get(&self, key: &Key) -> Result<Option<Value>, BackendError> {
        self.view.read(|Layers { written, stored }| match written.get(key) {
            Some((_, value)) => Ok(value.clone()),
            None => stored.get(key),
        })
    }

    fn range(&self, from: &Key, to: &Key, extent: Extent) -> Result<Pairs, BackendError> {
        self.view.read(|Layers { written, stored }| {
            self.empty_ranges.read_around(from, to, extent, |from, to, page| {
                let written = written.range(from, to).map(|(key, value)| (&key[..], value.as_ref()));
                if extent.is_descending {
                    return merge(written.rev(), |end, limit| stored.range_rev(from, end, limit), to, page);
                }
                merge(written, |next, limit| stored.range(next, Some(to), limit), from, page)
            })
        })
    }
}

impl ReadStorage for Reader<'_> {
    fn read(&self, key: &[u8], _: bool) -> Result<Option<Vec<u8>>, Fault> {
        read(self, key)
    }

    fn read_range(&self, from: &[u8], to: &[u8], limit: usize, is_descending: bool) -> Result<Rows, Fault> {
        read_range(self, from, to, limit, is_descending)
    }

    fn is_ordered(&self) -> bool {
        false
    }

    fn members(&self) -> Option<&Members> {
        self.view.members.as_deref()
    }

    fn time(&self) -> WallTime {
        self.view.time
    }
}
