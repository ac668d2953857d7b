//! Tests that keys without an account can store only a little, and keep nobody else out (P17).

use crate::support::{PATIENCE, settled, until};
use crate::wire::{connect_to, receive, say};
use outvote::application::{Account, Logic};
use outvote::committee::ReplicaId;
use outvote::keys::sign_request;
use outvote::protocol::{Blob, Nonce, Operation};
use outvote::{Answer, Application, Cluster, Context, KeyPair, Mode, PublicKey, StateReader, StateWriter};
use outvote_node::status::BudgetOwner;
use outvote_types::{BoundedVec, Domain, RequestBody, ToClient, ToReplica};
use std::time::Duration;

const INVITATION: &[u8] = b"let me in";

/// Accepts only the invitation.
struct Club;

impl Application for Club {
    fn apply(&self, _: &Context, operation: &[u8], _: &mut StateWriter<'_>) -> Answer {
        if operation == INVITATION { Answer::done(Vec::new()) } else { Answer::refused("uninvited", "") }
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn account_of(&self, _: &PublicKey, operation: &[u8], _: &StateReader<'_>) -> Account {
        if operation == INVITATION { Account::named(operation) } else { Account::Stranger }
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

/// Has no accounts, and accepts the commands that start with the invitation.
struct OpenClub {
    forget_after: Option<Duration>,
}

impl Application for OpenClub {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        Club.apply(context, operation.get(..INVITATION.len()).unwrap_or_default(), state)
    }

    fn forget_after(&self, _: u16) -> Option<Duration> {
        self.forget_after
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

/// Sends a new key's request to one replica. Returns true if it is executed, and false for "busy".
async fn is_admitted(cluster: &Cluster, replica: u16, payload: &[u8]) -> bool {
    is_admitted_from(cluster, replica, &KeyPair::generate().unwrap(), 1, payload).await
}

async fn is_admitted_from(
    cluster: &Cluster,
    replica: u16,
    key: &KeyPair,
    nonce: u64,
    payload: &[u8],
) -> bool {
    let operation = Operation { author: None, query: false, payload: Blob::new(payload.to_vec()).unwrap() };
    let operations = BoundedVec::truncated(vec![operation; 8]);
    let body = RequestBody { session: key.public_key(), nonce: Nonce(nonce), salt: None, operations };
    let request = sign_request(key, &Domain::clients(&cluster.committee().committee.cluster_id()), body);
    let (mut reader, mut writer) = connect_to(cluster, ReplicaId(replica)).await;
    assert!(say(&mut writer, &ToReplica::Watch(BoundedVec::truncated(vec![key.public_key()]))).await);
    assert!(say(&mut writer, &ToReplica::Submit(BoundedVec::truncated(vec![request]))).await);
    loop {
        match receive(&mut reader).await.expect("still connected") {
            ToClient::Results { .. } => return true,
            ToClient::Busy { .. } => return false,
            _ => {}
        }
    }
}

// P17
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn strangers_share_one_budget_across_replicas_while_a_guest_gets_in() {
    let cluster = Cluster::start(4, || Club).await.expect("started");
    let mut admitted = Vec::new();
    for replica in [1, 0, 2, 3, 0, 1] {
        // The guest's result also shows that this replica has executed the earlier blocks.
        assert!(is_admitted(&cluster, replica, INVITATION).await);
        admitted.push(is_admitted(&cluster, replica, &vec![0; 62_500]).await);
    }
    assert_eq!(admitted, [true, true, false, false, false, false]);
    // The strangers now owe a little less than three quarters of their budget.
    assert!(is_admitted(&cluster, 0, &[0; 20_000]).await);
    let used_up = cluster.handle(ReplicaId(0)).unwrap().status().used_up_budgets;
    assert_eq!(used_up.iter().map(|budget| budget.owner).collect::<Vec<_>>(), [BudgetOwner::Strangers]);
    cluster.stop().await;
}

/// Makes `replica` answer "busy" to a stranger's request with `large_command`.
async fn use_up_strangers_budget(cluster: &Cluster, replica: u16) {
    let mut admitted = 0;
    while is_admitted(cluster, replica, &large_command(b"junk")).await {
        admitted += 1;
        assert!(admitted < 100, "strangers have no limit");
    }
}

fn large_command(start: &[u8]) -> Vec<u8> {
    let mut command = start.to_vec();
    command.resize(62_500, 0);
    command
}

// P25
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_user_stays_a_user_after_forgetting_and_a_restart() {
    let club = || OpenClub { forget_after: Some(Duration::from_secs(1)) };
    let mut cluster = Cluster::of(1).mode(Mode::Federated).start(club).await.expect("started");
    let ada = KeyPair::generate().unwrap();
    let stranger = KeyPair::generate().unwrap();
    assert!(is_admitted_from(&cluster, 0, &ada, 1, INVITATION).await);
    assert!(is_admitted_from(&cluster, 0, &stranger, 1, b"junk").await);
    until("the history is erased", || cluster.handle(ReplicaId(0)).unwrap().status().forget_by_us.is_none())
        .await;
    cluster.stop_replica(ReplicaId(0)).await.unwrap();
    cluster.start_replica(ReplicaId(0)).await.unwrap();
    use_up_strangers_budget(&cluster, 0).await;
    assert!(!is_admitted_from(&cluster, 0, &stranger, 2, &large_command(b"junk")).await);
    // No trial could recognise Ada by this command.
    assert!(is_admitted_from(&cluster, 0, &ada, 2, &large_command(b"junk")).await);
    cluster.stop().await;
}

// P26
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_replica_that_has_copied_the_state_recognises_a_user_by_the_next_command() {
    let builder = Cluster::of(3).mode(Mode::Federated).checkpoint_interval(4);
    let builder = builder.configure(|config| config.limits.retain_blocks = 4);
    let mut cluster = builder.start(|| OpenClub { forget_after: None }).await.expect("started");
    cluster.stop_replica(ReplicaId(2)).await.unwrap();
    // The requests below are sent only once, so the cluster must have finished starting.
    let client = cluster.client().await.expect("connected");
    settled(&client, client.submit_bytes(INVITATION).await.expect("submitted")).await;
    drop(client);
    let ada = KeyPair::generate().unwrap();
    let stranger = KeyPair::generate().unwrap();
    assert!(is_admitted_from(&cluster, 0, &ada, 1, INVITATION).await);
    assert!(is_admitted_from(&cluster, 0, &stranger, 1, b"junk").await);
    for _ in 0..30 {
        assert!(is_admitted(&cluster, 0, INVITATION).await);
    }
    let missed = *cluster.handle(ReplicaId(0)).unwrap().last_executed().borrow();
    for id in [0, 1].map(ReplicaId) {
        // Otherwise the replica could serve blocks from memory instead of the state.
        cluster.stop_replica(id).await.unwrap();
        cluster.start_replica(id).await.unwrap();
    }
    cluster.start_replica(ReplicaId(2)).await.unwrap();
    let handle = cluster.handle(ReplicaId(2)).unwrap();
    let mut executed = handle.last_executed();
    tokio::time::timeout(PATIENCE, executed.wait_for(|block| *block >= missed)).await.unwrap().unwrap();
    assert!(handle.query(Vec::new()).await.is_some(), "the replica answers clients");
    use_up_strangers_budget(&cluster, 2).await;
    // The first attempt starts the trial, and the execution thread handles its jobs in order.
    for (key, start, expected) in
        [(&stranger, &b"junk"[..], [false, false]), (&ada, INVITATION, [false, true])]
    {
        let first = is_admitted_from(&cluster, 2, key, 2, &large_command(start)).await;
        let second = is_admitted_from(&cluster, 2, key, 2, &large_command(start)).await;
        assert_eq!([first, second], expected);
    }
    cluster.stop().await;
}
