//! Timers, the initial state and network faults, as an application's own tests use them.

use crate::support::{PATIENCE, until};
use outvote::codec::Codec;
use outvote::prelude::*;
use outvote::replica::start_single;
use outvote::{Answer, Snapshot};
use std::time::{Duration, Instant};

const LOG: Table<(), String> = Table::new("log");
const HOUR: Duration = Duration::from_hours(1);

#[derive(Serialize, Deserialize)]
enum Command {
    /// Schedules `Ring` after the delay, with this many bytes of padding.
    Set(Duration, usize),
    Cancel(TimerId),
    Ring(Vec<u8>),
}

/// Keeps a log that starts with the field's text, and gets an exclamation mark for each alarm.
struct Clock(&'static str);

impl StateMachine for Clock {
    type Command = Command;
    type Output = u64;
    type Query = ();
    type Response = String;
    type Error = String;

    fn init(&self, state: &mut StateWriter<'_>) {
        LOG.insert(state, &(), &self.0.to_owned());
    }

    fn apply(&self, context: &Context, command: Command, state: &mut StateWriter<'_>) -> Result<u64, String> {
        match command {
            Command::Set(delay, bytes) => {
                Ok(state.schedule(context.after(delay), &Command::Ring(vec![0; bytes])))
            }
            Command::Cancel(id) => Ok(state.cancel(id).into()),
            Command::Ring(_) if context.is_scheduler() => {
                let log = LOG.get(state, &()).unwrap_or_default();
                LOG.insert(state, &(), &format!("{log}!"));
                Ok(context.time.0)
            }
            Command::Ring(_) => Err("not a timer".into()),
        }
    }

    fn query(&self, (): (), state: &StateReader<'_>) -> Result<String, String> {
        Ok(LOG.get(state, &()).unwrap_or_default())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(LOG);
    }
}

/// Waits with a watch, which a timer's writes must wake like any others.
async fn until_logged(clock: &TypedClient<Clock>, expected: &str) {
    let reading = async {
        let mut watch = clock.watch(());
        while watch.next().await.expect("the watch goes on").ok().as_deref() != Some(expected) {}
    };
    tokio::time::timeout(PATIENCE, reading).await.expect("the timer fires");
}

#[test]
fn the_sandbox_fires_each_timer_at_its_time() {
    let mut clock = TypedSandbox::new(Clock("ada"));
    let ada = PublicKey([1; 32]);
    let start = clock.context_mut().time.0;
    for hours in [1, 2, 3] {
        assert_eq!(clock.execute(ada, Command::Set(HOUR * hours, 0)), Ok(hours.into()));
    }
    assert_eq!(clock.execute(ada, Command::Cancel(2)), Ok(1));
    assert_eq!(clock.execute(ada, Command::Ring(Vec::new())), Err("not a timer".into()));
    assert_eq!(clock.advance(HOUR / 2), []);
    assert_eq!(clock.advance(HOUR * 9), [Ok(start + 3_600_000_000), Ok(start + 2 + 10_800_000_000)]);
    assert_eq!(clock.query(()), Ok("ada!!".into()));

    let answer = clock.untyped().apply(ada, &Command::Set(HOUR, 68 * 1024).to_bytes().unwrap());
    assert!(matches!(&answer, Answer::Refused { code, .. } if code == "timer-too-large"), "{answer:?}");
}

#[test]
fn no_signature_is_valid_for_the_scheduler() {
    assert!(!outvote_crypto::is_usable_key(&Context::SCHEDULER));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn a_timer_fires_on_an_idle_cluster_with_a_replica_cut_off() {
    const DELAY: Duration = Duration::from_millis(30);
    let mut cluster = Cluster::start(4, || Clock("ada").into_application()).await.unwrap();
    let clock = cluster.client_with_delay(DELAY).await.unwrap().typed::<Clock>();
    let asked = Instant::now();
    assert_eq!(clock.query_latest(()).await.unwrap(), "ada");
    assert!(asked.elapsed() >= 2 * DELAY, "no machine is fast enough to avoid the delay");

    let alone = ReplicaId(0);
    assert!(cluster.partition(&[ReplicaId(4)]).is_err());
    cluster.partition(&[alone]).unwrap();
    clock.execute(Command::Set(Duration::from_millis(300), 0)).await.unwrap();
    until_logged(&clock, "ada!").await;
    let executed = |cluster: &Cluster, id| *cluster.handle(id).unwrap().last_executed().borrow();
    let fired = (1..4).map(|id| executed(&cluster, ReplicaId(id))).max().unwrap();
    assert!(executed(&cluster, alone) < fired, "it hears nothing from the others");

    cluster.heal();
    until("it has the block that fired the timer", || executed(&cluster, alone) >= fired).await;
    assert_eq!(clock.query_latest(()).await.unwrap(), "ada!");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_keeps_timers_and_is_not_initialized_again() {
    let folder = tempfile::tempdir().unwrap();
    let [old, new, file] = ["old", "new", "clock.snapshot"].map(|name| folder.path().join(name));
    let replica = start_single(&old, Clock("ada").into_application()).await.unwrap();
    let clock = replica.client().await.unwrap().typed::<Clock>();
    let pending = clock.execute(Command::Set(HOUR, 0)).await.unwrap();
    // This one fires before or after the move, depending on the machine's speed.
    clock.execute(Command::Set(Duration::from_millis(700), 0)).await.unwrap();
    replica.stop().await;

    let snapshot = Snapshot::save([&old], || Clock("ada").into_application(), &file).unwrap();
    snapshot.restore_single(&new).unwrap();
    let replica = start_single(&new, Clock("bob").into_application()).await.unwrap();
    let clock = replica.client().await.unwrap().typed::<Clock>();
    until_logged(&clock, "ada!").await;
    assert_eq!(clock.execute(Command::Cancel(pending)).await.unwrap(), 1);
    replica.stop().await;
}
