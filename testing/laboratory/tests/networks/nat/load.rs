//! Chat users who write from Dee's machine, with the benchmark's load generator and one long-lived
//! client.

use super::friends::WRITER;
use super::roles::home_of;
use outvote_bench::load::loops::{self, Schedule};
use outvote_bench::load::recorder::Recorder;
use outvote_bench::load::{open_sessions, outcome};
use outvote_chat::ChatOperation;
use outvote_client::{Client, Outcome};
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{Answer, Blob, Operation};
use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};
use tokio::sync::oneshot;
use tokio::task::JoinSet;

/// The steady load's acknowledged messages, one per line. Each starts with its time of sending.
pub(super) const ACKNOWLEDGED: &str = "acknowledged-load";
/// The steady load ends when this file exists.
pub(super) const STOP: &str = "stop";
/// The file into which the benchmark writes its figures.
pub(super) const FIGURES: &str = "figures";

const STEADY_WRITES_PER_SECOND: f64 = 30.0;
/// C2: a replica discards its first blocks only at its third checkpoint.
const HISTORY_BLOCKS: usize = 3200;
const HISTORY_MESSAGE_BYTES: usize = 2048;
const BENCHMARK_WRITERS: usize = 256;
const BENCHMARK_MESSAGE_BYTES: usize = 256;
const WARM_UP: Duration = Duration::from_secs(2);
const MEASURED: Duration = Duration::from_secs(8);

/// The wall clock in microseconds, which all hosts share.
pub(super) fn now_us() -> u128 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap().as_micros()
}

/// Registers users through the owner link of the replica `inviter`. Each link works only once.
async fn users(inviter: &str, count: usize) -> Vec<Client> {
    let home = home_of(WRITER);
    let committee = outvote_node::load_committee(&home.present_committee()).unwrap();
    let builder =
        Client::builder(committee).connector(outvote_operator::overlay::connector_of(home.root().into()));
    let client = builder.connect_timeout(Duration::from_secs(60)).connect().await.unwrap();
    let sessions = open_sessions(&client, count).await.unwrap().into_iter().zip(0..);
    let users: Vec<_> = sessions
        .map(|((user, key), number)| (user, key.public_key(), format!("{inviter}-{number}")))
        .collect();
    outvote_chat::register_users(home_of(inviter).root(), &users).await.unwrap();
    users.into_iter().map(|(user, ..)| user).collect()
}

/// Sends a message, and returns once the cluster has accepted it.
async fn post(user: &Client, text: String) {
    let payload = Blob::new(ChatOperation::Post { room: "lobby".into(), text }.encode()).unwrap();
    let submission = user.start(vec![Operation { author: None, query: false, payload }]);
    let outcome = outcome(user, submission, || ()).await.unwrap();
    let Outcome::Committed(committed) = outcome else { panic!("{outcome:?}") };
    assert!(matches!(committed.answer(), Some(Answer::Done(_))), "{:?}", committed.answer());
}

/// Writes at a fixed rate, however long each message takes.
///
/// After an outage, outcomes can arrive out of order, while the nonce window still begins at the
/// oldest pending request. The client would queue a message beyond that window, and refuse it at
/// the next timeout. A message therefore counts as in flight until all earlier ones have finished.
pub(super) async fn steady() {
    let user = &users("ada", 1).await[0];
    let file = &File::create(ACKNOWLEDGED).unwrap();
    let schedule = loops::open(1, STEADY_WRITES_PER_SECOND, |_| Path::new(STOP).exists()).unwrap().remove(0);
    let mut number = 0;
    let mut last_finished = None;
    let write = |_| {
        number += 1;
        let text = format!("{} {number}", now_us());
        let mut file = file;
        let (finish, finished) = oneshot::channel();
        let previous_finished = last_finished.replace(finished);
        async move {
            post(user, text.clone()).await;
            if let Some(previous_finished) = previous_finished {
                previous_finished.await.unwrap();
            }
            finish.send(()).unwrap();
            file.write_all(format!("{text}\n").as_bytes())
        }
    };
    loops::run(schedule, NONCE_WINDOW as usize, write).await.unwrap();
}

/// Commits one large message per block.
pub(super) async fn long_history() {
    let user = &users("ben", 1).await[0];
    for _ in 0..HISTORY_BLOCKS {
        post(user, "x".repeat(HISTORY_MESSAGE_BYTES)).await;
    }
}

/// Measures a lone writer's latency, and then the throughput of many writers.
pub(super) async fn benchmark() {
    let users = users("cy", BENCHMARK_WRITERS).await;
    let latency = closed_loop(&users[..1]).await.latency();
    let count = closed_loop(&users).await.count();
    let figures = format!(
        "a lone writer waits {:.1} ms (median; p99 {:.1} ms), and {BENCHMARK_WRITERS} writers commit {} messages per second",
        latency.p50,
        latency.p99,
        count / MEASURED.as_secs()
    );
    std::fs::write(FIGURES, figures).unwrap();
}

/// Lets each user send its next message as soon as the previous one has committed.
async fn closed_loop(users: &[Client]) -> Arc<Recorder> {
    let from = Instant::now() + WARM_UP;
    let recorder = Arc::new(Recorder::new(from, from + MEASURED));
    let writers = users.iter().cloned().map(|user| {
        let recorder = Arc::clone(&recorder);
        async move {
            let user = &user;
            let recorder = &recorder;
            let write = |started| async move {
                post(user, "x".repeat(BENCHMARK_MESSAGE_BYTES)).await;
                recorder.committed(0, started, Instant::now(), 1);
                Ok::<_, ()>(())
            };
            loops::run(Schedule::Closed(from + MEASURED), 1, write).await.unwrap();
        }
    });
    writers.collect::<JoinSet<_>>().join_all().await;
    recorder
}
