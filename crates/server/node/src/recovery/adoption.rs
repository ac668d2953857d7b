//! E28: before a cluster adopts its first named logic, checks that the program reproduces the
//! outcomes which an earlier release has stored. No file changes.

use crate::process::{CommandMonitor, NodeError};
use outvote_ledger::{Application, Archive, Executor};
use outvote_replica::Record;
use outvote_storage::{Log, RealDisk};
use outvote_types::{Block, Digest};
use outvote_wal::blocks_after;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::thread;

/// Executes the blocks after `state` in memory, for as long as `monitor` has their outcomes. The
/// monitor then knows why the program must be refused, if it must.
pub(super) fn replay(
    mut state: Executor,
    archive: &Archive,
    log: &Log<RealDisk>,
    application: &mut Box<dyn Application>,
    monitor: &Arc<CommandMonitor>,
) -> Result<(), NodeError> {
    let logged = blocks_after(log, state.executed())?.into_iter().filter_map(|record| match record {
        Record::Block(block) => Some((block.header.body.id(), block)),
        _ => None,
    });
    let logged: BTreeMap<Digest, Arc<Block>> = logged.collect();
    state.swap_application(application);
    let work = || -> Result<(), NodeError> {
        // A wrong initial state has its own error message.
        let may_run = state.check_initial_state().is_ok() && state.interrupted_transfer().is_none();
        while may_run && state.is_adopting_logic() {
            let next = state.executed().next();
            let Some(outcomes) = monitor.outcomes_of(next) else { break };
            let archived = archive.block(next)?;
            let block = logged.get(&outcomes.id).or_else(|| Some(&archived.as_ref()?.ordered.block));
            let Some(block) = block.filter(|block| block.header.body.parent == state.executed_id()) else {
                break;
            };
            state.dry_run(block, monitor.clone())?;
        }
        Ok(())
    };
    // The caller may be an async task, in which the application's blocking calls would panic.
    let replayed = thread::scope(|scope| {
        let thread = thread::Builder::new().name("replay".into()).spawn_scoped(scope, work);
        thread.map_err(NodeError::Thread)?.join().unwrap_or(Err(NodeError::Panicked))
    });
    state.swap_application(application);
    replayed
}
