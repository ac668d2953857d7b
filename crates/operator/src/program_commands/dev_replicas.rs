//! Runs the replicas of `dev` in this process, and lets the user stop and restart each of them.

use crate::cluster_dir::ClusterDir;
use crate::commands::{BASE_OPEN_FILES, check_file, raise_open_files, start_logging};
use crate::common::failure::Failure;
use crate::common::output::{Output, note};
use crate::hooks::Hooks;
use crate::process::StopSignal;
use outvote::NodeDir;
use outvote_node::{LogConfig, NodeError, RunningNode, Settings};
use serde_json::json;
use std::path::Path;
use std::task::Poll;
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};
use tokio::task::JoinSet;

/// Shows the application's own messages, but not the refused connections to a stopped replica.
const LOG_LEVEL: &str = "info,outvote=warn,outvote_transport=error";

struct Replica {
    id: usize,
    home: NodeDir,
    running: Option<RunningNode>,
}

/// Runs the cluster in `directory` until a replica fails or a signal arrives.
pub(super) fn run(
    hooks: &dyn Hooks,
    directory: &Path,
    with_parent: bool,
    output: Output,
) -> Result<(), Failure> {
    let homes = ClusterDir::new(directory).numbered_replica_dirs().into_iter();
    let mut replicas: Vec<_> =
        homes.map(|(id, home)| Replica { id, home: NodeDir::new(home), running: None }).collect();
    replicas.iter().try_for_each(|replica| check_file(&replica.home.config()))?;
    let settings = replicas.first().map(|first| Settings::load(&first.home.config())).transpose()?;
    let mut log = settings.map(|settings| settings.log).unwrap_or_default();
    if log.level == LogConfig::default().level {
        log.level = LOG_LEVEL.into();
    }
    let _flushed = start_logging(&log)?;
    raise_open_files(BASE_OPEN_FILES);
    let runtime = tokio::runtime::Runtime::new().map_err(Failure::failed)?;
    let result = runtime.block_on(async {
        let result = serve(hooks, &mut replicas, with_parent, output).await;
        let running = replicas.into_iter().filter_map(|replica| replica.running);
        running.map(RunningNode::stop_before_exit).collect::<JoinSet<_>>().join_all().await;
        result
    });
    if result.is_err() {
        note(&format!(
            "If you no longer need this cluster's data, delete {} to start afresh.",
            directory.display()
        ));
    }
    result
}

async fn serve(
    hooks: &dyn Hooks,
    replicas: &mut [Replica],
    with_parent: bool,
    output: Output,
) -> Result<(), Failure> {
    let mut stop = StopSignal::listen()?;
    for replica in replicas.iter_mut() {
        replica.start(hooks, output).await?;
    }
    note("Enter a replica's number to stop or restart it. Ctrl-C stops them all.");
    let mut lines = input_lines();
    let mut has_input = true;
    while has_input || !with_parent {
        let line = tokio::select! {
            () = stop.recv() => break,
            error = first_failure(replicas) => return Err(error.into()),
            line = lines.recv(), if has_input => line,
        };
        has_input = line.is_some();
        let Some(line) = line.filter(|line| !line.trim().is_empty()) else { continue };
        match replicas.iter_mut().find(|replica| line.trim().parse() == Ok(replica.id)) {
            Some(replica) => replica.toggle(hooks, output).await?,
            None => note("There is no such replica. Enter a number such as 0, or press Ctrl-C."),
        }
    }
    Ok(())
}

impl Replica {
    async fn start(&mut self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let node = hooks.open_node(self.home.clone())?.saving_eagerly();
        let id = self.id;
        let http = format!("http://{}", node.config().network.http);
        self.running = Some(node.start().await?);
        output.print(&json!({"id": id, "running": true, "http": http}), |_| {
            format!("Replica {id} serves {http}")
        })
    }

    async fn toggle(&mut self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let Some(running) = self.running.take() else { return self.start(hooks, output).await };
        // Unlike `stop`, this returns even if the application is stuck, so Ctrl-C keeps working.
        running.stop_before_exit().await;
        output
            .print(&json!({"id": self.id, "running": false}), |_| format!("Replica {} has stopped.", self.id))
    }
}

async fn first_failure(replicas: &mut [Replica]) -> NodeError {
    let running = replicas.iter_mut().filter_map(|replica| replica.running.as_mut());
    let mut failures: Vec<_> = running.map(|running| Box::pin(running.failure())).collect();
    std::future::poll_fn(|context| {
        failures
            .iter_mut()
            .map(|failure| failure.as_mut().poll(context))
            .find(Poll::is_ready)
            .unwrap_or(Poll::Pending)
    })
    .await
}

/// Returns the lines of standard input. A background job gets none, because reading its terminal
/// would suspend it.
fn input_lines() -> UnboundedReceiver<String> {
    let (sender, lines) = unbounded_channel();
    if !crate::process::is_background_job() {
        // The thread is detached, because its read may never return.
        std::thread::spawn(move || {
            std::io::stdin().lines().map_while(Result::ok).try_for_each(|line| sender.send(line))
        });
    }
    lines
}
