//! `Client::execute`: automatic batching, order, isolation between commands, timeouts and limits.

use crate::support::{count_of, leader, until};
use outvote::application::Logic;
use outvote::client::untyped::{ExecuteError, Executed, Execution, Outcome};
use outvote::client::{ClientBuilder, ClientConfig, ClientError};
use outvote::committee::ReplicaId;
use outvote::protocol::Nonce;
use outvote::{Answer, Application, Client, Cluster, Context, KeyPair, StateReader, StateWriter};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// Two results of this size do not fit in one request.
const LONG_BYTES: usize = 600_000;

/// Counts commands. Each result holds the new count, the command's position and the command itself.
pub(crate) struct Echo;

impl Application for Echo {
    fn apply(&self, context: &Context, command: &[u8], state: &mut StateWriter<'_>) -> Answer {
        let count = state.get(b"count").map_or(0, |bytes| u64::from_le_bytes(bytes[..].try_into().unwrap()));
        state.put(b"count", &(count + 1).to_le_bytes());
        assert_ne!(command, b"panic", "the test asked for this panic");
        if command.starts_with(b"reject") {
            return Answer::refused("rejected", &String::from_utf8_lossy(command));
        }
        if let Some(code) = command.strip_prefix(b"code ") {
            return Answer::refused(&String::from_utf8_lossy(code), "the application's own reason");
        }
        let mut result = [&(count + 1).to_le_bytes()[..], &context.position.to_le_bytes(), command].concat();
        if command.starts_with(b"long") {
            result.resize(LONG_BYTES, 0);
        }
        Answer::done(result)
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

/// Waits for a result. Never times out, so that a slow machine cannot fail a test.
pub(crate) async fn result(execution: Execution) -> Executed {
    execution.timeout(Duration::from_secs(120)).await.expect("executed")
}

/// Checks that the result belongs to `command` and has the right position. Returns its count.
pub(crate) fn count_for(command: &str, executed: &Executed) -> u64 {
    let Answer::Done(bytes) = &executed.answer else { panic!("{command}: {executed:?}") };
    assert_eq!(bytes[8..12], executed.position.to_le_bytes(), "{command}");
    assert!(bytes[12..].starts_with(command.as_bytes()), "{command} received another command's result");
    count_of(&executed.answer)
}

async fn next_count(client: &Client) -> u64 {
    count_for("next", &result(client.execute("next")).await)
}

pub(crate) fn issue(client: &Client, name: &str, count: usize) -> Vec<(String, Execution)> {
    let commands = (0..count).map(|number| format!("{name} {number};"));
    commands.map(|command| (command.clone(), client.execute(command))).collect()
}

/// Awaits the commands in reverse, and checks that they were executed once each in the order of
/// issue, directly after the count `before`.
async fn expect_in_order(issued: Vec<(String, Execution)>, before: u64) -> Vec<Executed> {
    let mut results = Vec::new();
    for (number, (command, execution)) in issued.into_iter().enumerate().rev() {
        let executed = result(execution).await;
        assert_eq!(count_for(&command, &executed), before + 1 + number as u64, "{command}");
        results.push(executed);
    }
    results
}

fn builder_with(cluster: &Cluster, key: &Arc<KeyPair>, tunables: ClientConfig) -> ClientBuilder {
    let builder = Client::builder(cluster.committee().clone()).tunables(tunables);
    builder.identity_at(key.clone(), Nonce(1)).connect_timeout(Duration::from_secs(120))
}

async fn client_with(cluster: &Cluster, key: &Arc<KeyPair>, tunables: ClientConfig) -> Client {
    builder_with(cluster, key, tunables).connect().await.unwrap()
}

fn new_key() -> Arc<KeyPair> {
    Arc::new(KeyPair::generate().unwrap())
}

async fn commands_share_requests_and_have_their_own_receipts(client: &Client) {
    let before = next_count(client).await;
    let results = expect_in_order(issue(client, "post", 600), before).await;
    let requests: BTreeSet<_> = results.iter().map(|executed| executed.request_id).collect();
    assert!(requests.len() < 300, "600 commands needed {} requests", requests.len());

    let executed = results.iter().max_by_key(|executed| executed.index).unwrap();
    let proven = client.receipt_for(executed).await.unwrap().verify(&client.committee().committee).unwrap();
    assert_eq!((proven.sequence, &proven.answer), (executed.sequence, &executed.answer));
    let at_position = client.receipt_at(executed.sequence, executed.position).await.unwrap();
    assert_eq!(at_position.verify(&client.committee().committee).unwrap(), proven);
}

async fn concurrent_tasks_keep_their_own_order(client: &Client) {
    let before = next_count(client).await;
    let spawn = |task| {
        let client = client.clone();
        tokio::spawn(async move {
            let mut counts = Vec::new();
            for (command, execution) in issue(&client, &format!("task {task}"), 10) {
                counts.push(count_for(&command, &result(execution).await));
            }
            assert!(counts.is_sorted(), "{counts:?}");
            counts
        })
    };
    let mut counts = Vec::new();
    for task in (0..20).map(spawn).collect::<Vec<_>>() {
        counts.extend(task.await.unwrap());
    }
    counts.sort_unstable();
    assert_eq!(counts, (before + 1..=before + 200).collect::<Vec<_>>());
}

async fn each_rejected_command_gets_its_own_reason(client: &Client) {
    let mut last_index = 0;
    for (command, execution) in issue(client, "reject", 200) {
        let executed = result(execution).await;
        assert_eq!(executed.answer, Answer::refused("rejected", &command));
        last_index = last_index.max(executed.index);
    }
    assert!(last_index > 0, "no request carried several rejected commands");
}

async fn an_applications_rejection_reaches_its_caller_whatever_its_code(client: &Client) {
    for code in ["answers-too-long", "no-room-for-answer"] {
        let executed = result(client.execute(format!("code {code}"))).await;
        assert_eq!(executed.answer, Answer::refused(code, "the application's own reason"));
    }
}

async fn bad_commands_do_not_affect_their_neighbours(client: &Client) {
    let before = next_count(client).await;
    let mut good = Vec::new();
    let mut bad = Vec::new();
    for command in [b"reject".to_vec(), b"panic".to_vec(), vec![0; 68 * 1024 + 1]] {
        good.extend(issue(client, &format!("before {}", command.len()), 3));
        bad.push(client.execute(command));
    }
    // The largest commands total more than a request may hold.
    let large = (0..17).map(|number| format!("{number:0>60000}") + &"x".repeat(68 * 1024 - 60_000));
    good.extend(large.map(|command| (command.clone(), client.execute(command))));
    let too_large = bad.pop().unwrap().await;
    assert!(matches!(too_large, Err(ExecuteError::TooLarge { size: 69_633, limit: 69_632, .. })));
    for (execution, expected) in bad.into_iter().zip(["rejected", "application-panicked"]) {
        assert!(matches!(result(execution).await.answer, Answer::Refused { code, .. } if code == expected));
    }
    expect_in_order(good, before).await;
}

async fn long_results_do_not_affect_their_neighbours(client: &Client) {
    let mut last = next_count(client).await;
    // These commands occupy the driver, so that the long ones are queued together.
    let mut issued = issue(client, "short", 100);
    issued.extend(issue(client, "long", 4));
    issued.extend(issue(client, "after", 4));
    for (command, execution) in issued {
        let executed = result(execution).await;
        if matches!(&executed.answer, Answer::Refused { code, .. } if code == "answers-too-long") {
            assert!(command.starts_with("long"), "{command}");
        } else {
            last += 1;
            assert_eq!(count_for(&command, &executed), last, "{command} ran out of order");
        }
    }
}

// E12: on a single thread, commands that are issued together always share a request.
#[tokio::test]
async fn a_command_whose_result_does_not_fit_is_resent_only_if_nothing_has_overtaken_it() {
    let cluster = Cluster::of(1).mode(outvote::Mode::Federated).start(|| Echo).await.unwrap();
    let client = cluster.client().await.unwrap();
    expect_in_order(issue(&client, "long", 4), 0).await;

    let client = cluster.client().await.unwrap();
    let [first, second, third] = ["long 1", "long 2", "after"].map(|command| client.execute(command));
    assert_eq!(count_for("long 1", &result(first).await), 5);
    assert!(
        matches!(result(second).await.answer, Answer::Refused { code, .. } if code == "answers-too-long")
    );
    assert_eq!(count_for("after", &result(third).await), 6);
    assert_eq!(next_count(&client).await, 7, "the rejected command must not run later");
    cluster.stop().await;
}

// E29
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_request_ends_a_session_and_may_be_repeated() {
    let cluster = Cluster::of(4).start(|| Echo).await.unwrap();
    let key = new_key();
    assert_eq!(next_count(&client_with(&cluster, &key, ClientConfig::default()).await).await, 1);
    let other = cluster.client().await.unwrap();
    for signer in [key.clone(), key.clone(), new_key()] {
        other.end_session(signer).await.unwrap();
    }
    assert_eq!(other.open(key, None).await.unwrap().next_nonce().await, Ok(Nonce(u64::MAX)));
    assert_eq!(next_count(&other).await, 2, "the application has seen none of this");
    cluster.stop().await;
}

async fn errors_name_their_cause(cluster: &Cluster) {
    let anonymous = Client::builder(cluster.committee().clone()).connect().await.unwrap();
    assert!(matches!(anonymous.execute("x").await, Err(ExecuteError::Client(ClientError::NoIdentity))));

    let key = new_key();
    let first = client_with(cluster, &key, ClientConfig::default()).await;
    let second = client_with(cluster, &key, ClientConfig::default()).await;
    let execution = first.execute("first");
    // The command keeps the connections alive.
    drop(first);
    count_for("first", &result(execution).await);
    let reused = second.execute("second").timeout(Duration::MAX).await;
    assert!(matches!(&reused, Err(ExecuteError::Rejected(why)) if why.code == "nonce-reused"), "{reused:?}");

    // R13: the conflict is reported even if both commands are the same.
    let key = new_key();
    let twins = [(); 2].map(|()| client_with(cluster, &key, ClientConfig::default()));
    let twins = futures_util::future::join_all(twins).await;
    let twins = twins.iter().map(|twin| twin.execute("same").timeout(Duration::MAX));
    match &futures_util::future::join_all(twins).await[..] {
        [Ok(_), Err(ExecuteError::Rejected(why))] | [Err(ExecuteError::Rejected(why)), Ok(_)] => {
            assert_eq!(why.code, "nonce-reused");
        }
        results => panic!("{results:?}"),
    }

    second.clone().close();
    assert!(matches!(second.execute("x").await, Err(ExecuteError::Client(ClientError::Closed))));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commands_are_batched_in_order_and_do_not_affect_each_other() {
    let cluster = Cluster::start(4, || Echo).await.unwrap();
    let client = cluster.client().await.unwrap();
    commands_share_requests_and_have_their_own_receipts(&client).await;
    concurrent_tasks_keep_their_own_order(&client).await;
    each_rejected_command_gets_its_own_reason(&client).await;
    an_applications_rejection_reaches_its_caller_whatever_its_code(&client).await;
    long_results_do_not_affect_their_neighbours(&client).await;
    // A new client has seen no long results, so only the commands' size limits its batches.
    bad_commands_do_not_affect_their_neighbours(&cluster.client().await.unwrap()).await;
    errors_name_their_cause(&cluster).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn commands_wait_during_an_outage_and_resume_without_executing_twice() {
    let mut cluster = Cluster::start(4, || Echo).await.unwrap();
    let tunables = ClientConfig { deadline_ms: 1, in_flight: 2, ..ClientConfig::default() };
    let builder = builder_with(&cluster, &new_key(), tunables).execute_timeout(Duration::ZERO);
    let client = builder.connect().await.unwrap();
    assert_eq!(next_count(&client).await, 1);
    for id in [2, 3] {
        cluster.stop_replica(ReplicaId(id)).await.unwrap();
    }

    // This limit is below the default timeout, so only the client's own setting can end the call.
    let timed_out = tokio::time::timeout(Duration::from_secs(25), client.execute("resumed")).await.unwrap();
    let Err(ExecuteError::TimedOut(pending)) = timed_out else { panic!("{timed_out:?}") };
    // The first response shows that the driver has handled the command, and the second that the
    // command has been signed.
    client.connections().await.unwrap();
    assert_eq!(client.next_nonce().await.unwrap(), Nonce(3));
    // Once this later request has missed its deadline, the batch has missed its own too.
    assert_eq!(client.submit_bytes("submitted").await.unwrap().outcome, Outcome::Pending);

    // The window is full, so these commands wait, and cancelling them removes them.
    let cancelled = issue(&client, "cancelled", 1000);
    let mut kept = issue(&client, "kept", 300);
    drop(issue(&client, "cancelled", 10));
    kept.extend(issue(&client, "last", 10));
    client.connections().await.unwrap();
    assert_eq!(client.next_nonce().await.unwrap(), Nonce(4));
    drop(cancelled);

    for id in [2, 3] {
        cluster.start_replica(ReplicaId(id)).await.unwrap();
    }
    assert_eq!(count_for("resumed", &result(pending.resume()).await), 2);
    expect_in_order(kept, 3).await;

    // Cancelling a command that has been sent does not affect the following one.
    let sent = client.execute("sent");
    client.connections().await.unwrap();
    client.connections().await.unwrap();
    drop(sent);
    assert_eq!(next_count(&client).await, 315);

    commands_that_trickle_in_form_growing_batches(&mut cluster).await;
    cluster.stop().await;
}

/// Issues commands one by one while no batch can finish, and lets the driver see each of them.
async fn commands_that_trickle_in_form_growing_batches(cluster: &mut Cluster) {
    let client = client_with(cluster, &new_key(), ClientConfig::default()).await;
    let before = next_count(&client).await;
    for id in [2, 3] {
        cluster.stop_replica(ReplicaId(id)).await.unwrap();
    }
    let mut issued = Vec::new();
    for number in 0..300 {
        issued.extend(issue(&client, &format!("trickle {number}"), 1));
        client.connections().await.unwrap();
    }
    for id in [2, 3] {
        cluster.start_replica(ReplicaId(id)).await.unwrap();
    }
    let mut sizes = BTreeMap::new();
    for executed in expect_in_order(issued, before).await {
        *sizes.entry(executed.request_id).or_insert(0) += 1;
    }
    let sizes: Vec<usize> = sizes.into_values().collect();
    assert!(sizes.len() < 32 && sizes.iter().all(|size| *size <= 300 / 4), "{sizes:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lying_leader_changes_neither_the_order_nor_the_results() {
    let cluster = Cluster::start(4, || Echo).await.unwrap();
    let client = cluster.client().await.unwrap();
    let mut before = next_count(&client).await;
    let liar = leader(&cluster);
    // The last two lies get the leader replaced while commands are in flight.
    for lie in ["corrupt-answers", "replay", "equivocate", "mute"] {
        cluster.behave(liar, lie).unwrap();
        expect_in_order(issue(&client, lie, 600), before).await;
        before += 600;
    }
    assert_eq!(next_count(&client).await, before + 1);
    until("the liar was replaced as leader", || leader(&cluster) != liar).await;
    cluster.stop().await;
}
