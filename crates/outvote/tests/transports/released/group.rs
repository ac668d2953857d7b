//! Test fixture: users whose peers run in this process, each in the folder with the user's name.

use super::apps::{App, RowKey, Rows, apply_changes, key, key_pair, name_of, row_name};
use crate::peers::{PATIENCE, until};
use outvote::peer::{Event, Events, Proposal};
use outvote::prelude::*;
use outvote::transport::{MemoryTransport, Transport};
use outvote_testkit::holds_within_async;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::io::DuplexStream;
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// The data that a user's app keeps outside Outvote's directory.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Database {
    /// The cursor as text, unless the app has not read a row yet.
    pub(super) cursor: Option<String>,
    pub(super) rows: Rows,
}

/// Everything that a user's app has learnt from its events.
#[derive(Debug, Default)]
pub(super) struct Screen {
    pub(super) database: Database,
    /// The names of the rows that have arrived since the start.
    pub(super) received: BTreeSet<String>,
    proposals: Vec<Proposal>,
    /// The events that no honest group with intact data causes.
    problems: Vec<String>,
}

async fn show<M: App>(mut events: Events<M, RowKey, String>, screen: Arc<Mutex<Screen>>) {
    while let Some(event) = events.next().await {
        let mut screen = screen.lock().unwrap();
        match event {
            Event::Data { rows, cursor, replaces_all: false, .. } => {
                screen.received.extend(rows.iter().map(|(key, _)| row_name(*key)));
                apply_changes(&mut screen.database.rows, rows);
                screen.database.cursor = Some(cursor.to_string());
            }
            // Some recorded commands break the rules on purpose.
            Event::Health(_)
            | Event::Members(None)
            | Event::Tolerance { .. }
            | Event::Unconfirmed { .. }
            | Event::Rejected { error: CallError::Application(_), .. } => {}
            Event::Proposal(proposal) => screen.proposals.push(proposal),
            problem => screen.problems.push(format!("{problem:?}")),
        }
    }
}

/// A transport whose streams open only once the group is connected.
struct Gated {
    network: MemoryTransport,
    is_connected: watch::Receiver<bool>,
}

impl Transport for Gated {
    type Stream = DuplexStream;

    async fn open(&self, to: PublicKey) -> io::Result<DuplexStream> {
        self.is_connected.clone().wait_for(|is_connected| *is_connected).await.map_err(io::Error::other)?;
        self.network.open(to).await
    }

    async fn accept(&self) -> io::Result<(DuplexStream, Option<PublicKey>)> {
        self.network.accept().await
    }
}

struct Running<M> {
    peer: Peer<M>,
    screen: Arc<Mutex<Screen>>,
    showing: JoinHandle<()>,
}

pub(super) struct Group<M> {
    folder: PathBuf,
    network: MemoryTransport,
    is_connected: watch::Sender<bool>,
    running: BTreeMap<String, Running<M>>,
}

impl<M: App> Group<M> {
    /// The peers cannot reach each other before [`Self::connect`], so that a test can look at their
    /// stored commands before any of them is delivered.
    pub(super) fn disconnected(folder: PathBuf) -> Self {
        outvote_testkit::raise_open_file_limit();
        Self {
            folder,
            network: MemoryTransport::new(),
            is_connected: watch::Sender::new(false),
            running: BTreeMap::new(),
        }
    }

    pub(super) fn connect(&self) {
        self.is_connected.send_replace(true);
    }

    /// Opens a user's peer, whose events continue from this database.
    pub(super) async fn start(&mut self, user: &str, database: Database) {
        let network = self.network.for_replica(key(user));
        let transport = Gated { network, is_connected: self.is_connected.subscribe() };
        let peer = Peer::open(self.folder.join(user), M::create(), key_pair(user), transport).await.unwrap();
        let cursor = database.cursor.as_ref().map_or(Cursor::START, |text| text.parse().unwrap());
        let screen = Arc::new(Mutex::new(Screen { database, ..Screen::default() }));
        let showing = tokio::spawn(show(peer.events(cursor), Arc::clone(&screen)));
        self.running.insert(user.into(), Running { peer, screen, showing });
    }

    pub(super) async fn stop(&mut self, user: &str) {
        let Running { peer, screen, showing } = self.running.remove(user).unwrap();
        peer.stop().await;
        showing.await.unwrap();
        assert_eq!(screen.lock().unwrap().problems, [""; 0], "{user}");
        // A stopped app refuses streams.
        drop(self.network.for_replica(key(user)));
    }

    pub(super) async fn stop_all(mut self) {
        while let Some(user) = self.running.keys().next().cloned() {
            self.stop(&user).await;
        }
    }

    pub(super) fn peer(&self, user: &str) -> &Peer<M> {
        &self.running[user].peer
    }

    pub(super) fn screen(&self, user: &str) -> MutexGuard<'_, Screen> {
        self.running[user].screen.lock().unwrap()
    }

    /// Returns the names of the voters, as far as this user knows them.
    pub(super) fn voters(&self, user: &str) -> Vec<&'static str> {
        self.peer(user).voters().into_iter().map(name_of).collect()
    }

    /// Returns the user's queued commands as JSON.
    pub(super) async fn pending(&self, user: &str) -> Vec<Value> {
        let commands = self.peer(user).pending().await.unwrap();
        commands.into_iter().map(|command| serde_json::to_value(command.unwrap()).unwrap()).collect()
    }

    pub(super) async fn send(&self, user: &str, command: M::Command) {
        let sent = tokio::time::timeout(PATIENCE, self.peer(user).send(command)).await;
        sent.unwrap_or_else(|_| panic!("{user} cannot write: {:?}", self.screen(user))).unwrap();
    }

    /// Waits until the database of every running user has exactly these rows.
    pub(super) async fn until_all_show(&self, rows: &Rows) {
        for user in self.running.keys() {
            holds_within_async(PATIENCE, async || {
                let screen = self.screen(user);
                screen.database.rows == *rows || !screen.problems.is_empty()
            })
            .await;
            let screen = self.screen(user);
            assert_eq!(screen.problems, [""; 0], "{user}");
            assert_eq!(screen.database.rows, *rows, "{user}");
        }
    }

    /// Lets a voter approve the proposal that gives `newcomer` a vote.
    pub(super) async fn approve(&self, voter: &str, newcomer: &str) {
        let join = [key(newcomer)];
        let find = || self.screen(voter).proposals.iter().rfind(|one| one.join == join).cloned();
        until("the proposal is known", || find().is_some()).await;
        self.peer(voter).approve(&find().unwrap()).unwrap();
    }

    pub(super) async fn until_votes(&self, user: &str) {
        let replica = self.peer(user).replica().unwrap();
        until(&format!("{user} votes"), || {
            replica.place().is_some_and(|me| replica.status().entered.contains(&me.0))
        })
        .await;
    }
}
