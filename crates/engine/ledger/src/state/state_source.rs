//! The trait through which reads reach the state.

use crate::state::backend::{BackendError, Value};
use crate::state::key::Key;
use crate::state::merge::{Extent, Pairs};

/// A readable view of the state.
pub(crate) trait StateSource {
    fn get(&self, key: &Key) -> Result<Option<Value>, BackendError>;
    /// Reads a range, in the direction and up to the limits of `extent`.
    fn range(&self, from: &Key, to: &Key, extent: Extent) -> Result<Pairs, BackendError>;
}
