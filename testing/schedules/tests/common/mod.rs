//! Stand-ins for the node modules that the worker pool imports, for the tests that include its
//! source.

use outvote_crypto::{Check, KeyPair, Scheme};
use outvote_types::{PublicKey, Signature};
use std::sync::Arc;

/// A signature scheme that accepts a check if its first byte is 1.
pub(crate) struct FakeScheme(KeyPair);

impl FakeScheme {
    pub(crate) fn shared() -> Arc<dyn Scheme> {
        Arc::new(Self(KeyPair::from_seed([1; 32])))
    }
}

impl Scheme for FakeScheme {
    fn sign(&self, bytes: &[u8; 65]) -> Signature {
        self.0.sign_bytes(bytes)
    }
    fn public_key(&self) -> PublicKey {
        self.0.public_key()
    }
    fn verify(&self, checks: &[Check]) -> Vec<bool> {
        checks.iter().map(|check| check.bytes[0] == 1).collect()
    }
}

/// Builds a check that [`FakeScheme`] accepts or rejects.
pub(crate) fn check(is_good: bool) -> Check {
    Check { key: PublicKey([1; 32]), bytes: [u8::from(is_good); 65], signature: Signature::default() }
}

/// Stands in for the node's error type. No error can occur in these tests.
#[derive(Debug)]
pub(crate) enum NodeError {}

/// Stands in for the node's supervisor, which starts threads.
pub(crate) mod supervisor {
    use super::NodeError;
    use outvote_schedules::sync::thread::{JoinHandle, spawn};
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::sync::{Arc, Mutex};

    /// Keeps the thread handles, and counts the threads that have exited.
    #[derive(Clone, Default)]
    pub(crate) struct Supervisor {
        pub(super) threads: Arc<Mutex<Vec<JoinHandle<()>>>>,
        ended: Arc<AtomicUsize>,
    }

    impl Supervisor {
        pub(crate) fn thread(
            &self,
            _: &str,
            body: impl FnOnce() -> Result<(), NodeError> + Send + 'static,
        ) -> Result<(), NodeError> {
            let ended = Arc::clone(&self.ended);
            let thread = spawn(move || {
                body().unwrap();
                ended.fetch_add(1, Ordering::Relaxed);
            });
            self.threads.lock().unwrap().push(thread);
            Ok(())
        }

        /// Returns the number of threads that have exited.
        #[allow(dead_code, reason = "not each test program asks")]
        pub(crate) fn ended(&self) -> usize {
            self.ended.load(Ordering::Relaxed)
        }
    }
}

/// Joins the supervisor's threads.
pub(crate) mod threads {
    use super::supervisor::Supervisor;

    /// Waits for all threads, and returns their number.
    pub(crate) fn join(supervisor: &Supervisor) -> usize {
        let threads = std::mem::take(&mut *supervisor.threads.lock().unwrap());
        let count = threads.len();
        threads.into_iter().for_each(|thread| thread.join().unwrap());
        count
    }
}
