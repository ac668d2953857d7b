//! Changes a command's result, but none of its writes, while a crash-tolerant replica sleeps.

use crate::support::{PATIENCE, until};
use crate::wire::{connect_to, receive, say};
use outvote::committee::ReplicaId;
use outvote::membership::MembershipChangeRequest;
use outvote::protocol::{Blob, Sequence};
use outvote::{Answer, Application, Cluster, Context, Mode, StateReader, StateWriter};
use outvote_testkit::until_async;
use outvote_types::{ToClient, ToReplica};
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

const AWAKE: [ReplicaId; 2] = [ReplicaId(0), ReplicaId(1)];
const SLEEPER: ReplicaId = ReplicaId(2);

/// Returns its version for the command `version`, and writes nothing.
struct Program(u8);

impl Application for Program {
    fn apply(&self, _: &Context, command: &[u8], _: &mut StateWriter<'_>) -> Answer {
        Answer::done(if command == b"version" { vec![self.0] } else { Vec::new() })
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        Answer::done(Vec::new())
    }
}

async fn ask(cluster: &Cluster, id: ReplicaId, message: ToReplica) -> ToClient {
    let (mut reader, mut writer) = connect_to(cluster, id).await;
    assert!(say(&mut writer, &message).await);
    loop {
        match receive(&mut reader).await.unwrap() {
            ToClient::Welcome { .. } | ToClient::NotYet(_) => {}
            response => return response,
        }
    }
}

/// Returns the result in one replica's receipt for a block's first command.
async fn result_at(cluster: &Cluster, id: ReplicaId, sequence: Sequence) -> Option<Answer> {
    match ask(cluster, id, ToReplica::ReceiptAt { id: 0, sequence, position: 0 }).await {
        ToClient::Receipt { parts, .. } => parts.map(|parts| parts.answer),
        other => panic!("{other:?}"),
    }
}

async fn until_served(cluster: &Cluster, id: ReplicaId, sequence: Sequence) {
    until_async("the replica serves a receipt", PATIENCE, async || result_at(cluster, id, sequence).await)
        .await;
}

/// Confirms two commands without the sleeper, and installs `version` for later starts. The second
/// command's result replaces the first one's in the session, so all programs reach the same state.
async fn installed_after_two_commands(version: u8) -> (Cluster, [Sequence; 2]) {
    let program = Arc::new(AtomicU8::new(1));
    let installed = Arc::clone(&program);
    let builder = Cluster::of(3).mode(Mode::Federated).checkpoint_interval(16_384);
    let mut cluster = builder.start(move || Program(installed.load(Ordering::SeqCst))).await.unwrap();
    cluster.stop_replica(SLEEPER).await.unwrap();
    let client = cluster.client().await.unwrap();
    let blocks =
        [client.execute("version").await.unwrap().sequence, client.execute("other").await.unwrap().sequence];
    for id in AWAKE {
        until_served(&cluster, id, blocks[1]).await;
    }
    program.store(version, Ordering::SeqCst);
    (cluster, blocks)
}

/// Also restarts the replicas that are awake.
async fn upgraded_to(version: u8) -> (Cluster, [Sequence; 2]) {
    let (mut cluster, blocks) = installed_after_two_commands(version).await;
    for id in AWAKE {
        cluster.stop_replica(id).await.unwrap();
        cluster.start_replica(id).await.unwrap();
    }
    (cluster, blocks)
}

// E21
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_is_upgraded_before_its_peers_withholds_a_changed_result() {
    let (mut cluster, [changed, last]) = installed_after_two_commands(2).await;
    cluster.start_replica(SLEEPER).await.unwrap();
    until_served(&cluster, SLEEPER, last).await;
    assert_eq!(result_at(&cluster, SLEEPER, changed).await, None);
    cluster.stop().await;
}

// E21
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_query_of_the_embedding_program_waits_for_the_comparison() {
    let (mut cluster, [_, last]) = upgraded_to(1).await;
    cluster.start_replica(SLEEPER).await.unwrap();
    let handle = cluster.handle(SLEEPER).unwrap();
    let mut executed = handle.last_executed();
    tokio::time::timeout(PATIENCE, executed.wait_for(|block| *block >= last)).await.unwrap().unwrap();
    assert!(handle.query(Vec::new()).await.is_some());
    cluster.stop().await;
}

// E21
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_withholds_a_missed_result_only_if_its_program_has_changed_it() {
    for version in [1, 2] {
        let (mut cluster, [changed, last]) = upgraded_to(version).await;
        let confirmed = Answer::done(vec![1]);
        // At the second start, the replica has missed nothing.
        for _ in 0..2 {
            cluster.stop_replica(SLEEPER).await.unwrap();
            cluster.start_replica(SLEEPER).await.unwrap();
            until_served(&cluster, SLEEPER, last).await;
            assert_eq!(
                result_at(&cluster, SLEEPER, changed).await,
                (version == 1).then(|| confirmed.clone())
            );
            let streamed = ask(&cluster, SLEEPER, ToReplica::Follow { from: changed }).await;
            assert_eq!(streamed == ToClient::StreamGone { oldest: changed.next() }, version == 2);
        }
        cluster.client().await.unwrap().receipt_at(changed, 0).await.unwrap();

        let what = Blob::new(b"execution/1".to_vec()).unwrap();
        let for_stranger = ask(&cluster, AWAKE[0], ToReplica::Inspect { id: 0, what }).await;
        let ToClient::Report { json, .. } = for_stranger else { panic!("{for_stranger:?}") };
        assert!(String::from_utf8_lossy(&json).contains(r#""state":null,"results":{"roots":{}"#));
        cluster.stop().await;
    }
}

// E21
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_member_withholds_a_copied_result_that_its_program_has_changed() {
    let (mut cluster, [changed, last]) = upgraded_to(2).await;
    // The second new machine has the same wrong result, which must not count as a confirmation.
    let (new, learner) = cluster.add_machine().await.unwrap();
    let (_, second) = cluster.add_machine().await.unwrap();
    let request = MembershipChangeRequest { mode: None, leave: Vec::new(), come: vec![learner, second] };
    let change = cluster.handle(AWAKE[0]).unwrap().propose_change(request).unwrap();
    until("the change is known", || cluster.handle(AWAKE[1]).unwrap().approve_change(change).is_ok()).await;
    until("the new machine votes", || {
        let report = cluster.report(new).unwrap();
        report.epoch == 1 && report.replicas[new.index()].may_vote == Some(true)
    })
    .await;
    until_served(&cluster, new, last).await;
    assert_eq!(result_at(&cluster, new, changed).await, None);
    cluster.stop().await;
}
