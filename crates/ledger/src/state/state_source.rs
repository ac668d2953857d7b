//! The trait through which an application's reads reach the state.

use crate::state::backend::{BackendError, Value};
use crate::state::key::Key;
use crate::state::members::Members;
use crate::state::merge::{Extent, Pairs};

/// A readable view of the state.
pub(crate) trait StateSource {
    fn get(&self, key: &Key) -> Result<Option<Value>, BackendError>;
    /// Like `get`, but exempt from the read budget.
    fn get_uncounted(&self, key: &Key) -> Result<Option<Value>, BackendError> {
        self.get(key)
    }
    /// Reads a range, in the direction and up to the limits of `extent`.
    fn range(&self, from: &Key, to: &Key, extent: Extent) -> Result<Pairs, BackendError>;
    /// Returns true if the reader is a query that went through consensus.
    fn is_ordered(&self) -> bool {
        false
    }
    /// Returns the committee that runs the application.
    fn members(&self) -> Option<&Members>;
}
