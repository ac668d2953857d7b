//! The thread that stores a peer's commands and delivers them. It is separate from the app's
//! runtime, because an outbox flushes its file on the caller's thread.

use super::commands::SharedCommands;
use super::delivering::{Courier, OwnRules};
use super::supervisor::State;
use super::{CommandId, PeerError};
use outvote_client::{Ending, Outbox, OutboxError, Outcome, Progress, SessionKey};
use outvote_directory::ReplicaFile;
use outvote_node::{NodeDir, NodeError};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};

/// The pause after the file could not be used.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// How long obsolete endings are collected, so that one write deletes many.
const FORGETTING_PAUSE: Duration = Duration::from_millis(200);

pub(super) type Reply<T> = oneshot::Sender<Result<T, OutboxError>>;
/// If this is dropped, the command waits for the next start.
type Finished = oneshot::Sender<(Ending, Option<Outcome>)>;

pub(super) enum Job {
    Store(Vec<u8>, Finished, Reply<CommandId>),
    Cancel(CommandId, Reply<bool>),
    Dismiss(CommandId, Reply<()>),
}

pub(super) fn outbox(dir: &NodeDir, key: SessionKey) -> Outbox {
    Outbox::new(dir.root().join(ReplicaFile::Outbox), key).tracking()
}

/// The parts that the thread takes over.
pub(super) struct Work {
    pub(super) outbox: Outbox,
    pub(super) commands: SharedCommands,
    pub(super) jobs: mpsc::Receiver<Job>,
    pub(super) rules: OwnRules,
    pub(super) key: SessionKey,
}

/// The running thread.
pub(super) struct Sender {
    stop: oneshot::Sender<()>,
    stopped: oneshot::Receiver<()>,
}

impl Sender {
    pub(super) fn start(work: Work, state: watch::Sender<State>) -> Result<Self, PeerError> {
        let (stop, stopping) = oneshot::channel();
        let (done, stopped) = oneshot::channel();
        let thread = tokio::runtime::Builder::new_current_thread().enable_all().build().and_then(|runtime| {
            std::thread::Builder::new().name("outbox".into()).spawn(move || {
                runtime.block_on(serve(work, state, stopping));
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

async fn serve(work: Work, state: watch::Sender<State>, stopping: oneshot::Receiver<()>) {
    let Work { outbox, commands, jobs, rules, key } = work;
    let queue = Queue { outbox, commands, is_loaded: Cell::new(false), callers: RefCell::default() };
    let background = async {
        while let Err(error) = queue.load() {
            pause_after(&error).await;
        }
        let courier = Courier { queue: &queue, rules, key, state };
        tokio::join!(courier.run(), queue.keep_forgetting());
    };
    tokio::select! {
        () = queue.do_jobs(jobs, stopping) => {}
        () = background => {}
    }
    // If this fails, the next run reports those endings once more.
    drop(queue.forget_obsolete());
}

/// Keeps the outbox, the shared commands and the waiting callers in step.
pub(super) struct Queue {
    pub(super) outbox: Outbox,
    pub(super) commands: SharedCommands,
    is_loaded: Cell<bool>,
    callers: RefCell<BTreeMap<CommandId, Finished>>,
}

impl Queue {
    /// Reads the commands that earlier runs have left, unless that has been done.
    fn load(&self) -> Result<(), OutboxError> {
        if !self.is_loaded.get() {
            let stored = self.outbox.load_tracked()?;
            self.commands.send_modify(|commands| {
                for request in stored {
                    commands.add(CommandId(request.id), request.operation.into(), request.ending);
                }
            });
            self.is_loaded.set(true);
        }
        Ok(())
    }

    /// Returns after the last job that was handed over before the stop.
    async fn do_jobs(&self, mut jobs: mpsc::Receiver<Job>, mut stopping: oneshot::Receiver<()>) {
        let mut is_stopping = false;
        loop {
            let job = tokio::select! {
                job = jobs.recv() => job,
                _ = &mut stopping, if !is_stopping => {
                    is_stopping = true;
                    jobs.close();
                    continue;
                }
            };
            match job {
                Some(Job::Store(command, finished, reply)) => drop(reply.send(self.store(command, finished))),
                Some(Job::Cancel(id, reply)) => drop(reply.send(self.cancel(id))),
                Some(Job::Dismiss(id, reply)) => drop(reply.send(self.dismiss(id))),
                None => return,
            }
            // A steady supply of jobs must not hold up the delivery.
            tokio::task::yield_now().await;
        }
    }

    fn store(&self, command: Vec<u8>, finished: Finished) -> Result<CommandId, OutboxError> {
        self.load()?;
        let bytes = command.as_slice().into();
        let id = CommandId(self.outbox.store_tracked(command)?);
        self.callers.borrow_mut().insert(id, finished);
        self.commands.send_modify(|commands| commands.add(id, bytes, None));
        Ok(id)
    }

    fn cancel(&self, id: CommandId) -> Result<bool, OutboxError> {
        self.load()?;
        let is_cancelled = self.outbox.cancel(id.0)?;
        if is_cancelled {
            self.on_progress(Progress::Ended(id.0, Ending::Cancelled, None));
            self.commands.send_modify(|commands| commands.on_returned(id));
        }
        Ok(is_cancelled)
    }

    fn dismiss(&self, id: CommandId) -> Result<(), OutboxError> {
        self.load()?;
        self.outbox.forget(&[id.0])?;
        self.commands.send_modify(|commands| commands.on_dismissed(id));
        Ok(())
    }

    pub(super) fn on_progress(&self, progress: Progress) {
        match progress {
            Progress::Sending(ids) => self.commands.send_modify(|commands| {
                commands.in_flight.extend(ids.into_iter().map(CommandId));
            }),
            Progress::Deferred(id) => self.commands.send_modify(|commands| {
                commands.in_flight.remove(&CommandId(id));
                commands.deferred = Some(CommandId(id));
            }),
            Progress::Ended(id, ending, outcome) => {
                let block = match &outcome {
                    Some(Outcome::Committed(done)) => Some(done.sequence),
                    _ => None,
                };
                self.commands.send_modify(|commands| commands.end(CommandId(id), ending.clone(), block));
                if let Some(caller) = self.callers.borrow_mut().remove(&CommandId(id)) {
                    drop(caller.send((ending, outcome)));
                }
            }
        }
    }

    /// Never returns.
    async fn keep_forgetting(&self) {
        let mut commands = self.commands.subscribe();
        while commands.wait_for(|commands| !commands.obsolete.is_empty()).await.is_ok() {
            tokio::time::sleep(FORGETTING_PAUSE).await;
            if let Err(error) = self.forget_obsolete() {
                pause_after(&error).await;
            }
        }
    }

    fn forget_obsolete(&self) -> Result<(), OutboxError> {
        let ids: Vec<_> = self.commands.borrow().obsolete.iter().map(|id| id.0).collect();
        if !ids.is_empty() {
            self.outbox.forget(&ids)?;
            self.commands.send_modify(|commands| drop(commands.obsolete.drain(..ids.len())));
        }
        Ok(())
    }
}

pub(super) async fn pause_after(error: &OutboxError) {
    // The health already explains a failure of the client.
    if !matches!(error, OutboxError::Client(_)) {
        tracing::warn!(%error, "cannot deliver the stored commands yet");
    }
    tokio::time::sleep(RETRY_PAUSE).await;
}
