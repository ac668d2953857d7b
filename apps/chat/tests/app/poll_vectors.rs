//! Tests the formats and the counting of polls, and the formats of profiles and read marks. The web
//! app's tests read the same vectors.

use crate::common::hex;
use crate::rules::polls::{encode_as_released, lift};
use crate::rules::town::person;
use crate::views::{entry, kept};
use outvote_chat::view::{Item, Timeline, tally};
use outvote_chat::{
    Change, ChatAnswer, ChatOperation, ChatQuestion, Content, EntryView, Mark, OLD_POLL_ENDING, PollChoice,
    PollContent, PollError, ProfileView, Vote, poll_digest,
};
use outvote_sdk::Digest;
use outvote_sdk::protocol::{Blob, Domain, WallTime, encode};
use serde_json::json;

const DEADLINE_US: u64 = 4_000_000_000_000;

fn poll_entry(poll: &PollContent) -> EntryView {
    let content = encode_as_released(poll, WallTime(7), [9; 16]);
    EntryView { notify: vec![poll.tag()], content, ..entry(5, 1, &Content::text("")) }
}

fn votes(choices: &[(u8, Option<u8>)]) -> Vec<EntryView> {
    let vote = |(index, (author, choice)): (u64, &(u8, Option<u8>))| {
        let vote = Vote { poll: 5, choice: *choice };
        EntryView {
            notify: vec![vote.tag()],
            content: vote.encode(),
            ..entry(index, *author, &Content::text(""))
        }
    };
    (6..).zip(choices).map(vote).collect()
}

fn with_last(mut votes: Vec<EntryView>, change: impl FnOnce(&mut EntryView)) -> Vec<EntryView> {
    change(votes.last_mut().unwrap());
    votes
}

/// Adds the notice of a change that Eve has made to Ada's membership.
fn with_notice(mut votes: Vec<EntryView>, change: Change, until: u64) -> Vec<EntryView> {
    let ada = &votes[0];
    let notice =
        Content::Changed { person: ada.key, name: ada.author.clone(), change, until: WallTime(until) };
    votes.push(entry(6 + votes.len() as u64, 3, &notice));
    votes
}

// G79, G81, G82
#[test]
fn counting_matches_the_test_vectors() {
    let poll = lift(DEADLINE_US);
    let car = Some(0);
    let train = Some(1);
    let changed = || votes(&[(1, car), (1, train)]);
    let full = || votes(&[(1, car), (2, car)]);
    let cases = [
        ("nobody has voted", votes(&[]), ["", ""]),
        ("the order decides", votes(&[(3, car), (1, car), (2, car)]), ["eve ada ben", ""]),
        ("the last vote counts", changed(), ["", "ada"]),
        ("a repeated vote keeps its position", votes(&[(1, car), (2, car), (1, car)]), ["ada ben", ""]),
        ("the rest move up", votes(&[(1, car), (2, car), (3, car), (1, None)]), ["ben eve", ""]),
        (
            "a returning voter queues again",
            votes(&[(1, car), (2, car), (1, train), (1, car)]),
            ["ben ada", ""],
        ),
        ("an unknown choice is ignored", votes(&[(1, car), (1, Some(2))]), ["ada", ""]),
        (
            "a vote just in time counts",
            with_last(changed(), |vote| vote.time_us = DEADLINE_US - 1),
            ["", "ada"],
        ),
        ("a late vote is ignored", with_last(changed(), |vote| vote.time_us = DEADLINE_US), ["ada", ""]),
        ("a vote without a tag is ignored", with_last(changed(), |vote| vote.notify.clear()), ["ada", ""]),
        ("a vote for another poll is ignored", with_last(changed(), |vote| vote.content[1] = 4), ["ada", ""]),
        ("a longer vote is ignored", with_last(changed(), |vote| vote.content.push(1)), ["ada", ""]),
        ("leaving frees a place", with_notice(full(), Change::Left, 0), ["ben", ""]),
        ("a removal frees a place", with_notice(full(), Change::Removed, 0), ["ben", ""]),
        ("a ban frees a place", with_notice(full(), Change::Banned, DEADLINE_US), ["ben", ""]),
        ("a vote for an unlimited choice stays", with_notice(changed(), Change::Left, 0), ["", "ada"]),
    ];
    let opened = poll_entry(&poll);
    let cases = cases.map(|(name, votes, expected)| {
        let names = |voters: &Vec<&EntryView>| voters.iter().map(|vote| vote.author.clone()).collect();
        let voters: Vec<Vec<String>> = tally(&poll, 5, &votes).iter().map(names).collect();
        assert_eq!(voters.iter().map(|names| names.join(" ")).collect::<Vec<_>>(), expected, "{name}");
        let digest = votes.iter().fold(poll_digest(None, &opened), |sum, vote| poll_digest(Some(sum), vote));
        let votes: Vec<_> = votes.iter().map(|vote| hex(&encode(vote))).collect();
        json!({"name": name, "votes": votes, "voters": voters, "digest": digest.to_hex()})
    });
    let made = json!({
        "question": poll.question(),
        "choices": poll.choices().iter().map(|one| json!([one.label, one.places])).collect::<Vec<_>>(),
        "deadline_us": DEADLINE_US,
        "text": poll.text() + OLD_POLL_ENDING,
        "entry": opened,
        "encoded_entry": hex(&encode(&opened)),
        "cases": cases,
        "query": hex(&ChatQuestion::Poll { room: "lobby".into(), index: 5, after: 6 }.encode()),
        "response": hex(&encode(&ChatAnswer::Poll { poll: opened, votes: changed(), total: 2, is_closed: true })),
        "certify": hex(&ChatOperation::CertifyPoll { room: "lobby".into(), index: 5 }.encode()),
    });
    assert_eq!(kept("polls.json", &made), made);
}

// G80
#[test]
fn an_empty_or_endless_poll_gets_an_error_that_names_its_fault() {
    let new = |question: &str, labels: &[&str], places| {
        let choices = labels.iter().map(|label| PollChoice { label: (*label).into(), places }).collect();
        PollContent::new(question.into(), choices, None).map(drop)
    };
    let numbers: Vec<_> = (0..13).map(|number| number.to_string()).collect();
    let numbers: Vec<_> = numbers.iter().map(String::as_str).collect();
    for question in ["", " \u{3000}", "two\nlines", &"?".repeat(501)] {
        assert_eq!(new(question, &["a", "b"], 0), Err(PollError::Question));
    }
    for labels in [&[][..], &["a"], &numbers] {
        assert_eq!(new("?", labels, 0), Err(PollError::ChoiceCount));
    }
    for label in ["", " ", "a\n3. b", &"x".repeat(201)] {
        assert_eq!(new("?", &["a", label], 0), Err(PollError::Label));
    }
    assert_eq!(new("?", &["a", "a"], 0), Err(PollError::RepeatedLabel));
    assert_eq!(new("?", &["a", "b"], 1001), Err(PollError::Places));
    assert_eq!(new(&"?".repeat(500), &numbers[1..], 1000), Ok(()));
}

// G78, G80
#[test]
fn the_timeline_shows_a_poll_without_its_edits_votes_or_tag() {
    let poll = lift(0);
    let opened = poll_entry(&poll);
    assert_eq!(PollContent::read(&opened.notify, &opened.content), Some(poll.clone()));
    assert!(
        (0..opened.content.len())
            .all(|end| PollContent::read(&opened.notify, &opened.content[..end]).is_none())
    );
    let edit = entry(9, 1, &Content::Edit { index: 5, text: "Who pays?".into() });
    let disguised = entry(11, 1, &Content::Edit { index: 10, text: "rude words".into() });
    let disguised = EntryView { notify: vec![Vote { poll: 5, choice: None }.tag()], ..disguised };
    let mut timeline = Timeline::default();
    [opened, edit, entry(10, 1, &Content::text("hello")), disguised]
        .into_iter()
        .chain(votes(&[(2, Some(0))]))
        .for_each(|entry| timeline.take(entry));
    let [Item::Message(message), Item::Message(other)] = &timeline.items().collect::<Vec<_>>()[..] else {
        panic!()
    };
    assert_eq!(
        (&message.text, message.reactions.len(), message.notify.len()),
        (&(poll.text() + OLD_POLL_ENDING), 0, 0)
    );
    assert_eq!(other.text, "hello");
}

// G83, U28, U33
#[test]
fn profiles_and_read_marks_match_the_test_vectors() {
    let cluster = Digest([7; 32]);
    let clients = Domain::clients(&cluster);
    let user = person(1).public_key();
    let mark = Mark {
        device: person(2).public_key(),
        user,
        room: "lobby".into(),
        time: WallTime(DEADLINE_US),
        next: 12,
        waiting: Some((1 << 52) + 5),
        is_shared: true,
        is_typing: false,
    };
    let signed = mark.sign(&person(2), &clients);
    assert_eq!(Mark::verify(&signed, &clients), Some(mark.clone()));
    assert_eq!(Mark::verify(&signed, &Domain::clients(&Digest::ZERO)), None);
    assert_eq!(Mark::verify(&mark.sign(&person(1), &clients), &clients), None);
    let picture = vec![0xff, 0xd8, 0xff];
    let profile = ProfileView {
        revision: 3,
        key: user,
        name: "ada".into(),
        display_name: "Ada L.".into(),
        picture: Some(Digest::of(&picture)),
        shares_reading: false,
    };
    let change = ChatOperation::SetProfile {
        display_name: Some("Ada L.".into()),
        picture: Blob::new(picture.clone()),
        shares_reading: Some(false),
    };
    let made = json!({
        "cluster": cluster.to_hex(),
        "user": user.to_hex(),
        "device_seed": hex(&[2; 32]),
        "mark": hex(&signed),
        "set_profile": hex(&change.encode()),
        "profiles_query": hex(&ChatQuestion::Profiles { after: 2 }.encode()),
        "profiles_response": hex(&encode(&ChatAnswer::Profiles { profiles: vec![profile], newest: 3 })),
        "picture_query": hex(&ChatQuestion::Picture { person: user }.encode()),
        "picture_response": hex(&encode(&ChatAnswer::Picture { bytes: picture })),
    });
    assert_eq!(kept("profiles.json", &made), made);
}
