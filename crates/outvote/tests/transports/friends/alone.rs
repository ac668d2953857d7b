//! A peer that is its group's only voter.

use super::app::{Chat, Command, FIRST, Friends, key_pair};
use super::reading::next;
use outvote::Snapshot;
use outvote::peer::{Event, GroupKind, OwnRows, Write};
use outvote::prelude::*;
use outvote::replica::start_single;
use std::fs;

async fn texts(peer: &Peer<Chat>) -> Vec<String> {
    peer.query(Cursor::START).await.unwrap().rows.into_iter().filter_map(|row| row.1).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_peer_continues_in_the_directory_of_a_single_server() {
    let root = tempfile::tempdir().unwrap();
    let server = start_single(root.path(), FIRST.into_application()).await.unwrap();
    server.client().await.unwrap().typed::<Chat>().execute(Command::Say("old".into())).await.unwrap();
    server.stop().await;
    let peer = Peer::open_alone(root.path(), FIRST, key_pair(0)).await.unwrap();
    peer.send(Command::Say("new".into())).await.unwrap();
    assert_eq!(texts(&peer).await, ["old", "new"]);
    peer.stop().await;
    assert!(matches!(peer.send(Command::Delete(0)).await, Err(CallError::Client(_))));

    // D17
    fs::remove_dir_all(root.path().join("data")).unwrap();
    let lost = Peer::open_alone(root.path(), FIRST, key_pair(0)).await.unwrap_err();
    assert!(lost.to_string().contains("has lost this replica's voting state"), "{lost}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_queued_command_is_on_disk_and_is_executed_once_after_a_restart() {
    let friends = Friends::new(GroupKind::CrashTolerant);
    let outbox = friends.directory(0).join("data/outbox");
    let peer = friends.open(0, FIRST).await;
    let queued = peer.queue(Command::Say("safe".into())).await.unwrap();
    // A kill would leave these bytes, whereas a stop stores every command first.
    let left = fs::read(&outbox).unwrap();
    let too_long = peer.queue(Command::Say("x".repeat(100_000))).await;
    assert!(too_long.is_err(), "{too_long:?}");
    peer.stop().await;
    assert!(matches!(queued.output().await, Err(CallError::Postponed)));
    fs::write(&outbox, left).unwrap();

    let peer = Peer::open_alone(friends.directory(0), FIRST, key_pair(0)).await.unwrap();
    let queued = peer.queue(Command::Say("next".into())).await.unwrap();
    assert_eq!(queued.output().await.unwrap(), 1);
    assert_eq!(texts(&peer).await, ["safe", "next"]);
    peer.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pending_command_that_this_program_cannot_decode_is_listed_as_an_error() {
    let friends = Friends::new(GroupKind::CrashTolerant);
    let older = friends.open(0, OwnRows::<u8, u8>::new("rows")).await;
    older.queue(Write::Rows(vec![(1, Some(1))])).await.unwrap();
    older.queue(Write::Rows(Vec::new())).await.unwrap();
    older.stop().await;
    let newer = friends.open(0, OwnRows::<u8, u64>::new("rows")).await;
    let pending = newer.pending().await.unwrap();
    assert!(matches!(pending[..], [Err(_), Ok(_)]), "{pending:?}");
    newer.stop().await;
}

// H35
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lone_voter_continues_from_her_backup_and_her_stream_replaces_the_lost_rows() {
    let root = tempfile::tempdir().unwrap();
    let [lost, backup, restored] = ["lost", "backup", "restored"].map(|name| root.path().join(name));
    let peer = Peer::open_alone(&lost, FIRST, key_pair(0)).await.unwrap();
    peer.send(Command::Say("saved".into())).await.unwrap();
    peer.back_up(&backup).await.unwrap();
    peer.send(Command::Say("lost".into())).await.unwrap();
    let Some(Event::Data { cursor, .. }) = next(&mut peer.events(Cursor::START)).await else {
        panic!("no data")
    };
    peer.stop().await;

    assert!(Peer::restore_alone(&lost, FIRST, &backup).await.is_err(), "the directory has later data");
    Peer::restore_alone(&restored, FIRST, &backup).await.unwrap();
    let peer = Peer::open_alone(&restored, FIRST, key_pair(0)).await.unwrap();
    assert_eq!(peer.voters(), [peer.key()]);
    peer.send(Command::Say("new".into())).await.unwrap();
    let first = next(&mut peer.events(cursor)).await;
    let Some(Event::Data { rows, replaces_all: true, .. }) = first else { panic!("{first:?}") };
    assert_eq!(rows, [(0, Some("saved".into())), (1, Some("new".into()))]);
    peer.stop().await;
}

/// Returns the logic of `OwnRows` for values of an enum with these variants.
macro_rules! logic_of_rows {
    ($table:literal, $($variant:ident),*) => {{
        #[derive(serde::Serialize, serde::Deserialize)]
        enum Message { $($variant),* }
        OwnRows::<u8, Message>::new($table).logic()
    }};
}

#[test]
fn own_rows_that_would_store_different_rows_have_different_logic() {
    let first = logic_of_rows!("rows", Text);
    assert_eq!(first, logic_of_rows!("rows", Text));
    assert_ne!(first, logic_of_rows!("rows", Text, Picture));
    assert_ne!(first, logic_of_rows!("others", Text));
}

/// Keeps a total, which the program with `is_wrong` computes wrongly.
struct Sum<const QUERY_VERSION: u16> {
    is_wrong: bool,
}

const TOTAL: Table<(), u64> = Table::new("total").tracked();

impl<const QUERY_VERSION: u16> StateMachine for Sum<QUERY_VERSION> {
    const QUERY_VERSION: u16 = QUERY_VERSION;

    type Command = u64;
    type Output = ();
    type Query = Cursor;
    type Response = Changes<(), u64>;
    type Error = ();

    fn apply(&self, _: &Context, number: u64, state: &mut StateWriter<'_>) -> Result<(), ()> {
        let total = TOTAL.get(state, &()).unwrap_or(0) + number + u64::from(self.is_wrong);
        TOTAL.insert(state, &(), &total);
        Ok(())
    }

    fn query(&self, from: Cursor, state: &StateReader<'_>) -> Result<Self::Response, ()> {
        Ok(TOTAL.changes(state, from))
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(TOTAL);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rebuild_corrects_the_rows_and_like_a_successor_makes_the_stream_replace_them() {
    let root = tempfile::tempdir().unwrap();
    let rebuild = || Peer::rebuild(root.path(), || Sum::<2> { is_wrong: false });
    let peer = Peer::open_alone(root.path(), Sum::<1> { is_wrong: true }, key_pair(0)).await.unwrap();
    peer.send(10).await.unwrap();
    let Some(Event::Data { rows, cursor, replaces_all: false, .. }) =
        next(&mut peer.events(Cursor::START)).await
    else {
        panic!("no data")
    };
    assert_eq!(rows, [((), Some(11))]);
    assert!(rebuild().await.is_err(), "the peer is running");
    peer.stop().await;
    let unannounced = Peer::rebuild(root.path(), || Sum::<1> { is_wrong: false }).await.unwrap_err();
    assert!(unannounced.to_string().contains("`QUERY_VERSION` above 1"), "{unannounced}");
    rebuild().await.unwrap();
    // A voter may not know whether an interrupted rebuild has finished.
    rebuild().await.unwrap();

    let peer = Peer::open_alone(root.path(), Sum::<2> { is_wrong: false }, key_pair(0)).await.unwrap();
    let mut events = peer.events(cursor);
    let first = next(&mut events).await;
    let Some(Event::Data { rows, replaces_all: true, .. }) = first else { panic!("{first:?}") };
    // The first page may be stale, and the stream then continues with the corrected row.
    if rows.is_empty() {
        assert!(
            matches!(next(&mut events).await, Some(Event::Data { rows, .. }) if rows == [((), Some(10))])
        );
    } else {
        assert_eq!(rows, [((), Some(10))]);
    }
    peer.send(5).await.unwrap();
    let Some(Event::Data { rows, cursor, replaces_all: false, .. }) = next(&mut events).await else {
        panic!("no data")
    };
    assert_eq!(rows, [((), Some(15))]);
    peer.stop().await;

    let machine = || Sum::<2> { is_wrong: false };
    let elsewhere = tempfile::tempdir().unwrap();
    let successor = elsewhere.path().join("successor");
    let file = elsewhere.path().join("snapshot");
    let snapshot = Snapshot::save([root.path()], || machine().into_application(), &file).unwrap();
    snapshot.restore_single(&successor).unwrap();
    start_single(&successor, machine().into_application()).await.unwrap().stop().await;
    let peer = Peer::open_alone(&successor, machine(), key_pair(0)).await.unwrap();
    let first = next(&mut peer.events(cursor)).await;
    assert!(
        matches!(&first, Some(Event::Data { rows, replaces_all: true, .. }) if *rows == [((), Some(15))]),
        "{first:?}"
    );
    peer.stop().await;
}
