//! Kills a program at random moments while it copies its replica's feed into SQLite.

#![allow(clippy::unwrap_used, reason = "tests")]

use outvote::committee::{MemberEntry, Parameters};
use outvote::prelude::*;
use outvote::replica::{Node, NodeDir, RunningNode};
use outvote::setup::{self, NewCluster, NewReplica, PublicIdentity};
use outvote::{KeyPair, Mode, Snapshot};
use outvote_copier::{Database, Diary, Row};
use outvote_testkit::{KillOnDrop, LINKS_ABOVE, free_ports, until_async};
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;

const PATIENCE: Duration = Duration::from_secs(90);

/// The confirmed texts by their numbers.
type Written = BTreeMap<u64, String>;

fn parameters() -> Parameters {
    Parameters { checkpoint_interval: 16, ..Parameters::default() }
}

/// Three replicas in this process, and the directory of the fourth, which the program runs.
struct Group {
    dirs: Vec<NodeDir>,
    nodes: Vec<RunningNode>,
    client: TypedClient<Diary>,
    database: PathBuf,
}

impl Group {
    /// Founds a cluster in `root`, which continues from `snapshot` if one is given.
    async fn start(root: &Path, database: &Path, snapshot: Option<&Snapshot>) -> Self {
        let application = Diary.into_application();
        let first_port = free_ports();
        let dirs: Vec<_> = (0..4).map(|index| NodeDir::new(root.join(format!("replica-{index}")))).collect();
        let create = |(dir, port): (&NodeDir, u16)| {
            let [listen, http] =
                [port + LINKS_ABOVE, port].map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
            let replica = NewReplica::new(dir.root()).address(listen.to_string(), listen).http(http);
            replica.open_or_create(&application).unwrap()
        };
        let identities: Vec<_> = dirs.iter().zip(first_port..).map(create).collect();
        let entry =
            |one: &PublicIdentity| MemberEntry { member: one.member(), address: one.learner().address };
        let committee = match snapshot {
            None => NewCluster::new(&identities).parameters(parameters()).found(&application).unwrap(),
            Some(snapshot) => {
                let members = identities.iter().map(entry).collect();
                snapshot.successor(Mode::Byzantine, members, false, parameters()).unwrap().parse().unwrap()
            }
        };
        for dir in &dirs {
            setup::join(dir, &committee, Mode::Byzantine, identities.iter().map(PublicIdentity::member))
                .unwrap();
            snapshot.iter().for_each(|snapshot| snapshot.restore(dir).unwrap());
        }
        let mut nodes = Vec::new();
        for dir in &dirs[..3] {
            nodes.push(Node::open(dir.clone(), application.clone()).unwrap().start().await.unwrap());
        }
        let builder = Client::builder(nodes[0].handle().committee().clone());
        let client =
            builder.identity(Arc::new(KeyPair::generate().unwrap())).connect().await.unwrap().typed();
        Self { dirs, nodes, client, database: database.into() }
    }

    fn start_copier(&self) -> KillOnDrop {
        let mut command = Command::new(env!("CARGO_BIN_EXE_outvote-copier"));
        KillOnDrop(command.arg(self.dirs[3].root()).arg(&self.database).spawn().unwrap())
    }

    fn rows(&self) -> Vec<Row> {
        Database::open(&self.database).unwrap().rows().unwrap()
    }

    async fn until_copied(&self, copier: &mut KillOnDrop, what: &str, holds: impl Fn(&[Row]) -> bool) {
        until_async(what, PATIENCE, async || {
            assert_eq!(copier.0.try_wait().unwrap(), None, "the program has exited");
            holds(&self.rows()).then_some(())
        })
        .await;
    }

    /// Keeps writing while the program is killed again and again, and then lets it catch up.
    async fn write_and_kill(&self, written: &mut Written) {
        let (stop, mut stopped) = oneshot::channel::<()>();
        let writing = async {
            while stopped.try_recv().is_err() {
                write_some(&self.client, written).await;
            }
        };
        let killing = async {
            for round in 0..6 {
                let before = self.rows().len();
                let mut copier = self.start_copier();
                // Every other process dies while it starts, replays its log or loads the state.
                if round % 2 == 1 {
                    let has_new_event = |rows: &[Row]| rows[before..].iter().any(|row| row.is_event);
                    self.until_copied(&mut copier, "an event is copied", has_new_event).await;
                }
                tokio::time::sleep(Duration::from_micros(getrandom::u64().unwrap() % 400_000)).await;
                assert_eq!(copier.0.try_wait().unwrap(), None, "the program has exited");
            }
            stop.send(()).unwrap();
        };
        tokio::join!(writing, killing);
        let last = written.keys().last().copied();
        let is_complete = |rows: &[Row]| rows.last().map(|row| row.number) == last;
        self.until_copied(&mut self.start_copier(), "the last entry is copied", is_complete).await;
        let copied: Vec<_> = self.rows().into_iter().map(|row| (row.number, row.text)).collect();
        assert_eq!(copied, written.clone().into_iter().collect::<Vec<_>>());
    }

    /// Writes while the program is down, and waits until the other replicas have forgotten that.
    /// Returns the index of the first of those entries.
    async fn write_and_forget(&self, written: &mut Written) -> usize {
        let first = written.len();
        write_some(&self.client, written).await;
        let executed = || self.nodes.iter().map(|node| *node.handle().last_executed().borrow());
        until_async("the history is forgotten", PATIENCE, async || {
            let is_level = executed().min() == executed().max();
            (is_level && self.nodes.iter().all(|node| node.handle().status().forget_by_us.is_none()))
                .then_some(())
        })
        .await;
        first
    }

    /// Stops the replicas, and returns their directories.
    async fn stop(self) -> Vec<PathBuf> {
        for node in self.nodes {
            node.stop().await;
        }
        self.dirs[..3].iter().map(|dir| dir.root().into()).collect()
    }
}

/// Writes several texts at once, so that a cursor can lie within a block. One of them is rejected.
async fn write_some(client: &TypedClient<Diary>, written: &mut Written) {
    let text =
        |part: usize| if part == 1 { String::new() } else { format!("text {part} after {}", written.len()) };
    let pending: Vec<_> = (0..5).map(text).map(|text| (client.execute(text.clone()), text)).collect();
    for (execution, text) in pending {
        let mut result = execution.await;
        while let Err(CallError::TimedOut(pending)) = result {
            result = pending.resume().await;
        }
        match result {
            Ok(number) => assert_eq!(written.insert(number, text), None),
            Err(error) => {
                assert!(matches!(error, CallError::Application(())) && text.is_empty(), "{error:?}")
            }
        }
    }
}

// R18
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_program_misses_and_repeats_nothing_across_forgotten_history_and_a_snapshot() {
    let root = tempfile::tempdir().unwrap();
    let database = root.path().join("copy.sqlite");
    let mut written = Written::new();
    let group = Group::start(&root.path().join("first"), &database, None).await;
    group.write_and_kill(&mut written).await;

    let forgotten = group.write_and_forget(&mut written).await;
    group.write_and_kill(&mut written).await;
    assert!(!group.rows()[forgotten].is_event, "the forgotten entry must come from the state");

    let saved = group.write_and_forget(&mut written).await;
    let dirs = group.stop().await;
    let snapshot = Snapshot::save(dirs, || Diary.into_application(), root.path().join("snapshot")).unwrap();
    let group = Group::start(&root.path().join("second"), &database, Some(&snapshot)).await;
    group.write_and_kill(&mut written).await;
    let rows = group.rows();
    assert!(!rows[saved].is_event, "the entry from before the snapshot must come from the state");
    println!("{} of {} rows were events", rows.iter().filter(|row| row.is_event).count(), rows.len());
    group.stop().await;
}
