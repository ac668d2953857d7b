//! Joining a group, waiting for it, and catching its liars.

use super::app::{Command, FIRST, Friends, key, key_pair};
use crate::peers::{PATIENCE, until};
use outvote::committee::{Member, MemberEntry, Parameters};
use outvote::peer::{Card, GroupKind, Invitation, PeerError};
use outvote::prelude::*;
use outvote::transport::{MemoryTransport, key_address};
use outvote::{CommitteeFile, Health, Mode};
use outvote_testkit::until_async;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_peer_joins_only_a_group_with_the_expected_kind_and_one_vote_for_each_friend() {
    let mut friends = Friends::new(GroupKind::Byzantine);
    let mut cards = Vec::new();
    for friend in 0..6 {
        cards.push(friends.start(friend, FIRST).await.card());
    }
    assert_eq!(cards[1].key(), key(1));
    assert!(matches!(cards[1].to_string()[1..].parse::<Card>(), Err(PeerError::InvalidText)));
    let invited = friends.peer(1);
    friends.until_health(1, |health| *health == Health::NotJoined).await;
    assert!(matches!(
        friends.peer(0).found_as(GroupKind::Byzantine, &cards[..3]).await,
        Err(PeerError::TooFewCards(3))
    ));
    let honest = friends.peer(0).found(&cards[..4]).await.unwrap();
    let demo = friends.peer(5).found_as(GroupKind::Demo, &cards[..4]).await.unwrap();
    assert!(matches!(invited.join(&demo, (0..4).map(key)).await, Err(PeerError::OtherKind(GroupKind::Demo))));
    assert!(
        matches!(invited.join(&honest, (0..3).map(key)).await, Err(PeerError::UnknownVoter(who)) if who == key(3))
    );
    assert!(
        matches!(invited.join(&honest, (0..5).map(key)).await, Err(PeerError::NotAVoter(who)) if who == key(4))
    );
    // The founder puts another friend's key on one of the replicas.
    let forged: Invitation = honest.to_string().replace(&key(3).to_hex(), &key(4).to_hex()).parse().unwrap();
    assert!(matches!(invited.join(&forged, [0, 1, 2, 4].map(key)).await, Err(PeerError::UnknownVoter(_))));

    let open = |name: &str, owner| {
        Peer::open(friends.root.path().join(name), FIRST, key_pair(owner), MemoryTransport::new())
    };
    let second = open("second", 0).await.unwrap();
    let doubled = [second.card(), cards[0].clone(), cards[1].clone(), cards[2].clone()];
    assert!(matches!(second.found(&doubled).await, Err(PeerError::TwoVotes(who)) if who == key(0)));
    // A card names a friend who has not signed it, as its link key.
    let text = cards[5].to_string();
    let unsigned: Card = text.replace(text.split('@').nth(1).unwrap(), &key(3).to_hex()).parse().unwrap();
    let mixed = [second.card(), cards[1].clone(), cards[2].clone(), unsigned.clone()];
    assert!(matches!(second.found(&mixed).await, Err(PeerError::UnknownVoter(who)) if who == key(3)));
    let proposed = friends.peer(0).propose(&[], &[unsigned]);
    assert!(matches!(proposed, Err(PeerError::UnknownVoter(who)) if who == key(3)));
    // The founder keeps every vote, under its friends' keys, and invites a friend without a vote.
    let members = (0..4).map(|friend| MemberEntry {
        member: Member { consensus_key: key(100 + friend), link_key: key(friend) },
        address: key_address(&key(friend)),
    });
    let stolen =
        CommitteeFile::create_in(Mode::Byzantine, members.collect(), [7; 32], false, Parameters::default());
    let stolen: Invitation = stolen.unwrap().to_toml().parse().unwrap();
    let joined = friends.peer(4).join(&stolen, (0..4).map(key)).await;
    assert!(matches!(joined, Err(PeerError::UnknownVoter(who)) if who == key(0)), "{joined:?}");
    second.stop().await;
    assert!(matches!(open("second", 1).await, Err(PeerError::OtherKey(owner)) if owner == key(0)));
    assert!(matches!(open("0", 0).await, Err(PeerError::Replica(_))), "the directory is in use");

    invited.join(&honest, (0..4).map(key)).await.unwrap();
    assert!(matches!(invited.join(&demo, (0..4).map(key)).await, Err(PeerError::OtherGroup)));
    assert!(invited.lie(Some(Lie::Equivocate)).await.is_err());
    friends.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn with_two_voters_asleep_a_friend_reads_learns_who_is_missing_and_loses_no_command() {
    let mut friends = Friends::found(GroupKind::Byzantine).await;
    friends.until_all_show(&["first"]).await;
    friends.peer(0).add(key(4)).await.unwrap();
    friends.stop(2).await;
    friends.stop(3).await;
    friends.start(4, FIRST).await;
    friends.join(4).await;
    friends.until_all_show(&["first"]).await;
    let missing = Health::NeedsOnline { who: vec![key(2), key(3)], needed: 1 };
    friends.until_health(4, |health| *health == missing).await;

    let eve = friends.peer(4).clone();
    let sending = tokio::spawn(async move { eve.send(Command::Say("late".into())).await });
    until_async("the command is stored", PATIENCE, async || friends.peer(4).pending().await.unwrap().pop())
        .await
        .unwrap();
    friends.stop(4).await;
    assert!(matches!(sending.await.unwrap(), Err(CallError::Postponed)));
    assert_eq!(friends.start(4, FIRST).await.pending().await.unwrap(), [Ok(Command::Say("late".into()))]);
    friends.start(3, FIRST).await;
    friends.say(4, "later").await;
    friends.until_all_show(&["first", "late", "later"]).await;
    friends.until_health(4, |health| *health == Health::Writable).await;
    friends.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn voters_and_a_friend_without_a_vote_get_the_proof_against_a_liar() {
    let mut friends = Friends::found(GroupKind::Demo).await;
    friends.peer(2).lie(Some(Lie::Equivocate)).await.unwrap();
    friends.say(1, "despite the liar").await;
    for friend in [0, 1, 3] {
        until("the voter has the proof", || friends.screen(friend).liars == [key(2)]).await;
    }
    until("the liar knows that her vote is gone", || friends.screen(2).has_lost_vote).await;
    friends.start(4, FIRST).await;
    friends.invite(4).await;
    until("the friend has the proof", || friends.screen(4).liars == [key(2)]).await;
    assert!([0, 1, 3, 4].iter().all(|friend| !friends.screen(*friend).has_lost_vote));
    friends.peer(2).lie(Some(Lie::CorruptAnswers)).await.unwrap();
    friends.say(4, "despite false responses").await;
    friends.until_all_show(&["first", "despite the liar", "despite false responses"]).await;
    friends.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_stream_says_that_a_command_waits_although_the_voters_report_no_obstacle() {
    let mut friends = Friends::found(GroupKind::Demo).await;
    friends.start(4, FIRST).await;
    friends.invite(4).await;
    friends.until_all_show(&["first"]).await;
    friends.stop(3).await;
    // This voter answers clients, but hears of nothing to vote on.
    let liar = friends.peer(2).replica().unwrap();
    let members = &liar.committee().committee.members;
    liar.demo().cut_off(members.iter().map(|member| member.consensus_key).collect());

    let mut queued = Vec::new();
    for friend in [0, 4] {
        queued.push(friends.peer(friend).queue(Command::Say("waits".into())).await.unwrap());
    }
    for friend in [0, 4] {
        friends.until_health(friend, |health| *health == Health::NoResponse).await;
    }
    liar.demo().cut_off(Vec::new());
    for command in queued {
        tokio::time::timeout(PATIENCE, command.output()).await.unwrap().unwrap();
    }
    for friend in [0, 4] {
        friends.until_health(friend, |health| *health == Health::Writable).await;
    }
    friends.stop_all().await;
}
