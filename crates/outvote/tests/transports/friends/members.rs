//! Who may read and write, how many faults a group tolerates, and what a voter reads alone.

use super::app::{Command, FIRST, Friends, Screen, key, key_pair};
use crate::peers::{PATIENCE, Peers, connect, until};
use outvote::peer::{GroupKind, Messages, PeerError};
use outvote::prelude::*;
use outvote::{Answer, Health, KeyFile, KeyRole, Mode, NodeDir};
use outvote_sdk::member_list::Change;
use outvote_testkit::until_async;
use std::sync::Arc;

/// Returns a client that ignores the peer's own caution, on the connections of `friend`.
async fn bare_client(friends: &Friends, friend: u8, user: u8) -> Client {
    let builder = friends.peer(friend).replica().unwrap().client_builder().identity(Arc::new(key_pair(user)));
    builder.connect_timeout(PATIENCE).execute_timeout(PATIENCE).connect().await.unwrap()
}

async fn assert_is_refused(client: &Client) {
    let chat = client.typed::<super::app::Chat>();
    let read = chat.query_latest(Cursor::START).await.map(drop);
    for result in [read, chat.execute(Command::Say("intruding".into())).await.map(drop)] {
        assert!(matches!(&result, Err(CallError::Rejected(why)) if why.code == "not-a-member"), "{result:?}");
    }
}

async fn until_members(friends: &Friends, friend: u8, expected: Option<&[u8]>) {
    let mut expected: Option<Vec<_>> = expected.map(|members| members.iter().copied().map(key).collect());
    expected.iter_mut().for_each(|keys| keys.sort());
    until("the members are known", || friends.screen(friend).members == expected).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn only_members_read_and_write_and_only_voters_change_the_list() {
    let mut friends = Friends::new(GroupKind::CrashTolerant);
    let ada = friends.start(0, FIRST).await.clone();
    ada.found(&[ada.card()]).await.unwrap();
    friends.say(0, "secret").await;
    until_members(&friends, 0, Some(&[0])).await;

    // Somebody has forwarded the invitation to Ben.
    friends.start(1, FIRST).await;
    friends.join(1).await;
    let early = friends.peer(1).queue(Command::Say("early".into())).await.unwrap();
    friends.until_health(1, |health| *health == Health::NotAMember).await;
    let ben = bare_client(&friends, 1, 1).await;
    assert_is_refused(&ben).await;
    assert!(friends.screen(1).rows.is_empty() && friends.screen(1).members.is_none());

    ada.add(key(1)).await.unwrap();
    early.output().await.unwrap();
    friends.until_all_show(&["secret", "early"]).await;
    until_members(&friends, 1, Some(&[0, 1])).await;
    assert!(matches!(friends.peer(1).add(key(2)).await, Err(PeerError::NotAVoter(_))));
    let cy = bare_client(&friends, 1, 2).await;
    for forged in [Change::Add, Change::Open].map(|change| change.encode(key(2), &[key(2)])) {
        let result = cy.execute(forged).await.map(|executed| executed.answer);
        assert!(!matches!(result, Ok(Answer::Done(_))), "{result:?}");
    }
    assert_is_refused(&cy).await;

    assert!(matches!(ada.remove(key(0)).await, Err(PeerError::HasVote(_))));
    ada.remove(key(1)).await.unwrap();
    friends.say(0, "without Ben").await;
    friends.until_health(1, |health| *health == Health::NotAMember).await;
    assert_is_refused(&bare_client(&friends, 1, 1).await).await;
    assert!(friends.screen(1).rows.values().eq(["secret", "early"]));

    ada.open_to_all().await.unwrap();
    until_members(&friends, 0, None).await;
    friends.until_all_show(&["secret", "early", "without Ben"]).await;
    ada.add(key(3)).await.unwrap();
    assert!(matches!(ada.remove(key(1)).await, Err(PeerError::Members(_))));
    ada.restrict_to(&[key(2)]).await.unwrap();
    until_members(&friends, 0, Some(&[0, 2])).await;
    friends.until_health(1, |health| *health == Health::NotAMember).await;
    friends.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_group_tolerates_a_liar_from_its_fourth_voter_on_and_a_voter_reads_alone() {
    let mut friends = Friends::new(GroupKind::CrashTolerant);
    let mut cards = Vec::new();
    for friend in 0..4 {
        cards.push(friends.start(friend, FIRST).await.card());
    }
    let invitation = friends.peer(0).found(&cards[..3]).await.unwrap();
    let misled = friends.peer(3).join(&invitation, (0..4).map(key)).await;
    assert!(matches!(misled, Err(PeerError::OtherKind(GroupKind::CrashTolerant))), "{misled:?}");
    for friend in 1..4 {
        friends.peer(friend).join(&invitation, (0..3).map(key)).await.unwrap();
    }
    friends.say(1, "among three").await;
    until("the tolerance is known", || friends.screen(0).tolerance == [3, 0, 1]).await;

    friends.peer(0).propose(&[], &cards[3..]).unwrap();
    until("the proposal is known", || !friends.screen(1).proposals.is_empty()).await;
    let proposal = friends.screen(1).proposals[0].clone();
    assert_eq!(proposal.mode, Some(Mode::Byzantine));
    friends.peer(1).approve(&proposal).unwrap();
    for friend in 0..4 {
        until("the group tolerates a liar", || friends.screen(friend).tolerance == [4, 1, 1]).await;
    }
    friends.say(3, "among four").await;
    friends.until_all_show(&["among three", "among four"]).await;
    until_members(&friends, 3, Some(&[0, 1, 2, 3])).await;
    assert!(matches!(friends.peer(0).propose(&[key(3)], &[]), Err(PeerError::Change(_))));

    // A lying voter cannot lock another voter out for good.
    let link_key = KeyFile::load(&NodeDir::new(friends.directory(1)).link_key(), KeyRole::Link).unwrap();
    let liar = connect(friends.peer(1).replica().unwrap().client_builder()).await;
    let liar = liar.open(Arc::new(link_key), None).await.unwrap();
    liar.execute(Change::Replace.encode(key(1), &[])).await.unwrap();
    let dee = friends.peer(3);
    until_async("Dee is a member again", PATIENCE, async || dee.query(Cursor::START).await.ok()).await;
    liar.execute(Change::Remove.encode(key(1), &[key(3)])).await.unwrap();
    dee.query(Cursor::START).await.unwrap();

    // Dee's replica has every block when the others fall asleep, but her database is empty.
    let executed = |friend| *friends.peer(friend).replica().unwrap().last_executed().borrow();
    let latest = (0..4).map(executed).max().unwrap();
    until("Dee has executed everything", || executed(3) >= latest).await;
    for friend in 0..4 {
        friends.stop(friend).await;
    }
    *friends.screen(3) = Screen::default();
    friends.start(3, FIRST).await;
    friends.until_all_show(&["among three", "among four"]).await;
    // Nothing leaves a device that is alone.
    let queued = friends.peer(3).queue(Command::Say("regretted".into())).await.unwrap();
    assert!(friends.peer(3).cancel(queued.id()).await.unwrap());
    friends.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn one_replica_alone_cannot_give_a_list_to_a_cluster_that_has_none() {
    let mut servers = Peers::new(4, Mode::Byzantine);
    for index in 0..4 {
        servers.start(index, FIRST.into_application()).await;
    }
    let client = servers.client(servers.network.clone()).await;
    let request = async |index: usize, change: Change| {
        let link_key = KeyFile::load(&servers.home(index).link_key(), KeyRole::Link).unwrap();
        let session = client.open(Arc::new(link_key), None).await.unwrap();
        session.execute(change.encode(key(0), &[])).await.unwrap();
    };
    for change in [Change::Open, Change::Replace, Change::Add] {
        request(0, change).await;
    }
    client.typed::<super::app::Chat>().execute(Command::Say("still open".into())).await.unwrap();
    request(1, Change::Replace).await;
    assert_is_refused(&client).await;
    servers.stop_all().await;
}

// E17
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_cluster_that_started_without_a_list_rejects_a_change_as_release_0_2_does() {
    let mut servers = Peers::new(4, Mode::Byzantine);
    for index in 0..4 {
        servers.start(index, Messages::<u64, String>::new().into_application()).await;
    }
    let client = servers.client(servers.network.clone()).await;
    let link_key = KeyFile::load(&servers.home(0).link_key(), KeyRole::Link).unwrap();
    let session = client.open(Arc::new(link_key), None).await.unwrap();
    for change in [Change::Add, Change::Remove, Change::Replace, Change::Open] {
        let executed = session.execute(change.encode(key(0), &[])).await.unwrap();
        assert_eq!(executed.answer, Messages::<u64, String>::malformed());
    }
    servers.stop_all().await;
}
