//! Records a new program's types at its start, or after the switch to its logic.

use crate::execution::{ExecutionJob, with_ledger};
use crate::process::NodeError;
use crate::serving::ServingState;
use crate::upgrade::Upgrade;
use outvote_ledger::Executor;
use outvote_types::Sequence;
use std::sync::Arc;
use std::sync::mpsc::Sender;

/// Records the program's types, or returns them if the program waits for its logic (E23). The
/// previous program can then still start.
pub(crate) fn record_types_unless_waiting(
    upgrade: Option<Upgrade>,
    executor: &Executor,
) -> Result<Option<Upgrade>, NodeError> {
    if executor.lacks_logic() && executor.executed() > Sequence(0) {
        return Ok(upgrade);
    }
    if let Some(upgrade) = upgrade {
        upgrade.record(executor)?;
    }
    Ok(None)
}

/// Records the types of a waiting program once the cluster has switched to its logic.
pub(crate) async fn record_types_after_switch(
    upgrade: Option<Upgrade>,
    state: Arc<ServingState>,
    execution: Sender<ExecutionJob>,
) {
    let Some(upgrade) = upgrade else { return };
    state.status.until_logic_is_active().await;
    if let Some(Err(error)) =
        with_ledger(&execution, move |ledger| Ok(upgrade.record(ledger.executor()))).await
    {
        tracing::warn!("{error}. The next start records the program's types instead");
    }
}
