//! Gives the application access to its part of the key space.

use crate::state::backend::BackendError;
use crate::state::layout;
use crate::state::merge::Extent;
use crate::state::state_source::StateSource;
use crate::state::store::Store;
use outvote_application::host::{Fault, ReadStorage, Rows, WriteStorage};
use outvote_application::{MAX_RANGE_BYTES, Members, TimerId};
use outvote_types::WallTime;

impl ReadStorage for Store {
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
        self.committee()
    }

    fn time(&self) -> WallTime {
        self.time
    }
}

impl WriteStorage for Store {
    fn write_undoable(&mut self, key: &[u8], value: Option<&[u8]>) -> Result<(), Fault> {
        let key = layout::application(key);
        self.written.note(&key);
        self.write_with_undo(&key, value).map_err(database_fault)
    }

    fn schedule(&mut self, time: WallTime, operation: &[u8]) -> Result<TimerId, Fault> {
        // This text is replicated and must never change.
        let message = "ten million timers are pending: cancel some, or wait until they have fired";
        let id = self.add_timer(time, operation).map_err(database_fault)?;
        id.ok_or_else(|| Fault::rejected("too-many-timers", message))
    }

    fn charge_timer(&mut self, id: TimerId, account: outvote_types::Digest) -> Result<u64, Fault> {
        self.set_timer_account(id, account).map_err(database_fault)
    }

    fn cancel(&mut self, id: TimerId) -> Result<bool, Fault> {
        Ok(self.remove_timer(id).map_err(database_fault)?.is_some())
    }
}

/// Reads the value of one of the application's keys.
pub(super) fn read(source: &impl StateSource, key: &[u8]) -> Result<Option<Vec<u8>>, Fault> {
    Ok(source.get(&layout::application(key)).map_err(database_fault)?.map(|value| value.to_vec()))
}

/// Reads a range of the application's keys. An empty `to` means that there is no upper bound.
pub(super) fn read_range(
    source: &impl StateSource,
    from: &[u8],
    to: &[u8],
    limit: usize,
    is_descending: bool,
) -> Result<Rows, Fault> {
    let upper = if to.is_empty() { layout::application_end() } else { layout::application_bound(to) };
    let extent = Extent { limit, bytes_max: MAX_RANGE_BYTES, is_descending };
    let pairs = source.range(&layout::application_bound(from), &upper, extent).map_err(database_fault)?;
    if pairs.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>() > MAX_RANGE_BYTES {
        return Err(Fault::rejected("range-too-large", "one range holds more than 16 MiB"));
    }
    Ok(pairs.into_iter().map(|(key, value)| (key[1..].to_vec(), value.to_vec())).collect())
}

fn database_fault(error: BackendError) -> Fault {
    Fault::Database(error.0)
}
