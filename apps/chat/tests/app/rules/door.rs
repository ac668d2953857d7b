//! Tests access control: only invited users and the owners of the replicas can register.

use super::town::{DAY_US, Town, approval_of, code, committee, member, person, refused, text};
use outvote_chat::{
    Access, ChatAnswer, ChatOperation, ChatQuestion, Content, GivenApproval, InvitationState, NEWEST_RULES,
    Nick, Opens, Registration, Reported, Restriction, Role, RoomName, owner_link_statement, rules_statement,
};
use outvote_sdk::committee::{Committee, salt_with_rules_version};
use outvote_sdk::protocol::{BoundedVec, WallTime, encode};
use outvote_sdk::{Answer, KeyPair};

fn begun(demo: bool) -> Town {
    Town::of(Committee { genesis_salt: salt_with_rules_version([7; 32], NEWEST_RULES), demo, ..committee() })
}

fn register(name: &str) -> ChatOperation {
    ChatOperation::Register { name: name.into() }
}

fn link_to(room: &str, link: &KeyPair) -> ChatOperation {
    let key = link.public_key();
    let opens = Opens::room(room.into(), 2);
    ChatOperation::CreateTicket { key, opens, until: WallTime(DAY_US), label: String::new() }
}

fn lines(room: &str) -> ChatQuestion {
    ChatQuestion::Entries { room: room.into(), before: None, after: None, limit: 0 }
}

fn owners(town: &Town) -> Vec<Option<String>> {
    let Ok(ChatAnswer::Seats { seats: owners }) = town.ask(&ChatQuestion::Seats {}) else { panic!("seats") };
    owners.into_iter().map(|view| view.owner.map(|owner| owner.name)).collect()
}

// G31, G32
#[test]
fn a_new_chat_admits_only_the_owners_of_its_replicas() {
    let mut town = begun(false);
    let ada = person(1);
    let eve = person(3);
    assert_eq!(refused(town.act(&eve, &register("eve"))), "invitation-needed");
    assert_eq!(refused(town.ask_as_stranger(&lines("lobby"))), "invitation-needed");
    assert!(begun(true).act(&eve, &register("eve")).is_ok(), "a demonstration is for everybody");

    // Neither a stranger's signature, nor one for another key, nor somebody else's hand opens one.
    let link = person(50);
    let key = person(50).public_key();
    let good = town.approval(2, WallTime(0), owner_link_statement(&key));
    let forged = GivenApproval {
        signature: town.approval(1, WallTime(0), owner_link_statement(&key)).signature,
        ..good
    };
    let other = town.approval(2, WallTime(0), owner_link_statement(&eve.public_key()));
    for (by, approval) in [(&link, forged), (&link, other), (&eve, good)] {
        assert_eq!(refused(town.act(by, &ChatOperation::OpenSeat { key, approval })), "bad-operation");
    }
    assert_eq!(refused(town.come_by(&link, &eve, "eve")), "revoked");

    let own = town.create_owner_link(2);
    assert_eq!(refused(town.come_by(&own, &ada, "")), "bad-name");
    assert!(town.come_by(&own, &ada, "ada").is_ok() && town.come_by(&own, &ada, "ada").is_ok());
    assert_eq!(owners(&town), [None, None, Some("ada".into()), None]);
    // Registering a used link again does not reopen it.
    town.create_owner_link(2);
    assert_eq!(refused(town.come_by(&own, &eve, "eve")), "revoked");

    // The lobby's owner cannot lock another machine's owner out.
    let next = town.create_owner_link(0);
    let ben = person(2);
    assert_eq!(refused(town.act(&ada, &ChatOperation::Revoke { key: next.public_key() })), "revoked");
    town.wait(1000 * DAY_US);
    town.come_by(&next, &ben, "ben").unwrap();
    town.say(&ben, "lobby", &text("hello")).unwrap();
}

// G31, G32
#[test]
fn an_upgrade_sets_who_may_register_and_keeps_all_existing_users() {
    let mut town = Town::with_rules(4);
    let kim = person(4);
    town.say(&person(2), "lobby", &text("from before")).unwrap();
    let version = 5;
    let registration = Registration::Open;
    let open = (0..4).map(|id| town.approval(id, WallTime(0), rules_statement(version, registration)));
    let closed = (0..4).map(|id| approval_of(version, id, WallTime(0)));
    for approvals in [open.collect(), closed.collect()].map(BoundedVec::truncated) {
        let left_open = ChatOperation::UseRules { version, registration, approvals };
        assert_eq!(refused(town.act(&kim, &left_open)), "bad-operation");
    }
    town.upgrade_through(5..=NEWEST_RULES);
    assert_eq!(refused(town.act(&kim, &register("kim"))), "invitation-needed");
    assert_eq!(town.entries(&person(3), "lobby").unwrap().len(), 1);
    // A registered user keeps their name, and owns the replica.
    let own = town.create_owner_link(1);
    town.come_by(&own, &person(2), "another").unwrap();
    assert_eq!(owners(&town)[1].as_deref(), Some("ben"));
}

// G21, G33
#[test]
fn a_lobby_invitation_admits_its_holder_and_reveals_nothing_else() {
    let mut town = Town::new();
    let ada = person(1);
    let link = person(50);
    let kim = person(4);
    town.create(&ada, "garden", Access::Public).unwrap();
    assert_eq!(refused(town.act(&person(2), &link_to("garden", &link))), "not-allowed");
    town.act(&ada, &link_to("lobby", &link)).unwrap();
    let titles =
        |room: &str| ChatQuestion::Titles { rooms: BoundedVec::truncated(vec![RoomName(room.into())]) };
    let name = |name: &str| ChatQuestion::IdentityByName { name: name.into() };
    let key_of = |who: &KeyPair| ChatQuestion::Identity { key: who.public_key() };
    assert!(town.ask_as(&link, &titles("lobby")).is_ok() && town.ask_as(&link, &name("ada")).is_ok());
    assert_eq!(refused(town.ask_as(&link, &name("kim"))), "not-registered");
    assert_eq!(refused(town.ask_as(&kim, &key_of(&kim))), "not-registered");
    let everybody = ChatQuestion::Directory { starts_with: String::new(), after: None, limit: 0 };
    for query in [titles("garden"), lines("lobby"), everybody, key_of(&ada), ChatQuestion::Seats {}] {
        for caller in [&link, &kim] {
            assert_eq!(refused(town.ask_as(caller, &query)), "invitation-needed", "{query:?}");
        }
    }
    let asked = town.ask_as_stranger(&ChatQuestion::Ticket { key: link.public_key() });
    let Ok(ChatAnswer::Ticket { ticket }) = asked else { panic!("{asked:?}") };
    assert_eq!((ticket.state, ticket.room, ticket.by), (InvitationState::Open, None, None));

    town.come_by(&link, &kim, "kim").unwrap();
    assert_eq!(town.rooms(&kim, &[])[0].room, "lobby");
    assert_eq!(town.entries(&kim, "garden"), Ok(Vec::new()));
    town.act(&ada, &ChatOperation::Revoke { key: link.public_key() }).unwrap();
    assert_eq!(refused(town.ask_as(&link, &name("ada"))), "invitation-needed");
}

// G34
#[test]
fn a_replica_reads_public_rooms_by_signing_the_query() {
    let mut town = Town::new();
    let by = |key: &KeyPair, query: &ChatQuestion| {
        query.vouched(|statement| GivenApproval::by(&committee(), key, WallTime(0), statement))
    };
    let signed = by(&member(3), &lines("lobby")).unwrap();
    assert!(town.ask_as_stranger(&signed).is_ok());
    assert_eq!(refused(town.ask_as_stranger(&by(&member(3), &lines("attic")).unwrap())), "no-such-room");
    assert_eq!(refused(Town::with_rules(4).ask_as_stranger(&signed)), "bad-operation");
    let ChatQuestion::Vouched { approval, .. } = &signed else { panic!("both are vouched for") };
    let Some(ChatQuestion::Vouched { question: query, .. }) = by(&member(3), &ChatQuestion::Seats {}) else {
        panic!("both are vouched for")
    };
    let moved = ChatQuestion::Vouched { approval: *approval, question: query };
    assert_eq!(refused(town.ask_as_stranger(&moved)), "bad-operation");
    town.wait(DAY_US);
    town.say(&person(1), "lobby", &text("a day later")).unwrap();
    assert_eq!(refused(town.ask_as_stranger(&signed)), "question-outdated");
}

/// What Ada does about a room and about Ben, agreed and refused.
fn doings(room: &str, access: Access) -> Vec<ChatOperation> {
    let name = room;
    let ben = person(2).public_key();
    let room = || name.to_string();
    vec![
        ChatOperation::Join { room: room() },
        ChatOperation::CreateRoom { room: room(), access },
        ChatOperation::CreateRoom { room: room(), access },
        ChatOperation::Remove { room: room(), member: ben },
        // Rules version 4 invites nobody to a public room.
        match access {
            Access::Public => ChatOperation::Join { room: room() },
            Access::InviteOnly => ChatOperation::Invite { room: room(), member: ben },
        },
        ChatOperation::SetRole { room: room(), person: ben, role: Role::Moderator },
        ChatOperation::Post { room: room(), text: "hello".into() },
        ChatOperation::HideMessage { room: room(), index: 99 },
        ChatOperation::ClaimRoom { room: room() },
        ChatOperation::Restrict {
            room: room(),
            person: ben,
            what: Restriction::Mute,
            until: WallTime(DAY_US),
        },
        ChatOperation::Leave { room: room() },
        ChatOperation::Remove { room: room(), member: ben },
        ChatOperation::Leave { room: room() },
        ChatOperation::OpenDirect { person: ben },
    ]
}

// G35
#[test]
fn results_reveal_no_room_or_user_and_can_be_restored_from_the_operation() {
    // With what would end a name that is looked for from the front.
    let room = "the key \" quagga";
    let ada = person(1).public_key();
    let ben = person(2).public_key();
    let names = |answer: &Answer| {
        let bytes = encode(answer);
        let hex = ben.to_hex();
        let direct = outvote_chat::direct_name(&ada, &ben);
        let words = [b"quagga", &ben.0[..], hex.as_bytes(), direct.as_bytes()];
        words.iter().any(|word| bytes.windows(word.len()).any(|part| part == *word))
    };
    for (demo, access) in [(false, Access::Public), (false, Access::InviteOnly), (true, Access::InviteOnly)] {
        let mut new = begun(demo);
        let mut old = Town::with_rules(4);
        new.register(&person(1), "ada").unwrap();
        new.register(&person(2), "ben").unwrap();
        new.sandbox.context = old.sandbox.context;
        for operation in doings(room, access) {
            let [answer, before] =
                [&mut new, &mut old].map(|town| town.sandbox.apply(ada, &operation.encode()));
            assert!(names(&before) && !names(&answer), "{operation:?}: {answer:?}");
            assert_eq!(operation.completed(&ada, &answer), before, "{operation:?}");
        }
    }
    let mut demo = begun(true);
    demo.register(&person(1), "ada").unwrap();
    let opening = ChatOperation::CreateRoom { room: room.into(), access: Access::Public };
    let answer = demo.sandbox.apply(ada, &opening.encode());
    assert_eq!(code(&answer), Ok(ChatAnswer::RoomCreated { room: room.into() }), "it is for everybody");
}

#[test]
fn a_nick_is_encoded_after_the_fields_that_older_programs_know() {
    let bytes = Nick("oak".into()).behind(&text("hi"));
    assert_eq!(bytes, b"\0\x02\0\0\0hi\0\0\0\x01\x03\0\0\0oak");
    assert_eq!((Content::read(&bytes), Reported::read(&bytes)), (Some(text("hi")), None));
    assert_eq!(Nick::read(&bytes), Some(Nick("oak".into())));
    for none in [text("hi").encode(), Nick("\u{7}".into()).behind(&text("hi")), bytes[..15].to_vec()] {
        assert_eq!(Nick::read(&none), None);
    }
}
