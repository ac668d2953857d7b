//! Tests that disk use follows the live data once the history is forgotten.

use crate::support::until;
use outvote::Mode;
use outvote::committee::ReplicaId;
use outvote::prelude::*;
use std::path::Path;
use std::time::Duration;

const ROWS: Table<u16, String> = Table::new("rows");
const LIVE_ROWS: u16 = 16;

/// Each command overwrites a row.
struct Overwriting;

impl StateMachine for Overwriting {
    const PRIVATE: bool = false;
    const FORGET_AFTER: Option<Duration> = Some(Duration::from_secs(1));

    type Command = (u16, String);
    type Output = ();
    type Query = u16;
    type Response = Option<String>;
    type Error = ();

    fn apply(&self, _: &Context, (row, text): (u16, String), state: &mut StateWriter<'_>) -> Result<(), ()> {
        ROWS.insert(state, &row, &text);
        Ok(())
    }

    fn query(&self, row: u16, state: &StateReader<'_>) -> Result<Option<String>, ()> {
        Ok(ROWS.get(state, &row))
    }

    fn clone_for_queries(&self) -> Option<Self> {
        Some(Self)
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(ROWS);
    }
}

fn disk_bytes(path: &Path) -> u64 {
    match path.read_dir() {
        Ok(entries) => entries.flatten().map(|entry| disk_bytes(&entry.path())).sum(),
        Err(_) => path.metadata().map_or(0, |file| outvote_util::os::allocated_bytes(&file)),
    }
}

// C24
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn ten_times_the_history_takes_no_more_space_once_it_is_forgotten() {
    let builder = Cluster::of(3).mode(Mode::Federated).checkpoint_interval(16);
    let mut cluster = builder.start(|| Overwriting.into_application()).await.unwrap();
    let client = cluster.client().await.unwrap().typed::<Overwriting>();
    let id = ReplicaId(2);
    let mut sizes = Vec::new();
    for rounds in [0..1, 1..10] {
        for (round, row) in rounds.flat_map(|round| (0..LIVE_ROWS).map(move |row| (round, row))) {
            let text = format!("{round}").repeat(60_000);
            client.execute((row, text.clone())).await.unwrap();
            assert!(client.query_latest(row).await.unwrap() == Some(text));
        }
        let last =
            (0..3).map(|id| cluster.handle(ReplicaId(id)).unwrap().last_executed().borrow().0).max().unwrap();
        until("nothing is left to forget", || {
            // The last blocks may have only ticks, and then need no checkpoint (C23).
            let handle = cluster.handle(id).unwrap();
            let executed = handle.last_executed().borrow().0;
            executed >= last && handle.status().forget_by_us.is_none()
        })
        .await;
        // Stopping waits for the log thread.
        cluster.stop_replica(id).await.unwrap();
        sizes.push(disk_bytes(&cluster.home(id).unwrap()));
        cluster.start_replica(id).await.unwrap();
    }
    println!("the replica took {sizes:?} bytes");
    assert!(5 * sizes[1] <= 6 * sizes[0], "{sizes:?}");
    cluster.stop().await;
}
