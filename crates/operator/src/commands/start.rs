//! `outvote start`: one replica in the foreground.

use super::config;
use crate::cluster_dir::public_keys;
use crate::common::address::public_demo_warning;
use crate::common::failure::Failure;
use crate::common::home_dir::{HomeDir, is_set};
use crate::common::output::{Output, line, note};
use crate::file_system::{data_dir, unsuitable_file_system};
use crate::hooks::Hooks;
use crate::https::{self, HttpsOptions};
use crate::log_filter;
use crate::log_writer::{FlushGuard, LogWriter};
use crate::overlay::{Endpoint, RelayOptions};
use crate::process::{StopSignal, session_end};
use crate::snapshot_marker::SnapshotMarker;
use clap::Args;
use outvote::committee::Member;
use outvote::membership::learner_code;
use outvote::replica::Network;
use outvote::{Node, NodeDir, NodeHandle};
use outvote_node::{LogConfig, LogFormat, Settings};
use outvote_util::os;
use serde_json::json;
use std::io::{IsTerminal as _, Read as _};
use std::net::SocketAddr;
use std::path::Path;
use tracing::Dispatch;
use tracing::subscriber::NoSubscriber;

/// The file descriptors needed besides client connections when all limits are reached: HTTP, peers,
/// handshakes, log and database.
pub(crate) const BASE_OPEN_FILES: u64 = 3072;
/// The additional file descriptors for the connections of an HTTPS listener.
const HTTPS_OPEN_FILES: u64 = 768;

/// Runs one replica in the foreground.
///
/// Stop the replica with Ctrl-C (SIGINT) or SIGTERM.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote start --home ./ada")]
pub struct Start {
    #[command(flatten)]
    home_dir: HomeDir,
    /// Starts even though this replica's state was saved in a snapshot, from which another cluster
    /// may be running.
    #[arg(long)]
    force: bool,
    /// Stops when standard input is closed, so that the replica exits with its supervisor.
    #[arg(long, hide = true)]
    with_parent: bool,
    #[command(flatten)]
    relays: RelayOptions,
    #[command(flatten)]
    https: HttpsOptions,
}

/// How much a replica logs, unless its configuration sets another level than the default.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LogDetail {
    Normal,
    /// For a command that talks to the user while the replica runs.
    ProblemsOnly,
}

/// A replica that runs in this process.
pub(super) struct StartedReplica {
    pub(super) handle: NodeHandle,
    /// The replica's public keys.
    pub(super) own: Member,
    pub(super) network: Network,
    pub(super) endpoint: Endpoint,
}

/// Runs the replica in `home` until `task` finishes, the replica fails, or a signal stops it.
/// `despite_snapshot` is the result of [`SnapshotMarker::confirm`].
pub(super) fn run_replica(
    home: &Path,
    hooks: &dyn Hooks,
    https: &HttpsOptions,
    detail: LogDetail,
    despite_snapshot: bool,
    task: impl AsyncFnOnce(&StartedReplica) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let node = https.withdraw_address(hooks.open_node(NodeDir::new(home))?);
    config::check_file(&NodeDir::new(home).config())?;
    let node = if despite_snapshot { node.despite_snapshot() } else { node };
    let settings = node.config().clone();
    let mut log = settings.log.clone();
    if detail == LogDetail::ProblemsOnly && log.level == LogConfig::default().level {
        log.level = "warn".into();
    }
    let _flushed = start_logging(&log)?;
    if let Some(medium) = unsuitable_file_system(&data_dir(home)) {
        tracing::warn!(
            "this replica's data is stored on {medium}. A power failure could erase its persisted \
             voting state, and it could then never vote with its key again. Move the replica \
             directory to a local disk"
        );
    }
    let has_https = settings.https.as_ref().is_some_and(|https| !https.behind_proxy);
    let https_files = if has_https { HTTPS_OPEN_FILES } else { 0 };
    raise_open_files(BASE_OPEN_FILES + https_files + settings.limits.client_connections as u64);
    // Use few network threads. On a small machine, more would only compete with the replica's
    // own threads.
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(network_threads())
        .enable_all()
        .build()
        .map_err(Failure::failed)?;
    runtime.block_on(serve(&NodeDir::new(home), node, &settings, task))
}

async fn serve(
    home: &NodeDir,
    node: Node,
    settings: &Settings,
    task: impl AsyncFnOnce(&StartedReplica) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let network = settings.network.clone();
    // Read the keys before starting, because a removed replica deletes its key. Any error is
    // deferred, because the node reports it more clearly.
    let own = home.keys().map(|keys| public_keys(&keys));
    let mut endpoint = Endpoint::start(home, settings).await?;
    // A program may have given the node its own transport. The other commands reach a replica
    // through its ports in either case.
    let node = match endpoint.transport() {
        Some(transport) if !node.has_custom_transport() => node.transport(transport).open_ports(),
        _ => node.open_ports(),
    };
    let mut running = https::attach(node, home, settings, &mut endpoint)?.start().await?;
    SnapshotMarker::clear(home.root());
    // Install the signal handlers before announcing the start, so that a signal sent in
    // response is handled.
    let mut stop = StopSignal::listen()?;
    endpoint.follow(running.handle());
    let replica = StartedReplica { handle: running.handle().clone(), own: own?, network, endpoint };
    if let Some(found) = public_demo_warning(replica.handle.committee()) {
        tracing::warn!("use this cluster only for testing: {found}");
    }
    let mut result = Ok(());
    tokio::select! {
        error = running.failure() => result = Err(error.into()),
        () = stop.recv() => note("stopping"),
        () = session_end() => note("stopping"),
        finished = task(&replica) => result = finished,
    }
    running.stop_before_exit().await;
    result
}

impl Start {
    pub(crate) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let home = self.home_dir.path();
        let despite_snapshot = SnapshotMarker::confirm(home, self.force)?;
        self.relays.save(&NodeDir::new(home))?;
        self.https.save(&NodeDir::new(home))?;
        run_replica(home, hooks, &self.https, LogDetail::Normal, despite_snapshot, async |replica| {
            let StartedReplica { handle, own, network, .. } = replica;
            // Begin here, because a membership change can take effect at any moment.
            let changes = report_membership_changes(hooks, handle, own);
            match handle.place() {
                Some(me) => tracing::info!("replica {me} serves http://{}", network.http),
                None => note(&membership_status(hooks, handle, own)),
            }
            if output == Output::Json {
                self.greet(handle, own, network.http)?;
            } else if let Some(invitation) = hooks.owner_invitation(handle, own, network).await {
                // Even a terminal's output may be logged, as in a container.
                note(&invitation.advice);
            }
            tokio::select! {
                () = wait_for_parent_exit(self.with_parent) => {}
                () = changes => {}
            }
            Ok(())
        })
    }

    /// Prints a JSON line that tells a parent program that the replica is serving.
    fn greet(&self, handle: &NodeHandle, own: &Member, http: SocketAddr) -> Result<(), Failure> {
        let committee = handle.committee();
        let greeting = json!({
            "id": handle.place().map(|me| me.0), "pid": std::process::id(), "home": self.home_dir.path().to_string_lossy(),
            "cluster": committee.committee.cluster_id().to_hex(), "address": committee.address(handle.me()),
            "http": format!("http://{http}"), "code": learner_code(own),
        });
        line(&greeting.to_string())
    }
}

/// Describes whether this replica is a current, former or future member of the committee.
fn membership_status(hooks: &dyn Hooks, handle: &NodeHandle, own: &Member) -> String {
    match handle.place() {
        Some(me) => format!("The membership has changed. This machine is now replica {me}."),
        None if handle.lineage().base().former_keys.contains(&own.consensus_key) => {
            format!(
                "This replica is no longer a member, and only directs clients to the current members.\n{}.",
                crate::membership::retirement_advice(hooks, handle.home())
            )
        }
        None => format!(
            "This replica is not a member yet. To add it, a member runs `outvote committee add` or \
             `outvote committee replace` with the output of this replica's `outvote init`.\n\
             Tell each approving operator this code, for example by phone: {}",
            learner_code(own)
        ),
    }
}

/// Prints this replica's membership status after each membership change from this call on. The
/// future never completes.
pub(super) fn report_membership_changes(
    hooks: &dyn Hooks,
    handle: &NodeHandle,
    own: &Member,
) -> impl Future<Output = ()> {
    let mut epoch = handle.lineage().epoch();
    async move {
        loop {
            handle.until_after(epoch).await;
            epoch = handle.lineage().epoch();
            if handle.place().is_none() && !handle.lineage().base().former_keys.contains(&own.consensus_key) {
                note(
                    "The membership has changed without this replica being added. Any earlier proposal to \
                 add it is cancelled, and must be made again.",
                );
            }
            note(&membership_status(hooks, handle, own));
        }
    }
}

/// Completes when standard input is closed. Never completes if `is_enabled` is false.
async fn wait_for_parent_exit(is_enabled: bool) {
    if !is_enabled {
        return std::future::pending().await;
    }
    let (gone, waiting) = tokio::sync::oneshot::channel();
    // Use a detached thread, because on shutdown the runtime would wait for a blocking read that
    // may never return.
    std::thread::spawn(move || {
        let mut buffer = [0; 64];
        while std::io::stdin().read(&mut buffer).is_ok_and(|count| count > 0) {}
        // The receiver is gone if the replica has already stopped.
        let _ = gone.send(());
    });
    // A dropped sender also counts as a lost parent.
    let _ = waiting.await;
}

/// Raises the limit on open files as far as allowed, so that many connections cannot prevent the
/// log from opening its next file.
pub(crate) fn raise_open_files(wanted: u64) {
    let now = os::raise_open_file_limit();
    if now.is_some_and(|now| now < wanted) {
        tracing::warn!(
            limit = now,
            "the limit on open files is too low for many simultaneous connections. Raise the hard \
             limit (ulimit -Hn) to {wanted}"
        );
    }
}

fn network_threads() -> usize {
    std::thread::available_parallelism().map_or(1, |cores| (cores.get() / 4).clamp(1, 4))
}

/// Installs a `tracing` subscriber, unless the program has already installed its own.
pub(crate) fn start_logging(log: &LogConfig) -> Result<Option<FlushGuard>, Failure> {
    // This is true also after an overlay endpoint has had a subscriber for its own thread only.
    let may_have_own = tracing::dispatcher::has_been_set();
    if !tracing::dispatcher::get_default(Dispatch::is::<NoSubscriber>) {
        return Ok(None);
    }
    let filter = log_filter::parse(log).map_err(Failure::usage)?;
    let is_terminal = std::io::stderr().is_terminal() && !is_set("NO_COLOR");
    let (lines, flushed) = LogWriter::start().map_err(Failure::failed)?;
    let builder = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(move || lines.clone())
        .with_ansi(is_terminal);
    let installed = match log.format {
        LogFormat::Text => builder.try_init(),
        LogFormat::Json => builder.json().try_init(),
    };
    match installed {
        // The program may have installed `NoSubscriber` to silence the log.
        Err(error) if !may_have_own => Err(Failure::failed(format!("cannot start logging: {error}"))),
        _ => Ok(Some(flushed)),
    }
}
