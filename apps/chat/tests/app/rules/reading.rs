//! Tests that reading a private room requires a member's signature, which is valid for one query
//! and a short time.

use super::town::{Town, committee, person, refused, text};
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion, Content, ReadMark};
use outvote_sdk::PublicKey;
use outvote_sdk::committee::Committee;
use outvote_sdk::keys::Signature;
use outvote_sdk::protocol::{Blob, BoundedVec, Sequence, WallTime};
use outvote_sdk::unstable::statements::Members;

const MINUTE_US: u64 = 60_000_000;

fn attic() -> String {
    "attic".into()
}

/// Every query about a room, each claiming to come from a member.
fn queries(name: &str, reader: PublicKey) -> Vec<ChatQuestion> {
    let reader = Some(reader);
    let room = || name.to_string();
    vec![
        ChatQuestion::Room { room: room() },
        ChatQuestion::Members { room: room(), reader, after: None, limit: 0 },
        ChatQuestion::History { room: room(), before: None, after: None, limit: 0, reader },
        ChatQuestion::Head { room: room() },
        ChatQuestion::IndexAt { room: room(), sequence: Sequence(1) },
        ChatQuestion::Entries { room: room(), before: None, after: None, limit: 0 },
        ChatQuestion::Updates { room: room(), from: 0 },
        ChatQuestion::People { room: room(), after: None, limit: 0 },
        ChatQuestion::Summary { mark: ReadMark { room: room(), next: 0 } },
    ]
}

fn town() -> Town {
    let mut town = Town::new();
    let ada = person(1);
    let ben = person(2);
    town.invite(&ada, "attic", &ben).unwrap();
    town.say(&ada, "attic", &text("a secret")).unwrap();
    town
}

// G12
// Faults: F-W10, F-W12, F-K14
#[test]
fn claiming_a_members_key_without_its_signature_reads_nothing() {
    let mut town = town();
    let ada = person(1);
    let ben = person(2);
    let eve = person(3);
    let clients = Members::of(&committee()).clients;
    let told = |query: &ChatQuestion| {
        let signed = query.signed(&eve, &clients, town.sandbox.context.time);
        [query, &signed].map(|query| format!("{:?}", town.sandbox.query(&query.encode())))
    };
    // A closed room reads like none.
    let none = queries("nowhere", ada.public_key());
    for (query, none) in queries("attic", ada.public_key()).iter().zip(&none) {
        assert_eq!(told(query), told(none).map(|none| none.replace("nowhere", "attic")));
        assert_eq!(refused(town.ask(query)), "no-such-room", "{query:?}");
        assert!(town.ask_as(&ben, query).is_ok(), "{query:?}");
    }
    town.remove(&ada, "attic", &ben).unwrap();
    for query in queries("attic", ada.public_key()) {
        assert_eq!(refused(town.ask_as(&ben, &query)), "no-such-room", "{query:?}");
    }
    let list = ChatQuestion::Rooms { as_key: Some(ada.public_key()), after: None, limit: 0 };
    for (answer, count) in
        [(town.ask(&list), 1), (town.ask_as(&eve, &list), 1), (town.ask_as(&ada, &list), 2)]
    {
        let Ok(ChatAnswer::Rooms { rooms, .. }) = answer else { panic!("rooms are listed") };
        assert_eq!(rooms.len(), count);
    }
}

// G12
// Faults: F-K15
#[test]
fn a_signature_is_valid_for_one_query_user_and_cluster() {
    let town = town();
    let ada = person(1);
    let eve = person(3);
    let clients = Members::of(&committee()).clients;
    let elsewhere = Members::of(&Committee { genesis_salt: [9; 32], ..committee() }).clients;
    let now = town.sandbox.context.time;
    let wanted = ChatQuestion::Entries { room: attic(), before: None, after: None, limit: 0 };
    let other = ChatQuestion::Entries { room: attic(), before: None, after: None, limit: 1 };
    let parts = |query: &ChatQuestion| match query {
        ChatQuestion::Signed { reader, asked, signature, .. } => (*reader, *asked, *signature),
        _ => panic!("a signed question"),
    };
    let (reader, asked, signature) = parts(&other.signed(&ada, &clients, now));
    let query = |what: &ChatQuestion| Blob::new(what.encode()).unwrap();
    assert!(town.ask(&ChatQuestion::Signed { reader, asked, question: query(&other), signature }).is_ok());
    let forged = [
        ChatQuestion::Signed { reader, asked, question: query(&wanted), signature },
        ChatQuestion::Signed { reader, asked: WallTime(asked.0 + 1), question: query(&other), signature },
        ChatQuestion::Signed { reader: eve.public_key(), asked, question: query(&other), signature },
        ChatQuestion::Signed { reader, asked, question: query(&other), signature: Signature::default() },
        other.signed(&ada, &elsewhere, now),
        // Signed queries cannot be nested.
        other.signed(&eve, &clients, now).signed(&ada, &clients, now),
    ];
    for query in forged {
        assert_eq!(refused(town.ask(&query)), "bad-operation", "{query:?}");
    }
}

#[test]
fn a_signed_query_expires_by_chat_time_and_needs_no_exact_clock() {
    let mut town = town();
    let ada = person(1);
    let clients = Members::of(&committee()).clients;
    let query = ChatQuestion::Entries { room: attic(), before: None, after: None, limit: 0 };
    town.wait(100 * MINUTE_US);
    town.say(&ada, "attic", &text("later")).unwrap();
    let now = town.sandbox.context.time.0;
    for (asked, is_valid) in
        [(now + 1000 * MINUTE_US, true), (now - 9 * MINUTE_US, true), (now - 12 * MINUTE_US, false)]
    {
        let answer = town.ask(&query.signed(&ada, &clients, WallTime(asked)));
        assert_eq!(answer.is_ok(), is_valid, "{answer:?}");
        assert!(is_valid || refused(answer) == "question-outdated");
    }
    // Whose clock is wrong takes the chat's own time.
    let Ok(ChatAnswer::Rules { time_us, .. }) = town.ask(&ChatQuestion::Rules {}) else { panic!() };
    assert!(town.ask(&query.signed(&ada, &clients, WallTime(time_us))).is_ok());
    // An answer that stands in a block would be for all.
    let old = query.signed(&ada, &clients, WallTime(now));
    town.wait(20 * MINUTE_US);
    assert!(town.ask(&old).is_ok(), "nothing has happened since");
    town.act(&ada, &ChatOperation::Join { room: "lobby".into() }).unwrap();
    assert_eq!(refused(town.ask(&old)), "question-outdated");
    assert_eq!(
        refused(town.ask(&ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 0 })),
        "signature-missing"
    );
}

// G12
#[test]
fn the_room_list_is_the_same_with_and_without_thousands_of_private_rooms() {
    let ada = person(1);
    let eve = person(3);
    let mut town = Town::new();
    for room in ["a", "m", "n", "x"] {
        town.create(&ada, room, Access::Public).unwrap();
    }
    let pages = |town: &Town| {
        let cursors = [None, Some("a"), Some("b 0500"), Some("m"), Some("x"), Some("y 0200")];
        let queries = cursors.into_iter().flat_map(|after| {
            [0, 1, 2].map(|limit| ChatQuestion::Rooms { as_key: None, after: after.map(Into::into), limit })
        });
        queries.map(|query| town.ask_as(&eve, &query).unwrap()).collect::<Vec<_>>()
    };
    let before = pages(&town);
    let mut owner = person(1);
    for number in 0..2_200_u32 {
        if number % 50 == 0 {
            owner = person(u8::try_from(100 + number / 50).unwrap());
            town.register(&owner, &format!("owner {number}")).unwrap();
        }
        let name = format!("{} {:04}", if number % 2 == 0 { "b" } else { "y" }, number / 2);
        town.create(&owner, &name, Access::InviteOnly).unwrap();
    }
    // Registering has added entries to the lobby.
    let names = |pages: Vec<ChatAnswer>| -> Vec<(Vec<String>, Option<String>)> {
        let of_page = |page| match page {
            ChatAnswer::Rooms { rooms, next } => (rooms.into_iter().map(|room| room.room).collect(), next),
            other => panic!("rooms are expected: {other:?}"),
        };
        pages.into_iter().map(of_page).collect()
    };
    let after = names(pages(&town));
    assert_eq!(after[2], (vec!["a".into(), "lobby".into()], Some("lobby".into())));
    assert_eq!(after, names(before));
}

// G92
#[test]
fn updates_are_returned_without_the_messages_between_them() {
    let mut town = town();
    let ada = person(1);
    let mut say = |content: Content| match town.say(&ada, "attic", &content) {
        Ok(ChatAnswer::Posted { index, .. }) => index,
        other => panic!("{other:?}"),
    };
    let index = say(text("old"));
    let mut expected = vec![say(Content::Edit { index, text: "new".into() })];
    // More reactions than fit in one response, and then more messages than one query examines.
    expected.extend((0..500).map(|_| say(Content::Reaction { index, symbol: "+1".into(), is_on: true })));
    let last = (0..5100).fold(0, |_, _| say(text("hi")));
    town.hide(&ada, "attic", last).unwrap();
    expected.push(last + 1);

    let mut pages = Vec::new();
    let mut position = Some(0);
    while let Some(from) = position {
        let answer = town.ask_as(&ada, &ChatQuestion::Updates { room: attic(), from });
        let Ok(ChatAnswer::Updates { entries, next, last_time_us }) = answer else { panic!("{answer:?}") };
        assert!(entries.iter().all(|entry| entry.author == "ada" && entry.time_us <= last_time_us));
        pages.push(entries.iter().map(|entry| entry.index).collect::<Vec<_>>());
        position = next;
    }
    assert_eq!(pages.iter().map(Vec::len).collect::<Vec<_>>(), [500, 1, 1]);
    assert_eq!(pages.concat(), expected);
    let beyond = town.ask_as(&ada, &ChatQuestion::Updates { room: attic(), from: u64::MAX });
    assert_eq!(beyond, Ok(ChatAnswer::Updates { entries: Vec::new(), next: None, last_time_us: 0 }));
}
