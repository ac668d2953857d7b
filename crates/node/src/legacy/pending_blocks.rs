//! E22: protects the *pending* blocks, which a replica has voted to commit, but has not executed.
//!
//! Another replica may have confirmed their results. That replica can be offline during an upgrade,
//! but every quorum includes one that has voted.

use super::last_run::LastRun;
use crate::process::{CommandMonitor, NodeError};
use outvote_directory::Remedy;
use outvote_ledger::Executor;
use outvote_storage::{Log, RealDisk};
use outvote_types::Sequence;
use outvote_wal::{lock_of, locked_blocks};
use std::io::Write as _;
use std::path::Path;
use std::sync::Arc;

const LOG_TARGET: &str = "outvote_node::start::pending_blocks";

const WARNING: &str = "this replica cannot check the results of its last blocks, which may have been \
    confirmed. That is harmless unless the application's logic has changed. Before an upgrade, stop the \
    replica cleanly, which in your own server means awaiting `stop()`";

/// Executes the pending blocks in memory, so that the monitor collects their outcomes. This
/// consumes the executor, because the blocks may never be committed. Returns false if a state
/// transfer or a gap in the log has prevented it.
pub(super) fn execute(
    mut executor: Executor,
    log: &Log<RealDisk>,
    monitor: &Arc<CommandMonitor>,
) -> Result<bool, NodeError> {
    monitor.check().is_stopping = true;
    monitor.check().pending.retain(|block, _| *block > executor.executed());
    if executor.interrupted_transfer().is_none() {
        for block in locked_blocks(log, executor.executed(), executor.executed_id())? {
            executor.dry_run(&block, monitor.clone())?;
        }
    }
    Ok(unknown_lock(log, executor.executed(), monitor).is_none())
}

/// Returns the number of the locked block, if it is above the `saved` state and has no checksums.
fn unknown_lock(log: &Log<RealDisk>, saved: Sequence, monitor: &CommandMonitor) -> Option<Sequence> {
    let (block, id) = lock_of(log).filter(|(block, _)| *block > saved.max(monitor.last_recorded()))?;
    (monitor.check().known_id(block) != Some(id)).then_some(block)
}

/// Returns true if all pending blocks have checksums. Otherwise it fails if the program is known to
/// have changed, and logs a warning if it may have. Empty blocks count too, because they fire
/// timers.
pub(super) fn check_recorded(
    home: &Path,
    log: &Log<RealDisk>,
    saved: Sequence,
    monitor: &CommandMonitor,
) -> Result<bool, NodeError> {
    let unknown = unknown_lock(log, saved, monitor).filter(|_| !monitor.checks().is_versioned);
    let Some(block) = unknown else { return Ok(true) };
    let LastRun { program, stops_cleanly, .. } = LastRun::read(home);
    if stops_cleanly && program.is_some_and(|program| program != LastRun::this_program()) {
        let message = format!(
            "this program could change confirmed history. The previous program ended before it executed \
             block {block}, whose results another replica may have confirmed. {}. Delete this file \
             instead if this program handles all existing commands as before, if a quorum of the other replicas \
             is already upgraded, or if the block crashes the previous program. If no quorum is left, use the \
             previous program to recover the cluster",
            Remedy::SaveWithPreviousProgram
        );
        return Err(NodeError::Config { path: LastRun::path(home), line: 0, message });
    }
    tracing::warn!(target: LOG_TARGET, block = block.0, "{WARNING}");
    Ok(false)
}

/// Shows the warning of `check_recorded` in a command without a log, such as `snapshot save`.
pub(crate) fn warn_without_log(home: &Path) {
    if tracing::dispatcher::get_default(tracing::Dispatch::is::<tracing::subscriber::NoSubscriber>) {
        // The terminal may be closed.
        let _ = writeln!(std::io::stderr(), "warning: {}: {WARNING}", home.display());
    }
}
