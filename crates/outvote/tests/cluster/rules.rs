//! A cluster starts with the newest rules version that all of its replicas support.

use outvote::application::Logic;
use outvote::committee::ReplicaId;
use outvote::{Answer, Application, Cluster, Context, StateReader, StateWriter};
use std::sync::atomic::{AtomicUsize, Ordering};

/// Supports rules up to this version, and returns the version with which its cluster started.
struct SupportsRules(u16);

impl Application for SupportsRules {
    fn apply(&self, _: &Context, _: &[u8], state: &mut StateWriter<'_>) -> Answer {
        self.query(&[], &state.reader())
    }

    fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
        Answer::done(state.members().unwrap().committee.initial_rules().to_string().into_bytes())
    }

    fn newest_rules(&self) -> Option<u16> {
        Some(self.0)
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

// G1
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_starts_with_the_rules_that_all_support_and_an_older_program_does_not_start() {
    let made = AtomicUsize::new(0);
    let make = move || SupportsRules([7, 5, 6, 4, 5][made.fetch_add(1, Ordering::Relaxed)]);
    let mut cluster = Cluster::of(4).without(ReplicaId(3)).start(make).await.expect("started");
    let client = cluster.client().await.expect("connected");
    client.submit_bytes("").await.expect("agreed");
    assert_eq!(client.query_stale("").await.expect("answered").answer, Answer::done(b"5".to_vec()));
    let refusal = cluster.start_replica(ReplicaId(3)).await.expect_err("too old").to_string();
    assert!(refusal.contains("starts with rules version 5") && refusal.contains("up to 4"), "{refusal}");
    cluster.start_replica(ReplicaId(3)).await.expect("upgraded");
    cluster.stop().await;
}
