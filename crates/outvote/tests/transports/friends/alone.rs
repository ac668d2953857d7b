//! A peer that is its group's only voter.

use super::app::{Chat, Command, FIRST, key_pair};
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

/// Keeps a total, which the program with `is_wrong` computes wrongly.
struct Sum {
    is_wrong: bool,
}

const TOTAL: Table<(), u64> = Table::new("total");

impl StateMachine for Sum {
    type Command = u64;
    type Output = ();
    type Query = ();
    type Response = Option<u64>;
    type Error = ();

    fn apply(&self, _: &Context, number: u64, state: &mut StateWriter<'_>) -> Result<(), ()> {
        let total = TOTAL.get(state, &()).unwrap_or(0) + number + u64::from(self.is_wrong);
        TOTAL.insert(state, &(), &total);
        Ok(())
    }

    fn query(&self, (): (), state: &StateReader<'_>) -> Result<Option<u64>, ()> {
        Ok(TOTAL.get(state, &()))
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(TOTAL);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rebuild_executes_the_commands_again_with_the_corrected_program() {
    let root = tempfile::tempdir().unwrap();
    let rebuild = || Peer::rebuild(root.path(), || Sum { is_wrong: false });
    let peer = Peer::open_alone(root.path(), Sum { is_wrong: true }, key_pair(0)).await.unwrap();
    peer.send(10).await.unwrap();
    assert_eq!(peer.query(()).await.unwrap(), Some(11));
    assert!(rebuild().await.is_err(), "the peer is running");
    peer.stop().await;
    rebuild().await.unwrap();
    let peer = Peer::open_alone(root.path(), Sum { is_wrong: false }, key_pair(0)).await.unwrap();
    peer.send(5).await.unwrap();
    assert_eq!(peer.query(()).await.unwrap(), Some(15));
    peer.stop().await;
}
