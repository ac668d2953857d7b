//! Tests that every thread and task of a replica is supervised, so that a failure is reported and
//! never leaves the replica half running.

// No part of the crate's face, and they know nothing of the rest of it.
#[path = "../../src/process/supervisor.rs"]
mod supervisor;
#[path = "../../src/process/workers.rs"]
#[allow(dead_code, reason = "what the core asks of the workers")]
mod workers;

use outvote_crypto::{Check, KeyPair, Scheme};
use outvote_node::NodeError;
use outvote_types::{PublicKey, ReplicaId, Signature};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;
use supervisor::Supervisor;
use tokio::runtime::Handle;
use workers::Workers;

/// Within this, what a thread ends of is heard; no test waits for it when all is well.
const PATIENCE: Duration = Duration::from_secs(30);

fn watched() -> (Supervisor, Receiver<NodeError>) {
    let (failed, failures) = channel();
    (Supervisor::new(move |error| drop(failed.send(error))), failures)
}

/// Judges what it is given, and panics at a signature of zeros: a bug that one input in the world
/// brings to light.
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
    supervisor.thread("fails", || Err(NodeError::Federated)).unwrap().join().unwrap();
    assert!(matches!(failures.try_recv().unwrap(), NodeError::Federated));
    supervisor.thread("panics", || panic!("the injected panic")).unwrap().join().unwrap();
    assert!(matches!(failures.try_recv().unwrap(), NodeError::Panicked));
    supervisor.task(&Handle::current(), async { panic!("the injected panic") }).await.unwrap();
    assert!(matches!(failures.try_recv().unwrap(), NodeError::Panicked));
}

fn sources(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() { sources(&path, found) } else { found.push(path) }
    }
}

/// No part of the node starts an unsupervised thread or task. Code that serves one connection may,
/// because its panic only closes that connection.
// Faults: F-P19
#[test]
fn every_thread_and_task_of_a_replica_is_started_by_the_supervisor() {
    let mut starters = Vec::new();
    for root in ["src", "../node-core/src"].map(|root| Path::new(env!("CARGO_MANIFEST_DIR")).join(root)) {
        let mut all = Vec::new();
        sources(&root, &mut all);
        for path in all {
            let text = std::fs::read_to_string(&path).unwrap();
            if ["thread::spawn", "thread::Builder", "tokio::spawn"].iter().any(|by| text.contains(by)) {
                starters.push(path.strip_prefix(&root).unwrap().display().to_string());
            }
        }
    }
    starters.sort();
    // The first compares two numbers every few seconds for `/readyz`, and decides nothing. The
    // second has the state's commits: should it break off, that is an error of the execution
    // thread, which waits for it and is watched. The third runs in tests alone. The fifth
    // answers a single query of one connection, and its panic loses only that response.
    assert_eq!(
        starters,
        [
            "execution/committer.rs",
            "http/health.rs",
            "probes/mod.rs",
            "process/supervisor.rs",
            "serving/clients/connection.rs"
        ]
    );
}
