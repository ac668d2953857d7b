//! Tests poison requests, which fail when they are executed. They are rejected, and the cluster
//! continues.

use crate::support::{Counter, assert_counts, count_up, own, settled, until, until_caught_up};
use outvote::application::Logic;
use outvote::client::untyped::Outcome;
use outvote::committee::ReplicaId;
use outvote::protocol::{Blob, Operation};
use outvote::{Answer, Application, Cluster, Context, StateReader, StateWriter};
use std::time::Duration;

/// A counter that panics on `panic`, and takes longer than two view timeouts on `slow`.
#[derive(Default)]
struct Fragile(Counter);

/// Longer than the timeout after which a leader is replaced for delaying a request.
const SLOW: Duration = Duration::from_millis(1_300);

impl Application for Fragile {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        assert!(operation != b"panic", "the injected panic");
        if operation == b"slow" {
            std::thread::sleep(SLOW);
        }
        self.0.apply(context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        self.0.query(query, state)
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

fn operation(payload: &[u8]) -> Vec<Operation> {
    vec![Operation { author: None, query: false, payload: Blob::new(payload.to_vec()).unwrap() }]
}

/// A request that makes every replica's application panic is rejected, and one that stalls them all
/// is executed once. Other clients' requests are executed once each, and no replica is harmed.
// Faults: F-L19, F-P07
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_request_that_panics_the_application_is_rejected_and_others_continue() {
    let mut cluster = Cluster::start(4, Fragile::default).await.expect("started");
    let poisoner = cluster.client().await.expect("connected");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    // Send them all at once, together with other clients' requests.
    let poison: Vec<_> = (0..20).map(|_| poisoner.start(operation(b"panic"))).collect();
    assert_counts(&client, 2..=40).await;
    for poison in poison {
        let finished = poison.finished().await.expect("answered");
        let Outcome::Rejected(rejected) = settled(&poisoner, finished).await.outcome else {
            panic!("poison has an outcome like any other request")
        };
        assert_eq!(rejected.code, "application-panicked");
    }
    // This request stalls every replica that executes it, and therefore each leader in turn.
    let slow = poisoner.start(operation(b"slow"));
    let others = async {
        for _ in 0..10 {
            count_up(&client).await;
        }
    };
    let (finished, ()) = tokio::join!(slow.finished(), others);
    let finished = settled(&poisoner, finished.expect("answered")).await;
    assert!(matches!(finished.outcome, Outcome::Committed(_)));
    assert_eq!(count_up(&client).await, 52, "40, one that was slow, ten beside it, and this one");
    for id in (1..4).map(ReplicaId) {
        until_caught_up(&cluster, id, ReplicaId(0)).await;
        until("its state is that of the others", || {
            let first = own(&cluster, ReplicaId(0));
            let own = own(&cluster, id);
            own.executed == first.executed && !own.repairing
        })
        .await;
    }
    // A restarted replica executes the request again, and rejoins.
    cluster.stop_replica(ReplicaId(0)).await.expect("stopped");
    cluster.start_replica(ReplicaId(0)).await.expect("started");
    assert_eq!(count_up(&client).await, 53);
    until_caught_up(&cluster, ReplicaId(0), ReplicaId(1)).await;
    cluster.stop().await;
}
