//! Friends who talk while too few voters are online.

use super::app::{FIRST, Friends, key, key_pair};
use crate::peers::{PATIENCE, until};
use outvote::peer::{CommandId, Event, Events, GroupKind, Message, Messages, Write};
use outvote::prelude::*;
use outvote::{Digest, KeyPair};
use outvote_client::{Outbox, RouteConnection};
use outvote_crypto::Sign;
use outvote_testkit::{holds_within_async, until_async};
use outvote_types::{Nonce, encode};
use std::collections::BTreeMap;
use std::fs;
use std::sync::{Arc, Mutex};
use tokio::task::JoinHandle;

type Chat = Messages<String, String>;

/// An app's database, which outlasts a restart together with its grey rows.
#[derive(Debug, Default)]
struct Database {
    cursor: Cursor,
    confirmed: BTreeMap<u64, String>,
    grey: Vec<(CommandId, String)>,
    conflicts: Vec<PublicKey>,
    problems: Vec<String>,
}

async fn store(
    mut events: Events<Chat, (String, PublicKey), Message<String>>,
    database: Arc<Mutex<Database>>,
) {
    while let Some(event) = events.next().await {
        let mut database = database.lock().unwrap();
        database.grey.retain(|(id, _)| !event.ended().contains(id));
        match event {
            Event::Data { rows, cursor, .. } => {
                let messages = rows.into_iter().filter_map(|(_, message)| message);
                database.confirmed.extend(messages.map(|one| (one.position, one.content.unwrap())));
                database.cursor = cursor;
            }
            Event::Unconfirmed { id, command: Write::Rows(rows), .. } => {
                if database.grey.iter().all(|(known, _)| *known != id) {
                    database.grey.push((id, rows[0].0.clone()));
                }
            }
            Event::Conflict { author, .. } => database.conflicts.push(author),
            Event::Health(_) | Event::Members(_) | Event::Tolerance { .. } => {}
            problem => database.problems.push(problem.to_string()),
        }
    }
}

struct Laptops {
    friends: Friends,
    awake: BTreeMap<u8, (Peer<Chat>, JoinHandle<()>)>,
    databases: [Arc<Mutex<Database>>; 5],
}

impl Laptops {
    async fn wake(&mut self, friend: u8) {
        let peer = self.friends.open(friend, Chat::new()).await;
        let database = Arc::clone(&self.databases[usize::from(friend)]);
        let events = peer.events(database.lock().unwrap().cursor);
        self.awake.insert(friend, (peer, tokio::spawn(store(events, database))));
    }

    async fn sleep(&mut self, friend: u8) {
        let (peer, storing) = self.awake.remove(&friend).unwrap();
        peer.stop().await;
        storing.await.unwrap();
        self.friends.disconnect(friend);
    }

    fn peer(&self, friend: u8) -> &Peer<Chat> {
        &self.awake[&friend].0
    }

    async fn say(&self, friend: u8, text: &str) {
        self.peer(friend).queue(Write::Rows(vec![(text.into(), Some(text.into()))])).await.unwrap();
    }

    /// Waits until every laptop that is awake shows exactly these messages.
    async fn until_all_show(&self, confirmed: &[&str], grey: &[&str]) {
        for friend in self.awake.keys() {
            let database = &self.databases[usize::from(*friend)];
            let holds = holds_within_async(PATIENCE, async || {
                let database = database.lock().unwrap();
                database.confirmed.values().eq(confirmed) && database.grey.iter().map(|row| &row.1).eq(grey)
            });
            assert!(holds.await, "friend {friend} has {database:?}");
            assert_eq!(database.lock().unwrap().problems, [""; 0]);
        }
    }
}

// U7, U9, U10
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn friends_who_meet_in_pairs_talk_and_their_words_are_confirmed_in_order_after_they_have_left() {
    let ada = 0;
    let ben = 1;
    let cy = 2;
    let dee = 3;
    let eve = 4;
    let friends = Friends::new(GroupKind::Byzantine);
    let mut laptops = Laptops { friends, awake: BTreeMap::new(), databases: Default::default() };
    for friend in 0..5 {
        laptops.wake(friend).await;
    }
    let cards: Vec<_> = (0..4).map(|voter| laptops.peer(voter).card()).collect();
    let invitation = laptops.peer(ada).found(&cards).await.unwrap();
    for friend in 1..5 {
        laptops.peer(friend).join(&invitation, (0..4).map(key)).await.unwrap();
    }
    laptops.peer(ada).add(key(eve)).await.unwrap();
    laptops.say(eve, "by day").await;
    let mut confirmed = vec!["by day"];
    laptops.until_all_show(&confirmed, &[]).await;
    let executed = |voter| *laptops.peer(voter).replica().unwrap().last_executed().borrow();
    until("every voter has the message", || (0..4).all(|voter| executed(voter) == executed(ada))).await;
    laptops.sleep(cy).await;
    laptops.sleep(dee).await;

    // Eve has no vote.
    let outbox = laptops.friends.directory(eve).join("data/outbox");
    let old_copy = fs::read(&outbox).unwrap();
    let mut grey = Vec::new();
    for (friend, text) in [(ada, "one"), (ben, "two"), (eve, "three"), (ada, "four"), (ben, "five")] {
        laptops.say(friend, text).await;
        grey.push(text);
        laptops.until_all_show(&confirmed, &grey).await;
    }

    // An old copy of her directory signs another command under the same number.
    laptops.sleep(eve).await;
    fs::write(&outbox, old_copy).unwrap();
    *laptops.databases[4].lock().unwrap() = Database::default();
    laptops.wake(eve).await;
    laptops.say(eve, "again").await;
    until("Ben is told", || laptops.databases[1].lock().unwrap().conflicts == [key(eve)]).await;
    laptops.sleep(eve).await;

    for (leaving, coming) in [(ada, cy), (ben, dee)] {
        laptops.sleep(leaving).await;
        laptops.wake(coming).await;
        laptops.until_all_show(&confirmed, &grey).await;
    }
    laptops.wake(ben).await;
    confirmed.append(&mut grey);
    laptops.until_all_show(&confirmed, &[]).await;
    laptops.wake(ada).await;
    laptops.wake(eve).await;
    confirmed.push("again");
    laptops.until_all_show(&confirmed, &[]).await;
    for friend in 0..5 {
        laptops.sleep(friend).await;
    }
}

/// Makes one call to a group's first voter, and returns its response.
async fn call<M: StateMachine>(voter: &Peer<M>, message: &[u8]) -> Option<String> {
    let client = voter.replica().unwrap().client_builder().connect_lazy().unwrap();
    let mut connection = RouteConnection::open(&client, ReplicaId(0)).await.unwrap();
    String::from_utf8(connection.call(message).await?).ok()
}

/// Returns true if the voter lists its commands to `caller`, for whom `signer` has signed.
async fn lists<M: StateMachine>(voter: &Peer<M>, caller: u8, signer: &KeyPair) -> bool {
    let replica = voter.replica().unwrap();
    let committee = &replica.committee().committee;
    let digest = Digest::of_parts(&[&committee.cluster_id().0, &committee.members[0].link_key.0]);
    let bytes = [b"outvote: list the unconfirmed v1.", &digest.0[..]].concat();
    let signature = Sign::sign(signer, bytes.as_slice().try_into().unwrap());
    let query = encode(&(1u8, key(caller), signature, None::<u64>, 0u64, Vec::<PublicKey>::new()));
    call(voter, &query).await.is_some()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_carries_and_lists_commands_only_for_members_and_only_if_the_rules_share_them() {
    let friends = Friends::new(GroupKind::CrashTolerant);
    let ada = Peer::open_alone(friends.directory(0), Chat::new(), key_pair(0)).await.unwrap();
    let cluster = ada.replica().unwrap().committee().committee.cluster_id();
    let signed_by = |author: u8| {
        let outbox =
            Outbox::new(friends.root.path().join(format!("{author}.outbox")), Arc::new(key_pair(author)));
        drop(outbox.store("no command").unwrap());
        encode(&(0u8, &outbox.sign_unexecuted(&cluster, Nonce(1)).unwrap().unwrap()[0]))
    };
    ada.add(key(1)).await.unwrap();
    until_async("a member gets a listing", PATIENCE, async || {
        lists(&ada, 1, &key_pair(1)).await.then_some(())
    })
    .await;
    assert!(!lists(&ada, 2, &key_pair(2)).await && !lists(&ada, 1, &key_pair(2)).await);
    assert_eq!(call(&ada, &signed_by(2)).await.unwrap(), "false");
    let genuine = signed_by(1);
    let mut forged = genuine.clone();
    *forged.last_mut().unwrap() ^= 1;
    assert_eq!(call(&ada, &forged).await.unwrap(), "false");
    assert_eq!(call(&ada, &genuine).await.unwrap(), "true");
    ada.remove(key(1)).await.unwrap();
    assert!(!lists(&ada, 1, &key_pair(1)).await);
    ada.stop().await;

    // A new group is closed before a quorum has ever written its list.
    let founder = friends.open(4, Chat::new()).await;
    let asleep = friends.open(5, Chat::new()).await;
    founder.found(&[founder.card(), asleep.card()]).await.unwrap();
    until_async("a voter gets a listing", PATIENCE, async || {
        lists(&founder, 5, &key_pair(5)).await.then_some(())
    })
    .await;
    assert!(!lists(&founder, 2, &key_pair(2)).await);
    founder.stop().await;
    asleep.stop().await;

    let private = Peer::open_alone(friends.directory(3), FIRST, key_pair(3)).await.unwrap();
    private.query(Cursor::START).await.unwrap();
    assert!(!lists(&private, 3, &key_pair(3)).await);
    private.stop().await;
}
