//! Tests polls and profiles together with encrypted rooms and multiple devices.

use super::client::{Device, den};
use crate::rules::polls::{lift, listed, tagged};
use crate::rules::profiles::{named, profiles};
use crate::rules::town::{Town, person, refused};
use outvote_chat::sealed::FROM_NOW_ON;
use outvote_chat::{Access, ChatAnswer, ChatQuestion, Content, Vote};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::WallTime;

fn post(town: &mut Town, device: &Device, tag: PublicKey, plain: &[u8]) -> Result<u64, String> {
    let (number, key) = device.room_keys.last_key_value().unwrap();
    let content = key.seal(&device.checked.key(*number).unwrap().id, &device.keys(), plain).unwrap();
    town.act(&device.keys(), &tagged("den", &[tag], content)).map(|answer| match answer {
        ChatAnswer::Posted { index, .. } => index,
        other => panic!("{other:?}"),
    })
}

// G76, G77, G78
#[test]
fn replicas_list_and_protect_encrypted_votes_whose_size_reveals_no_choice() {
    let (mut town, [ada, ..]) = den();
    let poll = lift(0);
    let index = post(&mut town, &ada, poll.tag(), &poll.encode(WallTime(1), [9; 16])).unwrap();
    let tag = Vote { poll: index, choice: None }.tag();
    for choice in [Some(0), Some(1), None] {
        post(&mut town, &ada, tag, &Vote { poll: index, choice }.encode()).unwrap();
    }
    assert_eq!(refused(post(&mut town, &ada, tag, &[2; 65])), "bad-vote");
    let plain = tagged("den", &[tag], Vote { poll: index, choice: Some(0) }.encode());
    assert_eq!(refused(town.act(&person(1), &plain)), "text-not-sealed");
    let (_, votes, ..) = listed(&town, 1, ("den", index), 0).unwrap();
    assert_eq!(votes.iter().map(|vote| vote.content.len()).collect::<Vec<_>>(), [277; 3]);
    assert_eq!(refused(town.hide(&person(1), "den", votes[0].index)), "poll-is-final");
}

// G77
#[test]
fn an_encrypted_vote_needs_its_polls_key_however_old_that_is() {
    let (mut town, [mut ada, ben, _]) = den();
    let poll = lift(0);
    let index = post(&mut town, &ada, poll.tag(), &poll.encode(WallTime(1), [9; 16])).unwrap();
    let vote = Vote { poll: index, choice: Some(0) };
    let with_polls_key = ada.clone();
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    town.leave(&person(2), "den").unwrap();
    ada.rotate(&mut town).unwrap();
    assert_eq!(refused(post(&mut town, &ada, vote.tag(), &vote.encode())), "bad-vote");
    post(&mut town, &with_polls_key, vote.tag(), &vote.encode()).unwrap();
    // The old key is good for nothing else.
    let message = Content::text("hello").encode();
    assert_eq!(refused(post(&mut town, &with_polls_key, vote.tag(), &message)), "key-outdated");
}

// G77
#[test]
fn a_poll_from_before_its_rooms_encryption_takes_no_encrypted_vote() {
    let mut town = Town::new();
    let mut ada = Device::first(&person(1), "den");
    ada.wake(&mut town).unwrap();
    town.create(&person(1), "den", Access::InviteOnly).unwrap();
    let poll = lift(0);
    town.act(&person(1), &tagged("den", &[poll.tag()], poll.encode(WallTime(1), [9; 16]))).unwrap();
    ada.rotate(&mut town).unwrap();
    let vote = Vote { poll: 0, choice: Some(0) };
    assert_eq!(refused(post(&mut town, &ada, vote.tag(), &vote.encode())), "bad-vote");
}

// G36, G83
#[test]
fn a_second_device_changes_its_users_profile_until_it_is_revoked() {
    let (mut town, [mut ada, ..]) = den();
    let phone = ada.list(&mut town, [50; 32], false).unwrap();
    let code = ada.list(&mut town, [51; 32], true).unwrap();
    town.act(&phone.keys(), &named("Ada L.")).unwrap();
    assert_eq!(profiles(&town, 0)[0].key, ada.person);
    ada.strike_off(&mut town, phone.key).unwrap();
    for key in [phone.keys(), code.keys()] {
        assert!(town.act(&key, &named("Thief")).is_err());
        assert_eq!(refused(town.ask_as(&key, &ChatQuestion::Profiles { after: 0 })), "revoked");
    }
    assert_eq!(profiles(&town, 0)[0].display_name, "Ada L.");
}
