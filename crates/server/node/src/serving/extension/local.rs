//! The application's access to its own replica.

use crate::execution::with_ledger;
use crate::process::{Section, StatusPart, locked};
use crate::serving::NodeHandle;
use outvote_ledger::{ExecutionError, StateReader};

/// Returns a [registered](crate::extension::register_section) section as it was when the replica
/// started, or its defaults if the configuration lacks it.
#[must_use]
pub fn section<S: Section>(handle: &NodeHandle) -> S {
    handle.state.extension.sections.get().map(|sections| sections.get()).unwrap_or_default()
}

/// Adds a part to this replica's status, or replaces its previous value.
///
/// # Panics
/// Panics if the part is not a JSON object.
pub fn publish_status_part<P: StatusPart>(handle: &NodeHandle, part: &P) {
    let value = serde_json::to_value(part).unwrap_or_default();
    assert!(value.is_object(), "the status part `{}` must be a struct that JSON can represent", P::NAME);
    locked(&handle.state.extension.status_parts).insert(P::NAME, value);
}

impl NodeHandle {
    /// Runs `read` on this replica's executed state, including data that no query returns. Block
    /// execution waits meanwhile, so the caller must bound the work and its concurrent calls.
    /// Returns `None` if `read` panics, or while the replica is repairing its state or stopping.
    #[doc(hidden)]
    pub async fn read_state<T: Send + 'static>(
        &self,
        read: impl FnOnce(&StateReader<'_>) -> T + Send + 'static,
    ) -> Option<T> {
        let reading = with_ledger(&self.execution, |ledger| match ledger.executor().read_guarded(read) {
            Err(ExecutionError::Installing) => Ok(None),
            outcome => outcome,
        });
        // C4: a state that has diverged from the quorum's is not used.
        reading.await.flatten().filter(|_| !self.state.policy.is_diverged())
    }
}
