//! Test fixture: a messenger, and friends who run it in this process.

use crate::peers::{PATIENCE, until};
use outvote::peer::{CommandId, Event, Events, GroupKind, Proposal};
use outvote::prelude::*;
use outvote::transport::MemoryTransport;
use outvote::{Health, KeyPair};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tempfile::TempDir;
use tokio::task::JoinHandle;

const MESSAGES: Table<u64, String> = Table::new("messages").tracked();
const COUNT: Table<(), u64> = Table::new("count");
/// The rules show this friend nothing.
pub(super) const STRANGER: u8 = 9;

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Command {
    Say(String),
    Edit(u64, String),
    Delete(u64),
}

/// Each length limit is another logic.
#[derive(Clone, Copy)]
pub(super) struct Chat<const QUERY_VERSION: u16 = 1>(pub(super) usize);

pub(super) const FIRST: Chat = Chat(60_000);
pub(super) const FIXED: Chat = Chat(500);

impl<const QUERY_VERSION: u16> StateMachine for Chat<QUERY_VERSION> {
    const FORGET_AFTER: Option<Duration> = Some(Duration::from_secs(4));
    // No earlier release has run this state machine.
    const MEMBERS_SINCE: Option<u16> = Some(1);
    const QUERY_VERSION: u16 = QUERY_VERSION;

    type Command = Command;
    type Output = u64;
    type Query = Cursor;
    type Response = Changes<u64, String>;
    type Error = String;

    fn apply(&self, _: &Context, command: Command, state: &mut StateWriter<'_>) -> Result<u64, String> {
        let count = COUNT.get(state, &()).unwrap_or(0);
        match command {
            Command::Say(text) if text.len() > self.0 => return Err("too long".into()),
            Command::Say(text) => {
                COUNT.insert(state, &(), &(count + 1));
                MESSAGES.insert(state, &count, &text);
            }
            Command::Edit(id, text) => MESSAGES.insert(state, &id, &text),
            Command::Delete(id) => MESSAGES.remove(state, &id),
        }
        Ok(count)
    }

    fn query(&self, from: Cursor, state: &StateReader<'_>) -> Result<Self::Response, String> {
        state.caller().filter(|caller| *caller != key(STRANGER)).ok_or("not a friend")?;
        Ok(MESSAGES.changes(state, from))
    }

    fn logic(&self) -> Logic {
        Logic::named(&format!("limit-{}", self.0))
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(MESSAGES).add(COUNT);
    }
}

pub(super) fn key_pair(friend: u8) -> KeyPair {
    KeyPair::from_seed([friend; 32])
}

pub(super) fn key(friend: u8) -> PublicKey {
    key_pair(friend).public_key()
}

/// Everything that a friend's app has learnt from its events. It outlasts a restart.
#[derive(Debug, Default)]
pub(super) struct Screen {
    pub(super) rows: BTreeMap<u64, String>,
    pub(super) cursor: Cursor,
    /// The unconfirmed commands, in the order of their events.
    pub(super) grey: Vec<(CommandId, Command)>,
    /// The commands that have ended without being executed, with a description.
    pub(super) failed: BTreeMap<CommandId, String>,
    pub(super) health: Option<Health>,
    pub(super) members: Option<Vec<PublicKey>>,
    /// The number of voters, and of the liars and sleepers that they tolerate.
    pub(super) tolerance: [usize; 3],
    pub(super) liars: Vec<PublicKey>,
    pub(super) has_lost_vote: bool,
    pub(super) proposals: Vec<Proposal>,
}

async fn show(mut events: Events<Chat, u64, String>, screen: Arc<Mutex<Screen>>) {
    while let Some(event) = events.next().await {
        let mut screen = screen.lock().unwrap();
        screen.grey.retain(|(id, _)| !event.ended().contains(id));
        match event {
            Event::Unconfirmed { id, command, .. } => {
                if screen.grey.iter().all(|(known, _)| *known != id) {
                    screen.grey.push((id, command));
                }
            }
            Event::Rejected { id, .. }
            | Event::OutcomeUnknown { id, .. }
            | Event::Cancelled { id }
            | Event::Conflict { id, .. }
            | Event::Deferred { id } => drop(screen.failed.insert(id, event.to_string())),
            Event::Data { rows, cursor, replaces_all, .. } => {
                if replaces_all {
                    screen.rows.clear();
                }
                for (id, text) in rows {
                    match text {
                        Some(text) => screen.rows.insert(id, text),
                        None => screen.rows.remove(&id),
                    };
                }
                screen.cursor = cursor.to_string().parse().unwrap();
            }
            Event::Health(health) => screen.health = Some(health),
            Event::Members(members) => screen.members = members,
            Event::Tolerance { voters, liars, sleepers } => screen.tolerance = [voters, liars, sleepers],
            Event::Liar { who, .. } => screen.liars.push(who),
            Event::VoteLost => screen.has_lost_vote = true,
            Event::Proposal(proposal) => screen.proposals.push(proposal),
            Event::Failed(error) => panic!("{error}"),
        }
    }
}

pub(super) struct Friends {
    pub(super) root: TempDir,
    kind: GroupKind,
    network: MemoryTransport,
    running: BTreeMap<u8, (Peer<Chat>, JoinHandle<()>)>,
    screens: BTreeMap<u8, Arc<Mutex<Screen>>>,
}

impl Friends {
    pub(super) fn new(kind: GroupKind) -> Self {
        outvote_testkit::raise_open_file_limit();
        let root = tempfile::tempdir().unwrap();
        Self {
            root,
            kind,
            network: MemoryTransport::new(),
            running: BTreeMap::new(),
            screens: BTreeMap::new(),
        }
    }

    /// Friends 0 to 3 found a group, and the first one writes "first".
    pub(super) async fn found(kind: GroupKind) -> Self {
        let mut friends = Self::new(kind);
        let mut cards = Vec::new();
        for friend in 0..4 {
            cards.push(friends.start(friend, FIRST).await.card().to_string().parse().unwrap());
        }
        friends.peer(0).found_as(kind, &cards).await.unwrap();
        for friend in 1..4 {
            friends.join(friend).await;
        }
        friends.say(0, "first").await;
        friends
    }

    pub(super) fn directory(&self, friend: u8) -> PathBuf {
        self.root.path().join(friend.to_string())
    }

    /// Opens a peer whose events the caller reads.
    pub(super) async fn open<M: StateMachine>(&self, friend: u8, machine: M) -> Peer<M> {
        let transport = self.network.for_replica(key(friend));
        Peer::open(self.directory(friend), machine, key_pair(friend), transport).await.unwrap()
    }

    pub(super) async fn start(&mut self, friend: u8, chat: Chat) -> &Peer<Chat> {
        let peer = self.open(friend, chat).await;
        let screen = Arc::clone(self.screens.entry(friend).or_default());
        let events = peer.events(screen.lock().unwrap().cursor);
        self.running.insert(friend, (peer, tokio::spawn(show(events, screen))));
        self.peer(friend)
    }

    /// Lets friend 0 add a friend without a vote, who then joins.
    pub(super) async fn invite(&self, friend: u8) {
        tokio::time::timeout(PATIENCE, self.peer(0).add(key(friend))).await.unwrap().unwrap();
        self.join(friend).await;
    }

    /// Joins with an invitation from friend 0.
    pub(super) async fn join(&self, friend: u8) {
        let invitation = self.peer(0).invitation().await.unwrap().to_string().parse().unwrap();
        self.peer(friend).join_as(self.kind, &invitation, self.peer(0).voters()).await.unwrap();
    }

    pub(super) async fn stop(&mut self, friend: u8) {
        let (peer, showing) = self.running.remove(&friend).unwrap();
        peer.stop().await;
        showing.await.unwrap();
        self.screen(friend).health = None;
        self.disconnect(friend);
    }

    /// A stopped app refuses streams.
    pub(super) fn disconnect(&self, friend: u8) {
        drop(self.network.for_replica(key(friend)));
    }

    pub(super) async fn stop_all(mut self) {
        while let Some(friend) = self.running.keys().next().copied() {
            self.stop(friend).await;
        }
    }

    pub(super) fn peer(&self, friend: u8) -> &Peer<Chat> {
        &self.running[&friend].0
    }

    pub(super) fn screen(&self, friend: u8) -> MutexGuard<'_, Screen> {
        self.screens[&friend].lock().unwrap()
    }

    pub(super) async fn send(&self, friend: u8, command: Command) -> u64 {
        let sent = tokio::time::timeout(PATIENCE, self.peer(friend).send(command)).await;
        sent.unwrap_or_else(|_| panic!("friend {friend} cannot write: {:?}", self.screen(friend))).unwrap()
    }

    pub(super) async fn say(&self, friend: u8, text: &str) -> u64 {
        self.send(friend, Command::Say(text.into())).await
    }

    /// Waits until every running friend shows exactly these texts, and nothing unconfirmed.
    pub(super) async fn until_all_show(&self, texts: &[&str]) {
        for friend in self.running.keys() {
            until(&format!("friend {friend} shows {texts:?}"), || {
                let screen = self.screen(*friend);
                screen.rows.values().eq(texts) && screen.grey.is_empty()
            })
            .await;
        }
    }

    pub(super) async fn until_health(&self, friend: u8, is_expected: impl Fn(&Health) -> bool) {
        let holds = outvote_testkit::holds_within_async(PATIENCE, async || {
            self.screen(friend).health.as_ref().is_some_and(&is_expected)
        });
        assert!(holds.await, "friend {friend} has {:?}", self.screen(friend).health);
    }

    /// Lets these friends approve the proposal in which `leave` loses a vote and `join` gets one.
    pub(super) async fn approve(&self, voters: [u8; 2], leave: &[PublicKey], join: &[PublicKey]) {
        for voter in voters {
            let find = || {
                self.screen(voter)
                    .proposals
                    .iter()
                    .rfind(|one| one.leave == leave && one.join == join)
                    .cloned()
            };
            until("the proposal is known", || find().is_some()).await;
            self.peer(voter).approve(&find().unwrap()).unwrap();
        }
    }

    pub(super) async fn until_votes(&self, friend: u8) {
        let replica = self.peer(friend).replica().unwrap();
        until("the friend votes", || {
            replica.place().is_some_and(|me| replica.status().entered.contains(&me.0))
        })
        .await;
    }
}
