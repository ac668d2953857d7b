//! The days on which a messenger used to lose messages, refuse to start, or fall silent.

use super::app::{Command, FIRST, FIXED, Friends, key};
use crate::peers::{PATIENCE, until};
use outvote::committee::ReplicaId;
use outvote::peer::{GroupKind, PeerError};
use outvote::prelude::*;
use outvote::replica::Status;
use outvote::{Health, NodeDir};
use outvote_testkit::until_async;
use std::fs;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_friend_misses_no_change_although_the_others_have_erased_their_history() {
    let mut friends = Friends::found(GroupKind::Byzantine).await;
    let typo = friends.say(3, "tpyo").await;
    let regretted = friends.say(3, "regretted").await;
    friends.until_all_show(&["first", "tpyo", "regretted"]).await;
    friends.stop(3).await;
    friends.screen(3).rows.insert(u64::MAX, "from before Outvote".into());

    friends.say(0, "missed").await;
    friends.send(1, Command::Edit(typo, "typo".into())).await;
    friends.send(2, Command::Delete(regretted)).await;
    let replica = friends.peer(2).replica().unwrap();
    let missed = replica.last_executed().borrow().0 - 2;
    let client = replica.client_builder().connect().await.unwrap();
    for id in (0..3).map(ReplicaId) {
        until_async("the missed blocks are erased", PATIENCE, async || {
            Status::from_json(client.inspect(id, "status").await.ok()?)?
                .oldest_block
                .filter(|oldest| *oldest > missed)
        })
        .await;
    }

    friends.start(3, FIRST).await;
    let expected = ["first", "typo", "missed", "from before Outvote"];
    until("the friend has every change", || friends.screen(3).rows.values().eq(expected)).await;
    friends.stop_all().await;
}

// H33
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_restored_friend_keeps_her_key_and_everybody_starts_with_other_contacts() {
    let mut friends = Friends::found(GroupKind::Byzantine).await;
    let invitation = friends.peer(0).invitation().await.unwrap();
    let backup = friends.root.path().join("backup");
    friends.peer(2).back_up(&backup).await.unwrap();
    friends.stop(2).await;
    fs::remove_dir_all(friends.directory(2)).unwrap();
    // Her app starts on the new disk before she picks the backup.
    let unjoined = friends.start(2, FIRST).await.clone();
    let sending = tokio::spawn(async move { unjoined.send(Command::Say("early".into())).await });
    until_async("the command is stored", PATIENCE, async || friends.peer(2).pending().await.unwrap().pop())
        .await
        .unwrap();
    friends.stop(2).await;
    assert!(matches!(sending.await.unwrap(), Err(CallError::Postponed)));
    Peer::restore(friends.directory(2), FIRST, Some(backup)).await.unwrap();

    friends.stop(0).await;
    for friend in [2, 0] {
        friends.start(friend, FIRST).await.join(&invitation, [key(1)]).await.unwrap();
    }
    friends.say(2, "restored").await;
    friends.until_votes(2).await;
    assert_eq!(friends.peer(2).voters(), [0, 1, 2, 3].map(key));
    friends.stop(1).await;
    friends.say(3, "with her vote").await;
    friends.until_all_show(&["first", "early", "restored", "with her vote"]).await;
    friends.stop_all().await;
}

// E23
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn during_a_rolling_fix_every_screen_stays_current_and_explains_the_pause() {
    let mut friends = Friends::found(GroupKind::Byzantine).await;
    let long = "long".repeat(200);
    friends.until_all_show(&["first"]).await;

    // The first to update sees her friends' messages and her own.
    friends.stop(3).await;
    friends.start(3, FIXED).await;
    friends.say(0, &long).await;
    friends.say(3, "from the first to update").await;
    let mut texts = vec!["first", &long, "from the first to update"];
    friends.until_all_show(&texts).await;

    // Two against two.
    friends.stop(2).await;
    friends.start(2, FIXED).await;
    for friend in 0..4 {
        friends.until_health(friend, |health| matches!(health, Health::NeedsUpdate { needed: 1, .. })).await;
    }
    let named = friends.screen(0).health.clone().unwrap();
    assert!([[key(0), key(1)], [key(2), key(3)]].iter().any(|pair| pair == named.who()), "{named:?}");
    let ada = friends.peer(0).clone();
    let paused = tokio::spawn(async move { ada.send(Command::Say("during the pause".into())).await });

    friends.stop(1).await;
    friends.start(1, FIXED).await;
    texts.push("during the pause");
    friends.until_all_show(&texts).await;
    paused.await.unwrap().unwrap();
    friends.stop(0).await;
    friends.start(0, FIXED).await;
    let rejected = friends.peer(0).send(Command::Say(long.clone())).await;
    assert!(matches!(rejected, Err(CallError::Application(_))), "{rejected:?}");
    friends.say(0, "last").await;
    texts.push("last");
    friends.until_all_show(&texts).await;
    friends.until_health(3, |health| *health == Health::Writable).await;
    friends.stop_all().await;
}

// H21
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_friend_who_gives_up_her_vote_reads_and_writes_on_and_can_get_it_back() {
    let mut friends = Friends::found(GroupKind::Byzantine).await;
    friends.start(4, FIRST).await;
    friends.invite(4).await;
    friends.say(4, "without a vote").await;
    assert!(matches!(friends.peer(0).propose(&[key(4)], &[]), Err(PeerError::NotAVoter(_))));
    friends.peer(0).propose(&[key(3)], &[friends.peer(4).card()]).unwrap();
    friends.approve([1, 2], &[key(3)], &[key(4)]).await;
    let consensus_key = NodeDir::new(friends.directory(3)).consensus_key();
    until("the former voter's key is deleted", || !consensus_key.exists()).await;
    friends.say(3, "after leaving").await;
    friends.until_all_show(&["first", "without a vote", "after leaving"]).await;

    friends.stop(3).await;
    let card = friends.start(3, FIRST).await.card();
    friends.say(3, "after a restart").await;
    assert_eq!(friends.peer(3).voters(), [0, 1, 2, 4].map(key));
    friends.peer(4).propose(&[], &[card]).unwrap();
    friends.approve([0, 1], &[], &[key(3)]).await;
    friends.until_votes(3).await;
    // Five voters need four votes.
    friends.stop(1).await;
    friends.say(0, "with five voters").await;
    let texts = ["first", "without a vote", "after leaving", "after a restart", "with five voters"];
    friends.until_all_show(&texts).await;
    friends.stop_all().await;
}
