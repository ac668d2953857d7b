//! Supervises a replica's threads and tasks. If any of them fails or panics, the whole replica
//! stops instead of running in a degraded state.

use super::NodeError;
use futures_util::FutureExt as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use tokio::runtime::Handle;

/// Spawns threads and tasks, and reports any failure or panic in them.
#[derive(Clone)]
pub(crate) struct Supervisor {
    on_failure: Arc<dyn Fn(NodeError) + Send + Sync>,
}

impl Supervisor {
    /// Creates a supervisor that calls `on_failure` with the error, on the thread or task that
    /// failed.
    pub(crate) fn new(on_failure: impl Fn(NodeError) + Send + Sync + 'static) -> Self {
        Self { on_failure: Arc::new(on_failure) }
    }

    /// Spawns a supervised thread.
    ///
    /// # Errors
    /// Fails if the operating system cannot create a thread.
    pub(crate) fn thread(
        &self,
        name: &str,
        body: impl FnOnce() -> Result<(), NodeError> + Send + 'static,
    ) -> Result<JoinHandle<()>, NodeError> {
        self.thread_of(name, (), |()| body())
    }

    /// Spawns a supervised thread that owns `own`. A failure is reported before `own` is dropped,
    /// because dropping it may block forever on a hung disk.
    ///
    /// # Errors
    /// Fails if the operating system cannot create a thread.
    pub(crate) fn thread_of<T: Send + 'static>(
        &self,
        name: &str,
        mut own: T,
        body: impl FnOnce(&mut T) -> Result<(), NodeError> + Send + 'static,
    ) -> Result<JoinHandle<()>, NodeError> {
        let supervisor = self.clone();
        let run = move || {
            // Unwind safety does not matter, because the replica stops after a panic and never
            // reads the data again.
            match catch_unwind(AssertUnwindSafe(|| body(&mut own))) {
                Ok(Ok(())) => {}
                // D20: a failed write or flush stops the node.
                Ok(Err(error)) => (supervisor.on_failure)(error),
                Err(_) => (supervisor.on_failure)(NodeError::Panicked),
            }
            drop(own);
        };
        thread::Builder::new().name(name.into()).spawn(run).map_err(NodeError::Thread)
    }

    /// Spawns a supervised task on `runtime`. Aborting the task does not count as a failure.
    pub(crate) fn task(
        &self,
        runtime: &Handle,
        work: impl Future<Output = ()> + Send + 'static,
    ) -> tokio::task::JoinHandle<()> {
        let supervisor = self.clone();
        runtime.spawn(async move {
            if AssertUnwindSafe(work).catch_unwind().await.is_err() {
                (supervisor.on_failure)(NodeError::Panicked);
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Supervisor;
    use crate::process::{NodeError, Workers};
    use outvote_crypto::{Check, KeyPair, Scheme};
    use outvote_types::{PublicKey, ReplicaId, Signature};
    use std::sync::Arc;
    use std::sync::mpsc::{Receiver, channel};
    use std::time::Duration;
    use tokio::runtime::Handle;

    /// Within this, what a thread ends of is heard; no test waits for it when all is well.
    const PATIENCE: Duration = Duration::from_secs(30);

    fn watched() -> (Supervisor, Receiver<NodeError>) {
        let (failed, failures) = channel();
        (Supervisor::new(move |error| drop(failed.send(error))), failures)
    }

    /// Judges what it is given, and panics at a signature of zeros: a bug that one input in the
    /// world brings to light.
    struct Fragile(KeyPair);

    impl Scheme for Fragile {
        fn sign(&self, bytes: &[u8; 65]) -> Signature {
            self.0.sign_bytes(bytes)
        }
        fn public_key(&self) -> PublicKey {
            self.0.public_key()
        }
        fn verify(&self, checks: &[Check]) -> Vec<bool> {
            assert!(checks.iter().all(|check| check.signature != Signature::default()), "the injected panic");
            vec![true; checks.len()]
        }
    }

    fn check(signature: Signature) -> Check {
        Check { key: PublicKey([1; 32]), bytes: [0; 65], signature }
    }

    /// The verifier threads serve all peers. If one died unnoticed, votes would wait forever.
    // Faults: F-P19
    #[test]
    fn a_panic_in_a_verifier_thread_stops_the_replica() {
        let (supervisor, failures) = watched();
        let scheme: Arc<dyn Scheme> = Arc::new(Fragile(KeyPair::from_seed([1; 32])));
        let workers = Workers::start(&scheme, 2, &supervisor).unwrap();
        let (judged, verdicts) = channel();
        let good = check(scheme.sign(&[0; 65]));
        workers.verify(vec![good], Box::new(move |verdict| drop(judged.send(verdict))));
        assert_eq!(verdicts.recv_timeout(PATIENCE).unwrap(), [true]);
        assert!(failures.try_recv().is_err(), "all is well so far");
        workers.verify_of_members(ReplicaId(1), vec![check(Signature::default())], Box::new(|_| {}));
        assert!(matches!(failures.recv_timeout(PATIENCE).unwrap(), NodeError::Panicked));
        // What is done with the verdicts runs on these threads, too.
        workers.verify(Vec::new(), Box::new(|_| panic!("the injected panic")));
        assert!(matches!(failures.recv_timeout(PATIENCE).unwrap(), NodeError::Panicked));
    }

    // Faults: F-P19
    #[tokio::test]
    async fn a_panic_or_failure_of_a_thread_or_task_is_reported_and_a_normal_exit_is_not() {
        let (supervisor, failures) = watched();
        supervisor.thread("ends", || Ok(())).unwrap().join().unwrap();
        supervisor.task(&Handle::current(), async {}).await.unwrap();
        let aborted = supervisor.task(&Handle::current(), std::future::pending());
        aborted.abort();
        assert!(aborted.await.unwrap_err().is_cancelled());
        assert!(failures.try_recv().is_err(), "none of them failed");
        supervisor.thread("fails", || Err(NodeError::PanicsAbort)).unwrap().join().unwrap();
        assert!(matches!(failures.try_recv().unwrap(), NodeError::PanicsAbort));
        supervisor.thread("panics", || panic!("the injected panic")).unwrap().join().unwrap();
        assert!(matches!(failures.try_recv().unwrap(), NodeError::Panicked));
        supervisor.task(&Handle::current(), async { panic!("the injected panic") }).await.unwrap();
        assert!(matches!(failures.try_recv().unwrap(), NodeError::Panicked));
    }
}
