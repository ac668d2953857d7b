//! Tests how replicas list and protect the votes of a poll.

use super::town::{DAY_US, Town, committee, person, refused, text};
use outvote_chat::view::tally;
use outvote_chat::{
    ChatAnswer, ChatOperation, ChatQuestion, Content, EntryView, NEWEST_RULES, OLD_POLL_ENDING, PollChoice,
    PollContent, Vote, poll_digest,
};
use outvote_sdk::PublicKey;
use outvote_sdk::committee::{Committee, salt_with_rules_version};
use outvote_sdk::protocol::{Blob, BoundedVec, WallTime};

pub(crate) fn lift(deadline: u64) -> PollContent {
    let choices = [("Ada's car", 2), ("The train", 0)];
    let choices = choices.map(|(label, places)| PollChoice { label: label.into(), places });
    PollContent::new("Who needs a lift?".into(), choices.into(), Some(WallTime(deadline))).unwrap()
}

pub(crate) fn tagged(room: &str, notify: &[PublicKey], content: Vec<u8>) -> ChatOperation {
    let notify = BoundedVec::truncated(notify.to_vec());
    ChatOperation::PostContent { room: room.into(), notify, content: Blob::new(content).unwrap() }
}

/// Encodes a poll as the clients before rules version 12 did.
pub(crate) fn encode_as_released(poll: &PollContent, written: WallTime, salt: [u8; 16]) -> Vec<u8> {
    let trailing = poll.encode(written, salt).split_off(text(&poll.text()).encode().len());
    [text(&(poll.text() + OLD_POLL_ENDING)).encode(), trailing].concat()
}

fn open(town: &mut Town, room: &str, poll: &PollContent) -> Result<u64, String> {
    let operation = tagged(room, &[poll.tag()], encode_as_released(poll, WallTime(1), [9; 16]));
    town.act(&person(1), &operation).map(|answer| match answer {
        ChatAnswer::Posted { index, .. } => index,
        other => panic!("{other:?}"),
    })
}

fn vote(town: &mut Town, voter: u8, (room, poll): (&str, u64), choice: u8) -> Result<ChatAnswer, String> {
    let vote = Vote { poll, choice: Some(choice) };
    town.act(&person(voter), &tagged(room, &[vote.tag()], vote.encode()))
}

/// Returns the poll's entry, a page of votes, their total, and whether the poll is closed.
pub(crate) fn listed(
    town: &Town,
    reader: u8,
    (room, index): (&str, u64),
    after: u64,
) -> Result<(EntryView, Vec<EntryView>, u64, bool), String> {
    match town.ask_as(&person(reader), &ChatQuestion::Poll { room: room.into(), index, after })? {
        ChatAnswer::Poll { poll, votes, total, is_closed } => Ok((poll, votes, total, is_closed)),
        other => panic!("{other:?}"),
    }
}

fn certify(town: &mut Town, reader: u8, (room, index): (&str, u64)) -> Result<ChatAnswer, String> {
    town.act(&person(reader), &ChatOperation::CertifyPoll { room: room.into(), index })
}

// G76
#[test]
fn a_poll_needs_valid_content_that_matches_its_tag_and_a_deadline_within_a_year() {
    let mut town = Town::new();
    let now = town.sandbox.context.time.0;
    assert_eq!(refused(open(&mut town, "lobby", &lift(now + 367 * DAY_US))), "bad-poll");
    assert_eq!(refused(open(&mut town, "lobby", &lift(u64::MAX))), "bad-poll");
    let poll = lift(now + DAY_US);
    let encoded = poll.encode(WallTime(1), [9; 16]);
    let mut other_text = encoded.clone();
    other_text[12] ^= 1;
    let cases = [
        (poll.tag(), text(&poll.text()).encode()),
        (poll.tag(), other_text),
        (poll.tag(), vec![4; 300]),
        (lift(0).tag(), encoded),
    ];
    for (tag, content) in cases {
        assert_eq!(refused(town.act(&person(1), &tagged("lobby", &[tag], content))), "bad-poll");
    }
    assert!(town.entries(&person(1), "lobby").unwrap().is_empty());
    // A poll that has waited for the quorum past its deadline is kept.
    for deadline in [0, 1, now + 366 * DAY_US] {
        open(&mut town, "lobby", &lift(deadline)).unwrap();
    }
}

// G77, G79, G81
#[test]
fn votes_count_until_the_deadline_and_the_certified_digest_covers_exactly_them() {
    let mut town = Town::new();
    let deadline = town.sandbox.context.time.0 + DAY_US;
    let poll = ("lobby", open(&mut town, "lobby", &lift(deadline)).unwrap());
    vote(&mut town, 2, poll, 0).unwrap();
    town.say(&person(3), "lobby", &text("not a vote")).unwrap();
    assert_eq!(refused(certify(&mut town, 3, poll)), "poll-open");
    town.sandbox.context.time = WallTime(deadline - 1);
    vote(&mut town, 3, poll, 1).unwrap();
    assert!(!listed(&town, 1, poll, 0).unwrap().3);
    assert_eq!(refused(vote(&mut town, 1, poll, 0)), "poll-closed");

    let (entry, votes, total, is_closed) = listed(&town, 1, poll, 0).unwrap();
    let voters: Vec<_> = votes.iter().map(|vote| (vote.author.as_str(), vote.time_us < deadline)).collect();
    assert_eq!((voters, total, is_closed), (vec![("ben", true), ("eve", true)], 2, true));
    assert_eq!(listed(&town, 1, poll, votes[0].index).unwrap().1, votes[1..]);
    assert_eq!(listed(&town, 1, poll, u64::MAX).unwrap().1, []);
    let digest = votes.iter().fold(poll_digest(None, &entry), |digest, vote| poll_digest(Some(digest), vote));
    assert_eq!(certify(&mut town, 3, poll), Ok(ChatAnswer::PollCertified { digest }));
}

// G77
#[test]
fn a_vote_has_no_room_for_other_content_and_each_user_votes_at_most_fifty_times() {
    let mut town = Town::new();
    let poll = ("lobby", open(&mut town, "lobby", &lift(0)).unwrap());
    let good = Vote { poll: poll.1, choice: Some(0) };
    let abuse = Content::Reaction { index: poll.1, symbol: "rude words".into(), is_on: true };
    let cases = [
        tagged("lobby", &[good.tag()], [good.encode(), b"rude words".to_vec()].concat()),
        tagged("lobby", &[good.tag()], abuse.encode()),
        tagged("lobby", &[good.tag()], vec![5; 200]),
        tagged("lobby", &[good.tag()], Vote { poll: 7, ..good }.encode()),
        tagged("lobby", &[good.tag(), person(1).public_key()], good.encode()),
    ];
    for operation in cases {
        assert_eq!(refused(town.act(&person(2), &operation)), "bad-vote");
    }
    assert_eq!(refused(vote(&mut town, 2, poll, 2)), "bad-vote");
    assert_eq!(refused(vote(&mut town, 2, ("lobby", 99), 0)), "no-such-poll");
    for round in 0..50 {
        vote(&mut town, 2, poll, round % 2).unwrap();
    }
    assert_eq!(refused(vote(&mut town, 2, poll, 0)), "too-many");
    vote(&mut town, 3, poll, 0).unwrap();
    town.wait(1000 * DAY_US);
    assert_eq!(refused(certify(&mut town, 1, poll)), "poll-open");
}

// G78
#[test]
fn nobody_deletes_a_vote_or_edits_a_poll_and_deleting_the_poll_leaves_a_notice() {
    let mut town = Town::new();
    let poll = ("lobby", open(&mut town, "lobby", &lift(0)).unwrap());
    vote(&mut town, 2, poll, 0).unwrap();
    let before = listed(&town, 3, poll, 0).unwrap();
    for deleter in [1, 2] {
        assert_eq!(refused(town.hide(&person(deleter), "lobby", before.1[0].index)), "poll-is-final");
    }
    let edit = Content::Edit { index: poll.1, text: "Who pays?".into() };
    assert_eq!(refused(town.say(&person(1), "lobby", &edit)), "poll-is-final");
    assert_eq!(listed(&town, 3, poll, 0), Ok(before));

    town.hide(&person(1), "lobby", poll.1).unwrap();
    let notice = town.entries(&person(3), "lobby").unwrap().pop().unwrap();
    assert_eq!(Content::read(&notice.content), Some(Content::Hidden { index: poll.1 }));
    assert_eq!(refused(listed(&town, 3, poll, 0)), "no-such-poll");
    assert_eq!(refused(vote(&mut town, 3, poll, 0)), "no-such-poll");
    town.hide(&person(2), "lobby", poll.1 + 1).unwrap();
}

/// Returns the voters for each choice of a poll, as a client counts them.
fn counted(town: &Town, poll: (&str, u64)) -> Vec<String> {
    let (entry, votes, total, _) = listed(town, 1, poll, 0).unwrap();
    assert_eq!(total, votes.len() as u64);
    let content = PollContent::read(&entry.notify, &entry.content).unwrap();
    let names = |voters: &Vec<&EntryView>| {
        voters.iter().map(|vote| vote.author.as_str()).collect::<Vec<_>>().join(" ")
    };
    tally(&content, poll.1, &votes).iter().map(names).collect()
}

// G79, G82
#[test]
fn a_voter_who_leaves_or_is_removed_or_banned_frees_her_place_in_open_polls() {
    type Departure = fn(&mut Town, &str) -> Result<ChatAnswer, String>;
    let departures: [Departure; 3] = [
        |town, room| town.leave(&person(2), room),
        |town, room| town.remove(&person(1), room, &person(2)),
        |town, room| town.ban(&person(1), room, &person(2)),
    ];
    for depart in departures {
        for (version, room) in [(NEWEST_RULES, "attic"), (NEWEST_RULES, "lobby"), (10, "attic")] {
            let mut town = Town::with_rules(version);
            town.invite(&person(1), "attic", &person(2)).unwrap();
            let now = town.sandbox.context.time.0;
            let [closed, limited, unlimited] =
                [1, 3, 3].map(|days| (room, open(&mut town, room, &lift(now + days * DAY_US)).unwrap()));
            for (poll, choice) in [(closed, 0), (limited, 0), (unlimited, 1)] {
                vote(&mut town, 2, poll, choice).unwrap();
                vote(&mut town, 1, poll, choice).unwrap();
            }
            town.upgrade_through(version + 1..=NEWEST_RULES);
            town.wait(DAY_US);
            depart(&mut town, room).unwrap();
            assert_eq!(counted(&town, closed), ["ben ada", ""]);
            assert_eq!(counted(&town, limited), ["ada", ""]);
            assert_eq!(counted(&town, unlimited), ["", "ben ada"]);

            town.wait(2 * DAY_US);
            let (entry, votes, ..) = listed(&town, 1, limited, 0).unwrap();
            let digest =
                votes.iter().fold(poll_digest(None, &entry), |sum, vote| poll_digest(Some(sum), vote));
            assert_eq!(certify(&mut town, 1, limited), Ok(ChatAnswer::PollCertified { digest }));
        }
    }
}

// G91
#[test]
fn only_the_demos_lobby_refuses_a_copy_of_its_first_poll() {
    for demo in [true, false] {
        let genesis_salt = salt_with_rules_version([7; 32], NEWEST_RULES);
        let mut town = Town::of(Committee { genesis_salt, demo, ..committee() });
        town.register(&person(1), "ada").unwrap();
        town.register(&person(2), "ben").unwrap();
        town.say(&person(2), "lobby", &text("hello")).unwrap();
        let poll = lift(0);
        open(&mut town, "lobby", &poll).unwrap();
        let copy = town.act(&person(2), &tagged("lobby", &[poll.tag()], poll.encode(WallTime(2), [8; 16])));
        assert_eq!(copy.err().as_deref(), demo.then_some("poll-exists"));
        open(&mut town, "lobby", &lift(DAY_US)).unwrap();
    }
}

// G12, G13, G77
#[test]
fn an_outsider_learns_nothing_about_a_private_poll() {
    let mut town = Town::new();
    let index = open(&mut town, "attic", &lift(1)).unwrap();
    for poll in [("attic", index), ("attic", 99)] {
        assert_eq!(refused(listed(&town, 2, poll, 0)), "no-such-room");
        assert_eq!(refused(vote(&mut town, 2, poll, 0)), "not-a-member");
        assert_eq!(refused(certify(&mut town, 2, poll)), "not-a-member");
    }
    assert_eq!(refused(listed(&town, 77, ("lobby", 0), 0)), "invitation-needed");
}

// G3
#[test]
fn tags_mean_nothing_before_rules_version_10() {
    let mut town = Town::with_rules(9);
    let poll = ("lobby", open(&mut town, "lobby", &lift(1)).unwrap());
    vote(&mut town, 2, poll, 9).unwrap();
    assert_eq!(refused(listed(&town, 1, poll, 0)), "bad-operation");
    assert_eq!(refused(certify(&mut town, 1, poll)), "bad-operation");
    town.upgrade_through(10..=NEWEST_RULES);
    assert_eq!(refused(listed(&town, 1, poll, 0)), "no-such-poll");
    town.hide(&person(2), "lobby", poll.1 + 1).unwrap();
}

// G3, G80
#[test]
fn a_poll_needs_its_old_last_line_only_before_rules_version_12() {
    let mut town = Town::with_rules(11);
    let poll = lift(0);
    assert!(poll.text().ends_with("2. The train"));
    let operation = tagged("lobby", &[poll.tag()], poll.encode(WallTime(1), [9; 16]));
    assert_eq!(refused(town.act(&person(1), &operation)), "bad-poll");
    town.upgrade_through(12..=12);
    town.act(&person(1), &operation).unwrap();
}
