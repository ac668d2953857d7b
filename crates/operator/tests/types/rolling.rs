//! Real replicas switch a typed application's rules by themselves, and refuse unsafe programs.

use super::ADA;
use super::versions::{FIRST, Note, Notes, OldNote, SECOND, Swapped, THIRD, write};
use outvote::application::Sandbox;
use outvote::committee::ReplicaId;
use outvote::prelude::*;
use outvote::replica::start_single;
use outvote::{Answer, Application, NodeDir, Snapshot};
use outvote_ledger::Members;
use outvote_ledger::rules::{GRACE_PERIOD_US, RULES_KEY, RulesSwitch, version_at};
use outvote_node::shapes::{Schema, Shape, Upgrade};
use outvote_testkit::until_async;
use std::marker::PhantomData;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// Lets the replicas of one cluster run different programs.
struct Installed(Box<dyn Application>);

impl Application for Installed {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        self.0.apply(context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        self.0.query(query, state)
    }

    fn rules_switch(&self) -> Option<Box<dyn RulesSwitch>> {
        self.0.rules_switch()
    }

    fn logic(&self) -> Logic {
        self.0.logic()
    }

    fn is_private(&self) -> bool {
        false
    }
}

// E17
#[tokio::test(flavor = "multi_thread")]
async fn the_rules_switch_once_the_last_replica_is_upgraded() {
    if super::has_run_alone("types::rolling::the_rules_switch_once_the_last_replica_is_upgraded") {
        return;
    }
    let starts = AtomicUsize::new(0);
    let install = move || match starts.fetch_add(1, Ordering::Relaxed) {
        0..4 => Installed(Box::new(FIRST.into_application())),
        _ => Installed(Box::new(SECOND.into_application())),
    };
    let mut cluster = Cluster::of(4).start(install).await.unwrap();
    check_approvals(&cluster);
    let client = cluster.client().await.unwrap();
    let old = client.typed::<Notes<OldNote, 1>>();
    let new = client.typed::<Notes<Note, 2>>();
    for id in 0..4 {
        assert_eq!(old.execute(write(id)).await.unwrap(), 1);
        if id == 3 {
            until_reported(&cluster, 1, &[0, 1, 2]).await;
        }
        cluster.stop_replica(ReplicaId(id.into())).await.unwrap();
        cluster.start_replica(ReplicaId(id.into())).await.unwrap();
    }
    let has_switched = async || (old.execute(write(4)).await.unwrap() == 2).then_some(());
    until_async("the switch", Duration::from_secs(120), has_switched).await;
    until_reported(&cluster, 2, &[]).await;
    for (id, stars) in [(0, 0), (3, 0), (4, 5)] {
        assert_eq!(new.query_latest(id).await.unwrap(), Note { text: id.to_string(), stars });
    }
    assert!(matches!(old.query_latest(0).await, Err(CallError::TypesChanged)));
    assert!(matches!(old.watch(0).next().await, Some(Err(CallError::TypesChanged))));
    assert_eq!(new.watch(4).next().await.unwrap().unwrap().stars, 5);
    // A subscription passes over the switch without an error.
    let mut events = old.subscribe(Cursor::START);
    while events.next().await.unwrap().unwrap().output == 1 {}
    cluster.stop().await;
}

/// Waits until replica 0 reports this rules version, and these approvals of the next one.
async fn until_reported(cluster: &Cluster, active: u16, approved_by: &[u16]) {
    let is_reported = async || {
        let rules = cluster.handle(ReplicaId(0))?.status().rules?;
        (rules.active == Some(active) && rules.newest == 2 && rules.approved_by == approved_by).then_some(())
    };
    until_async("the status shows the rules version", Duration::from_secs(120), is_reported).await;
}

/// Tries the replicas' real approvals in sandboxes, where the time can be set.
fn check_approvals(cluster: &Cluster) {
    let committee = &cluster.committee().committee;
    let format = THIRD.into_application().rules_switch().unwrap();
    let switch = |version, approved, ids: &[u16]| {
        let approve =
            |id: &u16| cluster.handle(ReplicaId(*id))?.approve(format.statement(approved, committee));
        format.encode(version, committee, ids.iter().map(|id| approve(id).unwrap()).collect()).unwrap()
    };
    let mut old = Sandbox::new(FIRST.into_application()).with_members(Members::of(committee));
    let mut new = Sandbox::new(THIRD.into_application()).with_members(Members::of(committee));
    let all = [0, 1, 2, 3];
    let quorum = switch(2, 2, &[0, 1, 2]);
    let mut damaged = switch(2, 2, &[0, 1, 2, 3]);
    *damaged.last_mut().unwrap() ^= 1;
    let malformed = old.apply(ADA, &[]);
    let insufficient =
        [switch(2, 2, &[0, 1]), switch(2, 2, &[0, 1, 1, 1]), switch(3, 3, &all), switch(2, 3, &all), damaged];
    new.context.time = format.decode(&quorum).unwrap().1[0].body.time.plus(GRACE_PERIOD_US - 1);
    assert_eq!(new.apply(ADA, &quorum), malformed);
    new.context.time = new.context.time.plus(GRACE_PERIOD_US);
    old.context.time = new.context.time;
    for operation in &insufficient {
        assert_eq!([&old.apply(ADA, operation), &new.apply(ADA, operation)], [&malformed; 2]);
    }
    new.apply(ADA, &quorum);
    assert_eq!(new.read(|state| version_at(state, RULES_KEY)), Some(2));
    assert_eq!(new.apply(ADA, &quorum), malformed);
    let stop = catch_unwind(AssertUnwindSafe(|| old.apply(ADA, &quorum))).unwrap_err();
    assert!(stop.downcast_ref::<String>().unwrap().contains("Install the newer program"));

    // A new cluster copies its version into the state, where a snapshot keeps it.
    // A cluster that started with the program's own `rules_version` must not write anything new.
    for (version, stored) in [(3, Some(3)), (2, None)] {
        let mut newer = committee.clone();
        newer.genesis_salt = outvote::committee::salt_with_rules_version(newer.genesis_salt, version.into());
        let mut new = Sandbox::new(Notes::<String, 3>(PhantomData).into_application())
            .with_members(Members::of(&newer));
        assert_eq!(new.apply(ADA, &[1, 0]), Answer::done(vec![0, version, 0]));
        assert_eq!(new.read(|state| version_at(state, RULES_KEY)), stored);
    }
}

// E17
#[tokio::test(flavor = "multi_thread")]
async fn a_program_without_rules_refuses_a_cluster_that_was_created_with_rules() {
    if super::has_run_alone(
        "types::rolling::a_program_without_rules_refuses_a_cluster_that_was_created_with_rules",
    ) {
        return;
    }
    let single = || Cluster::of(1).mode(outvote::Mode::Federated);
    let mut cluster = single().start(|| SECOND.into_application()).await.unwrap();
    cluster.stop_replica(ReplicaId(0)).await.unwrap();
    let home = cluster.home(ReplicaId(0)).unwrap();
    let refusal = start_single(&home, FIRST.into_application()).await.unwrap_err().to_string();
    assert!(refusal.contains("starts with rules version 2"), "{refusal}");

    // A program may still give the initial version a meaning of its own.
    let cluster = single().initial_rules(2).start(|| FIRST.into_application()).await.unwrap();
    let home = NodeDir::new(cluster.home(ReplicaId(0)).unwrap());
    let warnings = Upgrade::of(&home, Some(schema(SECOND))).unwrap().unwrap().warnings;
    assert!(warnings.concat().contains("only raises `RULES`"), "{warnings:?}");
    cluster.stop().await;
}

fn schema(machine: impl StateMachine) -> Schema {
    machine.into_application().schema().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_embedded_replica_opens_with_the_newest_rules_and_checks_all_types() {
    if super::has_run_alone(
        "types::rolling::an_embedded_replica_opens_with_the_newest_rules_and_checks_all_types",
    ) {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let home = directory.path().join("ada");
    let replica = start_single(&home, SECOND.into_application()).await.unwrap();
    assert_eq!(replica.client().await.unwrap().typed::<Notes<Note, 2>>().execute(write(0)).await.unwrap(), 2);
    replica.stop().await;

    let problems =
        |schema| Upgrade::of(&NodeDir::new(&home), Some(schema)).unwrap().unwrap().problems.join("\n");
    assert_eq!(problems(schema(THIRD)), "");
    for (index, name) in ["Command", "Output", "Query", "Response", "Error"].into_iter().enumerate() {
        let mut changed = schema(SECOND);
        changed.interface[index].1 = Shape::Char;
        assert!(problems(changed.clone()).starts_with(&format!("`{name}` changed")), "{name}");
        changed.query_version += 1;
        assert_eq!(problems(changed).is_empty(), ["Query", "Response"].contains(&name), "{name}");
    }
    let swapped = problems(schema(Notes::<Swapped, 3, 2>(PhantomData)));
    assert!(swapped.contains("`Response.text` moved") && swapped.contains("QUERY_VERSION"), "{swapped}");
    assert!(problems(schema(Notes::<Swapped, 2, 3>(PhantomData))).contains("raise `RULES`"));
    assert!(problems(schema(FIRST)).contains("the upgrade at version 2 was removed"));

    start_single(&home, Notes::<Note, 3, 2>(PhantomData).into_application()).await.unwrap().stop().await;
    assert!(problems(schema(THIRD)).contains("needs a version above"));
    let refusal = start_single(&home, SECOND.into_application()).await.unwrap_err().to_string();
    assert!(refusal.contains("uses rules version 3"), "{refusal}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_from_a_snapshot_refuses_types_that_would_misread_it() {
    if super::has_run_alone("types::rolling::a_cluster_from_a_snapshot_refuses_types_that_would_misread_it") {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let [old, new, file] = ["old", "new", "snapshot"].map(|name| directory.path().join(name));
    let replica = start_single(&old, SECOND.into_application()).await.unwrap();
    replica.client().await.unwrap().typed::<Notes<Note, 2>>().execute(write(0)).await.unwrap();
    replica.stop().await;
    let snapshot = Snapshot::save([&old], || SECOND.into_application(), &file).unwrap();
    snapshot.restore_single(&new).unwrap();

    let swapped = Notes::<Swapped, 3, 2>(PhantomData).into_application();
    let refusal = start_single(&new, swapped).await.unwrap_err().to_string();
    assert!(refusal.contains("`Response.text` moved"), "{refusal}");
    let replica = start_single(&new, SECOND.into_application()).await.unwrap();
    let client = replica.client().await.unwrap().typed::<Notes<Note, 2>>();
    assert_eq!(client.query_latest(0).await.unwrap(), Note { text: "0".into(), stars: 5 });
    replica.stop().await;
}
