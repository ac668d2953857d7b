//! Starts the execution thread.

use super::epoch_runtime::NodeResources;
use crate::execution::{
    ExecutionJob, ExecutionThread, LentViews, LogicWatch, LookupCallback, NoReplica, QueryThreads,
    RejectedTimers, ScheduledQueries, SlowQueries, leftovers,
};
use crate::process::{CommandMonitor, NodeError};
use crate::serving::ExecutedSender;
use outvote_ledger::Ledger;
use outvote_types::Sequence;
use std::sync::Arc;
use std::sync::mpsc::Receiver;
use std::time::Duration;

/// Starts the execution thread, which owns the ledger and keeps running across epochs.
pub(super) fn start_execution(
    resources: &NodeResources,
    mut ledger: Ledger<LookupCallback>,
    history_age: Option<Duration>,
    monitor: Arc<CommandMonitor>,
    mut executed: ExecutedSender,
    jobs: Receiver<ExecutionJob>,
) -> Result<(), NodeError> {
    ledger.save_when_idle();
    resources.state.status.history_age.get_or_init(|| history_age);
    ledger.skip_blocks_of_other_logic();
    if let Some(age) = history_age {
        ledger.forget_after(age)?;
        let data = resources.logs.data_dir.path().into();
        resources.shutdown.add_task(leftovers::sweep(data, age, resources.execution.clone()));
    }
    let watches = Arc::clone(&resources.state.watches);
    let execution = resources.execution.clone();
    let query_threads = QueryThreads::start(
        ledger.executor(),
        &resources.shutdown.supervisor(),
        resources.clock,
        Arc::clone(&resources.state.policy),
        Box::new(move || watches.wake_if_queued(&execution)),
    )?;
    let thread = ExecutionThread {
        query_threads,
        lent_views: LentViews::default(),
        slow_queries: SlowQueries::default(),
        rejected_timers: RejectedTimers::default(),
        ledger,
        data: resources.logs.data_dir.path().into(),
        clock: resources.clock,
        status: Arc::clone(&resources.state.status),
        policy: Arc::clone(&resources.state.policy),
        activity: Arc::clone(&resources.state.activity),
        sinks: Box::new(NoReplica(None)),
        fetches: Arc::default(),
        leading: ScheduledQueries::default(),
        logic: LogicWatch::new(resources.state.identity().origin()),
        watches: Arc::clone(&resources.state.watches),
        replay_until: Sequence(0),
        on_executed: Box::new(move |block| executed.send(block)),
    };
    // The tuple's order releases the directory lock after the ledger has closed.
    let own = (thread, Arc::clone(&resources.logs.data_dir));
    resources.shutdown.add_execution(resources.shutdown.supervisor().thread_of(
        "execution",
        own,
        move |(thread, _)| thread.run(&jobs).map_err(|error| monitor.explain(error)),
    )?);
    Ok(())
}
