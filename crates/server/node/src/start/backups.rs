//! Starts the backup thread.

use super::epoch_runtime::NodeResources;
use crate::config::BackupConfig;
use crate::process::NodeError;
use crate::recovery::backup;
use std::sync::Arc;
use std::sync::mpsc::channel;

pub(super) fn start(resources: &NodeResources, config: Option<BackupConfig>) -> Result<(), NodeError> {
    let (alive, running) = channel();
    let service = backup::Service {
        home: resources.home.clone(),
        key: resources.own().consensus_key,
        state: Arc::clone(&resources.state),
        execution: resources.execution.clone(),
        discards_blocks: resources.config.limits.retain_blocks > 0,
        running,
    };
    resources.shutdown.add_task(async move {
        let _alive = alive;
        std::future::pending::<()>().await;
    });
    // Nobody waits for this thread, because a hung backup disk must not delay a shutdown.
    let run = move || {
        service.run(config);
        Ok(())
    };
    resources.shutdown.supervisor().thread("backup", run).map(drop)
}
