//! Where an application's reads come from.

use crate::state::backend::{BackendError, Value};
use crate::state::key::Key;
use crate::state::members::Members;
use crate::state::merge::Pairs;

/// Something that can be read like the state.
pub(crate) trait StateSource {
    fn get(&self, key: &Key) -> Result<Option<Value>, BackendError>;
    /// As `get`, of what says how to answer: it counts for nothing.
    fn get_uncounted(&self, key: &Key) -> Result<Option<Value>, BackendError> {
        self.get(key)
    }
    /// Stops early, behind the pair that exceeds it, when more than `bytes_max` bytes are found.
    fn range(&self, from: &Key, to: &Key, limit: usize, bytes_max: usize) -> Result<Pairs, BackendError>;
    /// Whether a question reads it whose answer will stand in a block.
    fn is_ordered(&self) -> bool {
        false
    }
    /// Whose replicas execute this.
    fn members(&self) -> Option<&Members>;
}
