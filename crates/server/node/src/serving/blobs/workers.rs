//! Runs the blob service's tasks and its disk thread, and stops them with the node.

use super::{BlobConfig, locked};
use crate::process::{DataLock, Supervisor, lower_priority};
use outvote_blobs::{BlobStore, StoreError};
use outvote_directory::ReplicaFile;
use outvote_transport::failure_log::FailureLog;
use outvote_types::blob_transfer::BlobRefusal;
use std::path::PathBuf;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::Instant;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, oneshot, watch};
use tokio::task::AbortHandle;

/// The maximum number of jobs in the disk thread's queue. Further callers wait.
const DISK_JOBS_MAX: usize = 32;

/// Receives the store, or the error that prevented opening it.
type DiskJob = Box<dyn FnOnce(Result<&mut BlobStore, StoreError>) + Send>;

/// The blob service's tasks and its disk thread.
pub(crate) struct BlobWorkers {
    directory: PathBuf,
    min_free_bytes: u64,
    /// `None` once the node has stopped. A `NodeHandle` keeps the service alive beyond that, but
    /// must not keep the data directory locked.
    running: Mutex<Option<Running>>,
    has_stopped: watch::Sender<bool>,
    disk_slots: Arc<Semaphore>,
    failures: FailureLog,
}

struct Running {
    supervisor: Supervisor,
    runtime: Handle,
    data_lock: Arc<DataLock>,
    /// The disk thread's queue. The first job starts the thread, so an application without blobs
    /// has neither the thread nor the directory.
    disk: Option<Sender<DiskJob>>,
}

impl BlobWorkers {
    /// Creates the workers for the store in the data directory. Tasks will run on the caller's
    /// runtime.
    pub(crate) fn new(config: &BlobConfig, supervisor: Supervisor, data_lock: Arc<DataLock>) -> Self {
        Self {
            directory: data_lock.path().join(ReplicaFile::Blobs.name()),
            min_free_bytes: config.min_free,
            running: Mutex::new(Some(Running {
                supervisor,
                runtime: Handle::current(),
                data_lock,
                disk: None,
            })),
            has_stopped: watch::Sender::new(false),
            disk_slots: Arc::new(Semaphore::new(DISK_JOBS_MAX)),
            failures: FailureLog::default(),
        }
    }

    pub(super) fn stop(&self) {
        self.has_stopped.send_replace(true);
        let running = locked(&self.running).take();
        drop(running);
    }

    /// Returns true if this replica has ever opened its store.
    pub(super) fn has_directory(&self) -> bool {
        self.directory.is_dir()
    }

    /// Spawns a task that ends with the node. Returns `None` if the node has stopped.
    pub(super) fn spawn(&self, work: impl Future<Output = ()> + Send + 'static) -> Option<AbortHandle> {
        let mut has_stopped = self.has_stopped.subscribe();
        let work = async move {
            tokio::select! {
                _ = has_stopped.wait_for(|has_stopped| *has_stopped) => {}
                () = work => {}
            }
        };
        let running = locked(&self.running);
        running.as_ref().map(|running| running.supervisor.task(&running.runtime, work).abort_handle())
    }

    /// Runs `work` on the disk thread. A disk error fails only this call, so that the replica keeps
    /// voting.
    pub(super) async fn on_disk<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut BlobStore) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, BlobRefusal> {
        // B1: the slot travels with the job, which stays queued even if the caller disconnects.
        let slot = Arc::clone(&self.disk_slots).acquire_owned().await;
        let (done, outcome) = oneshot::channel();
        let job: DiskJob = Box::new(move |store| drop((done.send(store.and_then(work)), slot)));
        self.queue(job).ok_or(BlobRefusal::Unavailable)?;
        outcome.await.map_err(|_| BlobRefusal::Unavailable)?.map_err(|error| self.refusal_for(&error))
    }

    fn queue(&self, job: DiskJob) -> Option<()> {
        let mut running = locked(&self.running);
        let running = running.as_mut()?;
        if running.disk.is_none() {
            let (queue, jobs) = channel::<DiskJob>();
            let directory = self.directory.clone();
            let min_free_bytes = self.min_free_bytes;
            // The thread owns a share of the lock, so a stopping node waits for its last write.
            let thread = running.supervisor.thread_of("blobs", Arc::clone(&running.data_lock), move |_| {
                lower_priority();
                for job in jobs.iter() {
                    match BlobStore::open(&directory) {
                        Ok(mut store) => {
                            store.set_min_free_bytes(min_free_bytes);
                            std::iter::once(job).chain(&jobs).for_each(|job| job(Ok(&mut store)));
                        }
                        Err(error) => job(Err(error)),
                    }
                }
                Ok(())
            });
            running.disk = thread.ok().map(|_| queue);
        }
        running.disk.as_ref()?.send(job).ok()
    }

    fn refusal_for(&self, error: &StoreError) -> BlobRefusal {
        let refusal = match error {
            StoreError::Invalid(_) => return BlobRefusal::Invalid,
            StoreError::NoManifest => return BlobRefusal::Missing,
            StoreError::DiskFull { .. } => BlobRefusal::DiskFull,
            _ => BlobRefusal::Unavailable,
        };
        // Rate-limit the warning, because a full or broken disk fails every request.
        if self.failures.count(Instant::now(), &refusal.to_string().into()) {
            tracing::warn!(%error, "cannot store or read a blob; the replica keeps voting");
        }
        refusal
    }
}
