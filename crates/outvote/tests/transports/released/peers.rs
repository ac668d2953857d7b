//! The directories and backups of released peers.

use super::apps::{App, Messenger, Notes, Rows, all_rows, key, key_pair, row_name};
use super::group::{Database, Group};
use super::recording::Recording;
use crate::peers::until;
use outvote::Mode;
use outvote::peer::{Card, Invitation};
use outvote::prelude::*;
use outvote_node::backup::Backup;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;

/// No recording has a row with this number.
const NEW_ROW: i64 = 900;
/// Each recorded app has read this row, which has never changed.
const FIRST_ROW: &str = "ada/000";
/// The voter who has made each backup.
const BACKED_UP: &str = "cy";

#[derive(Deserialize)]
struct StoredGroup {
    /// The founder's first invitation.
    invitation: String,
    users: BTreeMap<String, StoredUser>,
    /// The rows after the released library has delivered every queued command.
    delivered: Rows,
}

#[derive(Deserialize)]
struct StoredUser {
    card: String,
    /// The voters that this user knows. The list is empty if the user has not joined yet.
    voters: Vec<String>,
    pending: Vec<Value>,
    database: Database,
}

/// A stored group whose users are running, and the rows that each of them must show.
struct Opened<M> {
    group: Group<M>,
    stored: StoredGroup,
    rows: Rows,
}

impl<M: App> Opened<M> {
    /// Opens every user's peer, checks its voters and its queue, and waits until the queued
    /// commands are delivered.
    async fn open(recording: &Recording) -> Self {
        let stored: StoredGroup = recording.expected();
        let mut group = Group::<M>::disconnected(recording.folder());
        for (name, user) in &stored.users {
            group.start(name, user.database.clone()).await;
            assert_eq!(group.voters(name), user.voters, "{name}");
            assert_eq!(group.pending(name).await, user.pending, "{name}");
            assert_eq!(user.card.parse::<Card>().unwrap().key(), key(name));
        }
        group.connect();
        let invitation: Invitation = stored.invitation.parse().unwrap();
        for (name, _) in stored.users.iter().filter(|(_, user)| user.voters.is_empty()) {
            group.peer(name).join(&invitation, invitation.voters()).await.unwrap();
        }
        group.until_all_show(&stored.delivered).await;
        Self { group, rows: stored.delivered.clone(), stored }
    }

    /// Lets the user write a row, and waits until everybody shows it.
    async fn write(&mut self, user: &str, number: i64) {
        let text = "after the upgrade";
        self.group.send(user, M::put(number, text)).await;
        self.rows.insert(row_name((number, key(user))), text.into());
        self.group.until_all_show(&self.rows).await;
    }

    /// A new command runs after its sender's stored ones, so none of those can still be repeated.
    async fn assert_delivered_once(&mut self) {
        for name in Vec::from_iter(self.stored.users.keys().cloned()) {
            self.write(&name, NEW_ROW).await;
            assert_eq!(self.group.pending(&name).await, [Value::Null; 0], "{name}");
            let has_cursor = self.stored.users[&name].database.cursor.is_some();
            let has_restarted = self.group.screen(&name).received.contains(FIRST_ROW);
            assert_eq!(has_restarted, !has_cursor, "the stream of {name} must continue from its cursor");
        }
        let ada = self.group.peer("ada");
        assert_eq!(all_rows(async |cursor| ada.query(cursor).await.unwrap()).await, self.rows);
    }

    fn mode(&self) -> Mode {
        self.group.peer("ada").replica().unwrap().committee().committee.mode
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_released_group_delivers_each_queued_command_once_and_in_order() {
    for recording in Recording::all("peers") {
        let mut opened = Opened::<Messenger>::open(&recording).await;
        opened.assert_delivered_once().await;
        assert_eq!(opened.mode(), Mode::Byzantine);

        // The quorum now needs Dee, who was stored far behind the other voters.
        opened.group.stop("cy").await;
        opened.write("eve", NEW_ROW + 1).await;
        opened.group.stop_all().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_released_group_that_grew_from_two_voters_to_four_continues_and_grows_again() {
    for recording in Recording::all("peers-grown") {
        let mut opened = Opened::<Notes>::open(&recording).await;
        opened.assert_delivered_once().await;
        assert_eq!(opened.mode(), Mode::Federated);

        // The quorum now needs both voters who were added.
        opened.group.stop("ben").await;
        opened.write("eve", NEW_ROW + 1).await;

        // Eve copies the stored state, and the quorum of five then needs her vote.
        let card = opened.stored.users["eve"].card.parse().unwrap();
        opened.group.peer("ada").propose(&[], &[card]).unwrap();
        for voter in ["cy", "dee"] {
            opened.group.approve(voter, "eve").await;
        }
        for voter in ["ada", "cy", "eve"] {
            until("Eve is a voter", || opened.group.voters(voter).len() == 5).await;
            opened.group.until_votes(voter).await;
        }
        opened.group.stop("dee").await;
        opened.write("cy", NEW_ROW + 1).await;
        opened.group.stop_all().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_released_peer_without_friends_keeps_its_rows() {
    for recording in Recording::all("peer-alone") {
        let peer = Peer::open_alone(recording.folder(), Messenger, key_pair("ada")).await.unwrap();
        peer.send(Messenger::put(NEW_ROW, "after the upgrade")).await.unwrap();
        let mut expected: Rows = recording.expected();
        expected.insert(row_name((NEW_ROW, key("ada"))), "after the upgrade".into());
        assert_eq!(all_rows(async |cursor| peer.query(cursor).await.unwrap()).await, expected);
        peer.stop().await;
    }
}

/// A restored voter could copy a missing row from the others, so this reads the backup alone.
async fn assert_has_its_rows<M: App>(backup: &Recording) {
    let opened = Backup::salvage(&backup.folder()).unwrap();
    assert_eq!(opened.damage(), [""; 0]);
    let scratch = tempfile::tempdir().unwrap();
    let replica = opened.unpack(scratch.path(), Box::new(M::create().into_application())).unwrap();
    let page_after =
        async |cursor| replica.read(|state| M::create().query(cursor, state).unwrap()).unwrap().unwrap();
    assert_eq!(all_rows(page_after).await, backup.expected::<Rows>());
}

/// Replaces a voter's directory with her backup, and checks that she gets her vote back.
async fn restore<M: App>(backup: &Recording, group: &'static str) {
    assert_has_its_rows::<M>(backup).await;
    let recording = backup.sibling(group);
    let directory = recording.folder().join(BACKED_UP);
    fs::remove_dir_all(&directory).unwrap();
    Peer::restore(directory, M::create(), Some(backup.folder())).await.unwrap();

    let mut opened = Opened::<M>::open(&recording).await;
    opened.assert_delivered_once().await;
    opened.group.until_votes(BACKED_UP).await;
    // The quorum now needs the restored voter.
    opened.group.stop("ben").await;
    opened.write("dee", NEW_ROW + 1).await;
    opened.group.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_released_backup_restores_a_voter_of_a_byzantine_group() {
    for backup in Recording::all("peers-backup") {
        assert!(backup.folder().join("generation-1/state.snapshot").exists());
        restore::<Messenger>(&backup, "peers").await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_released_backup_restores_a_voter_of_a_grown_group() {
    for backup in Recording::all("peers-grown-backup") {
        assert!(backup.folder().join("generation-1/state.snapshot").exists());
        restore::<Notes>(&backup, "peers-grown").await;
    }
}
