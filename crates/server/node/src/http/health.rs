//! The health checks. A failing `/livez` means "restart me", and a failing `/readyz` means "do not
//! send me work".

use super::PROGRESS_WINDOW;
use super::connection_permits::Caller;
use super::error::{self, ApiError};
use super::openapi::Route;
use crate::process::{DiskLevel, Standing, Status};
use crate::serving::NodeHandle;
use axum::extract::{Request, State};
use axum::http::Method;
use axum::middleware::Next;
use axum::response::Response;
use outvote_util::words::replica_list;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Tracks whether requests are waiting while no block commits. A background task updates this every
/// few seconds.
#[derive(Clone)]
pub(crate) struct Health {
    handle: NodeHandle,
    is_stuck: Arc<AtomicBool>,
}

impl Health {
    /// Spawns the task that checks whether pending requests lead to commits.
    pub(crate) fn watch(handle: &NodeHandle) -> Self {
        let is_stuck = Arc::new(AtomicBool::new(false));
        let task_handle = handle.clone();
        let flag = Arc::downgrade(&is_stuck);
        tokio::spawn(async move {
            let mut before = own(&task_handle.report());
            loop {
                tokio::time::sleep(PROGRESS_WINDOW).await;
                // The routes have been dropped, so the node has stopped.
                let Some(flag) = flag.upgrade() else { return };
                let now = own(&task_handle.report());
                flag.store(now.1 > 0 && before.1 > 0 && now.0 == before.0, Ordering::Relaxed);
                before = now;
            }
        });
        Self { handle: handle.clone(), is_stuck }
    }
}

/// Returns this replica's last committed sequence number and its number of pending requests.
fn own(report: &Status) -> (u64, usize) {
    report.replicas.get(usize::from(report.me)).map_or((0, 0), |replica| (replica.committed, replica.pending))
}

/// Returns true if the request is for `/livez` or `/readyz`.
pub(crate) fn is_health_request(request: &Request) -> bool {
    let is_read = request.method() == Method::GET || request.method() == Method::HEAD;
    is_read && matches!(request.uri().path(), "/livez" | "/readyz")
}

/// Middleware that allows only health checks on the connection slots reserved for them. These slots
/// keep the health checks working under overload, so that a busy replica is not restarted.
pub(crate) async fn first(request: Request, next: Next) -> Response {
    let is_health_only = request.extensions().get::<Caller>().is_some_and(|caller| caller.is_health_only);
    if is_health_only && !is_health_request(&request) {
        return error::busy(
            "the connection limit of this replica, or the limit for your address, is reached",
        );
    }
    next.run(request).await
}

/// Handles `/livez`, which succeeds whenever the process is running.
pub(crate) async fn livez() -> &'static str {
    "alive\n"
}

pub(crate) fn about_readyz() -> Route {
    let about = "Readiness check: succeeds if the replica is caught up, can reach a quorum and commits pending \
            requests; otherwise returns 503";
    Route::text(about, "text/plain")
}

/// Handles `/readyz`, which succeeds if the replica has caught up, can reach a quorum, and is
/// committing its pending requests.
pub(crate) async fn readyz(State(health): State<Health>) -> Result<&'static str, ApiError> {
    if let Some(problem) = health.handle.application_problem() {
        return Err(ApiError::unavailable(problem, "run the operator command `doctor` for the remedy"));
    }
    let report = health.handle.report();
    if report.standing != Standing::Member {
        let what = match report.standing {
            Standing::Behind => {
                "this replica is fetching the blocks that it missed before a membership change"
            }
            Standing::Newcomer => "this node is not a member yet",
            _ => "this node is no longer a member",
        };
        return Err(ApiError::unavailable(what, "use another replica"));
    }
    let (here, offline): (Vec<_>, Vec<_>) = report.replicas.iter().partition(|replica| replica.reachable);
    // The replica's own entry is filled in by its first report, after its log has been recovered.
    let Some(me) = report.replicas.get(usize::from(report.me)).filter(|me| me.reachable) else {
        return Err(ApiError::unavailable("this replica is starting", "try again in a second"));
    };
    if here.len() < report.quorum {
        let offline: Vec<String> = offline.iter().map(|replica| replica.id.to_string()).collect();
        let message = format!(
            "{} of {} replicas are reachable, but {} are needed: no messages from {}",
            here.len(),
            report.n,
            report.quorum,
            replica_list(&offline)
        );
        let remedy = "start the other replicas, or run the operator command `doctor`, which also checks \
                addresses, relays and whether they must be upgraded";
        return Err(ApiError::unavailable(message, remedy));
    }
    if health.handle.state.status.logic().is_some_and(|logic| logic.is_waiting()) {
        let message = "this replica waits for the cluster to switch to its program's logic";
        return Err(ApiError::unavailable(message, "the operator command `status` says who must upgrade"));
    }
    if me.repairing {
        return Err(ApiError::unavailable(
            "this replica is repairing its state",
            "use another replica in the meantime",
        ));
    }
    // D29: a paused replica falls behind only while the others keep writing.
    if health.handle.disk_status().is_some_and(|disk| disk.level == DiskLevel::Full && !disk.refuses_writes) {
        let remedy = "free some space, and use another replica in the meantime";
        return Err(ApiError::unavailable("this replica has paused, because its disk is full", remedy));
    }
    if me.disk_stuck {
        let message = "a disk write on this replica is stalled";
        return Err(ApiError::unavailable(
            message,
            "check the disk or volume that holds data/, and use another replica in the meantime",
        ));
    }
    if health.is_stuck.load(Ordering::Relaxed) {
        return Err(ApiError::unavailable(
            "requests are pending, but no blocks are being committed",
            "run the operator command `doctor`",
        ));
    }
    let agreed = agreed_checkpoint(&report);
    if me.committed < agreed {
        let message = format!("this replica is catching up: {} of at least {agreed} blocks", me.committed);
        return Err(ApiError::unavailable(message, "try again soon, or use another replica"));
    }
    Ok("ready\n")
}

/// Returns a stable checkpoint that every replica should be able to reach. C8: `f + 1` replicas
/// claim this checkpoint or a later one, so at least one of them is honest. Otherwise, a single
/// liar could make all other replicas report that they are not ready.
fn agreed_checkpoint(report: &Status) -> u64 {
    let mut claims: Vec<u64> = report.replicas.iter().map(|replica| replica.stable_checkpoint).collect();
    claims.sort_unstable();
    claims.iter().rev().nth(report.f).copied().unwrap_or(0)
}
