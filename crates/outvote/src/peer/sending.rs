//! The thread that stores a peer's commands and delivers them. It is separate from the app's
//! runtime, because an outbox flushes its file on the caller's thread.

use super::PeerError;
use super::stalls::Deliveries;
use super::supervisor::{Running, State, until_running};
use outvote_client::{Client, Outbox, OutboxError, OutboxEvent, Outcome, SessionKey, StoredRequest};
use outvote_directory::ReplicaFile;
use outvote_node::{NodeDir, NodeError};
use outvote_types::Answer;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};

/// The pause after a failed delivery.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// An encoded command. If `outcome` is dropped after the command was `stored`, the command waits
/// for the next start.
pub(super) struct Job {
    pub(super) command: Vec<u8>,
    pub(super) stored: oneshot::Sender<Result<(), OutboxError>>,
    pub(super) outcome: oneshot::Sender<Result<Outcome, OutboxError>>,
}

pub(super) fn outbox(dir: &NodeDir, key: SessionKey) -> Outbox {
    Outbox::new(dir.root().join(ReplicaFile::Outbox), key)
}

/// The running thread.
pub(super) struct Sender {
    stop: oneshot::Sender<()>,
    stopped: oneshot::Receiver<()>,
}

impl Sender {
    pub(super) fn start(
        dir: &NodeDir,
        key: SessionKey,
        jobs: mpsc::Receiver<Job>,
        state: watch::Sender<State>,
    ) -> Result<Self, PeerError> {
        let deliveries = Deliveries::default();
        let progress = deliveries.clone();
        let outbox = Arc::new(outbox(dir, key).on_event(move |event| {
            if let OutboxEvent::Delivered { outcome, .. } = event {
                progress.on_progress();
                outcome.into_iter().for_each(log_rejection);
            }
        }));
        let (stop, stopping) = oneshot::channel();
        let (done, stopped) = oneshot::channel();
        let thread = tokio::runtime::Builder::new_current_thread().enable_all().build().and_then(|runtime| {
            std::thread::Builder::new().name("outbox".into()).spawn(move || {
                runtime.spawn(deliveries.clone().report(state.clone()));
                runtime.block_on(serve(outbox, jobs, state.subscribe(), deliveries, stopping));
                drop(runtime);
                let _ = done.send(());
            })
        });
        thread.map_err(NodeError::Thread)?;
        Ok(Self { stop, stopped })
    }

    /// Stores the commands that were handed over, and waits until the thread has ended.
    pub(super) async fn stop(self) {
        drop(self.stop);
        let _ = self.stopped.await;
    }
}

async fn serve(
    outbox: Arc<Outbox>,
    mut jobs: mpsc::Receiver<Job>,
    state: watch::Receiver<State>,
    deliveries: Deliveries,
    mut stopping: oneshot::Receiver<()>,
) {
    tokio::spawn(flush(Arc::clone(&outbox), state.clone(), deliveries.clone()));
    loop {
        let is_open = !jobs.is_closed();
        let job = tokio::select! {
            job = jobs.recv() => job,
            _ = &mut stopping, if is_open => {
                jobs.close();
                continue;
            }
        };
        let Some(Job { command, stored, outcome }) = job else { return };
        let outbox = Arc::clone(&outbox);
        let state = state.clone();
        let deliveries = deliveries.clone();
        let (storing, attempted) = oneshot::channel::<()>();
        tokio::spawn(async move {
            let request = match outbox.store(command) {
                Ok(request) => request,
                Err(error) => return drop(stored.send(Err(error))),
            };
            drop(stored.send(Ok(())));
            drop(storing);
            if let Ok(Running { client, .. }) = until_running(state).await {
                let result = deliveries.count(deliver(&request, &client)).await;
                if let Err(Ok(unread)) = outcome.send(result) {
                    log_rejection(&unread);
                }
            }
        });
        // This keeps the commands in order.
        let _ = attempted.await;
    }
}

async fn deliver(request: &StoredRequest<'_>, client: &Client) -> Result<Outcome, OutboxError> {
    loop {
        match request.deliver(client).await {
            Ok(finished) => return Ok(finished.outcome),
            Err(error) if request.is_waiting().is_ok_and(|is_waiting| !is_waiting) => return Err(error),
            Err(error) => pause_after(&error).await,
        }
    }
}

/// Delivers the commands that an earlier run has left.
async fn flush(outbox: Arc<Outbox>, state: watch::Receiver<State>, deliveries: Deliveries) {
    let Ok(Running { client, .. }) = until_running(state).await else { return };
    let delivery = async {
        while let Err(error) = outbox.flush(&client).await {
            pause_after(&error).await;
        }
    };
    deliveries.count(delivery).await;
}

async fn pause_after(error: &OutboxError) {
    // The health already explains a failure of the client.
    if !matches!(error, OutboxError::Client(_)) {
        tracing::warn!(%error, "cannot deliver the stored commands yet");
    }
    tokio::time::sleep(RETRY_PAUSE).await;
}

fn log_rejection(outcome: &Outcome) {
    if let Answer::Refused { code, .. } = answer_of(outcome) {
        tracing::warn!(code, "the group has rejected a command whose output nobody awaits");
    }
}

/// Returns the result of a request with one command.
pub(super) fn answer_of(outcome: &Outcome) -> Answer {
    let unknown = || Answer::refused("unknown-outcome", "the replicas sent no result");
    match outcome {
        Outcome::Committed(done) => done.answer().cloned().unwrap_or_else(unknown),
        Outcome::Rejected(rejected) => Answer::refused(&rejected.code, &rejected.reason),
        Outcome::Pending => unknown(),
    }
}
