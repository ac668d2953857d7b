//! Tests the disk space of a replica that has caught up.

use crate::support::{PATIENCE, own, until};
use outvote::Mode;
use outvote::committee::ReplicaId;
use outvote::prelude::*;
use outvote_testkit::until_async;

const ROWS: Table<(u8, u8), String> = Table::new("rows");
const LAST: ReplicaId = ReplicaId(2);

/// Each command adds a hundred rows, and a query counts them.
struct Rows;

impl StateMachine for Rows {
    const PRIVATE: bool = false;

    type Command = u8;
    type Output = ();
    type Query = ();
    type Response = u64;
    type Error = ();

    fn apply(&self, _: &Context, group: u8, state: &mut StateWriter<'_>) -> Result<(), ()> {
        (0..100).for_each(|row| ROWS.insert(state, &(group, row), &"x".repeat(200)));
        Ok(())
    }

    fn query(&self, (): (), state: &StateReader<'_>) -> Result<u64, ()> {
        Ok(ROWS.iter(state).count() as u64)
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_replica_that_has_fetched_the_state_takes_about_as_much_space_as_its_peers() {
    let builder = Cluster::of(3).mode(Mode::Federated).checkpoint_interval(8);
    let builder = builder.configure(|config| config.limits.retain_blocks = 4);
    let mut cluster = builder.start(|| Rows.into_application()).await.unwrap();
    let client = cluster.client().await.unwrap().typed::<Rows>();
    client.execute(0).await.unwrap();
    cluster.stop_replica(LAST).await.unwrap();
    for group in 1..80 {
        client.execute(group).await.unwrap();
    }
    // Restart the peers, or they could serve blocks from memory instead of the state.
    for id in (0..2).map(ReplicaId) {
        until("the first blocks are pruned", || own(&cluster, id).stable_checkpoint >= 72).await;
        cluster.stop_replica(id).await.unwrap();
        cluster.start_replica(id).await.unwrap();
    }
    for group in 80..100 {
        client.execute(group).await.unwrap();
    }
    for id in (0..2).map(ReplicaId) {
        until("there is a new checkpoint", || own(&cluster, id).stable_checkpoint >= 96).await;
    }
    catch_up_and_compare(cluster).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_has_fetched_blocks_takes_about_as_much_space_as_its_peers() {
    let builder = Cluster::of(3).mode(Mode::Federated).checkpoint_interval(32);
    let mut cluster = builder.start(|| Rows.into_application()).await.unwrap();
    let client = cluster.client().await.unwrap().typed::<Rows>();
    cluster.stop_replica(LAST).await.unwrap();
    for group in 0..100 {
        client.execute(group).await.unwrap();
    }
    catch_up_and_compare(cluster).await;
}

#[allow(clippy::print_stdout, reason = "the sizes are the measurement")]
async fn catch_up_and_compare(mut cluster: Cluster) {
    cluster.start_replica(LAST).await.unwrap();
    let all = outvote::Answer::done(Rows::encode_response(&10_000).unwrap());
    until_async("the replica has every row", PATIENCE * 4, async || {
        cluster.handle(LAST)?.query(Vec::new()).await.filter(|(_, answer)| *answer == all)
    })
    .await;
    let [peer, fetched] = [ReplicaId(0), LAST].map(|id| {
        outvote_util::os::allocated_bytes(
            &cluster.home(id).unwrap().join("data/state.redb").metadata().unwrap(),
        )
    });
    println!("the replica takes {fetched} bytes, and its peer {peer}");
    assert!(2 * fetched <= 3 * peer);
    cluster.stop().await;
}
