//! Tests that a new chat starts with the rules version that its committee specifies.

use super::town::{Town, committee, member, person, refused, text, use_rules_of};
use outvote_chat::{
    ChatAnswer, ChatOperation, ChatQuestion, NEWEST_RULES, ReadMark, Registration, rules_statement,
    upgrade_statement,
};
use outvote_sdk::committee::{Committee, ReplicaId, salt_with_rules_version};
use outvote_sdk::protocol::{BoundedVec, WallTime};
use outvote_sdk::unstable::statements::{Approval, Members, sign_approval};
use std::panic::{AssertUnwindSafe, catch_unwind};

fn members(rules: u16) -> Members {
    Members::of(&Committee { genesis_salt: salt_with_rules_version([7; 32], rules), ..committee() })
}

fn begun_with(rules: u16) -> Town {
    Town::of(members(rules).committee)
}

/// The queries that the web app sends before any user has registered.
fn first_queries() -> Vec<ChatQuestion> {
    let room = || "lobby".to_string();
    vec![
        ChatQuestion::Rules {},
        ChatQuestion::Rooms { as_key: None, after: None, limit: 0 },
        ChatQuestion::Rooms { as_key: None, after: Some(room()), limit: 0 },
        ChatQuestion::Room { room: room() },
        ChatQuestion::Room { room: "my lobby".into() },
        ChatQuestion::IdentityByName { name: room() },
        ChatQuestion::Summary { mark: ReadMark { room: room(), next: 0 } },
        ChatQuestion::Entries { room: room(), before: None, after: None, limit: 0 },
        ChatQuestion::People { room: room(), after: None, limit: 0 },
    ]
}

// G1, G6
#[test]
fn before_its_first_operation_a_new_chat_answers_like_an_upgraded_one() {
    let mut new = begun_with(NEWEST_RULES);
    let mut upgraded = Town::before();
    upgraded.sandbox.context.time = WallTime(0);
    upgraded.upgrade();
    // A refused operation writes nothing.
    assert_eq!(refused(new.say(&person(1), "lobby", &text("hi"))), "not-registered");
    for query in first_queries() {
        assert_eq!(new.ask(&query), upgraded.ask(&query), "{query:?}");
    }
    for name in ["ada", "ben"] {
        new.register(&person(name.as_bytes()[0]), name).unwrap();
    }
    let Ok(ChatAnswer::Rooms { rooms, .. }) = new.ask(&first_queries()[1]) else {
        panic!("rooms are listed")
    };
    let [lobby] = &rooms[..] else { panic!("{rooms:?}") };
    assert_eq!((lobby.room.as_str(), lobby.owner_name.as_str()), ("lobby", "ada"));
}

/// A committee that continues from a snapshot has no rules version.
// G1
#[test]
fn the_state_keeps_the_rules_for_the_next_committee() {
    let mut town = begun_with(NEWEST_RULES);
    town.register(&person(1), "ada").unwrap();
    town.sandbox = town.sandbox.with_members(members(1));
    assert!(matches!(town.ask(&ChatQuestion::Rules {}), Ok(ChatAnswer::Rules { version: NEWEST_RULES, .. })));
}

// G1
#[test]
fn a_chat_without_a_rules_version_starts_with_version_1_and_no_lobby() {
    let town = begun_with(1);
    assert_eq!(refused(town.ask(&ChatQuestion::Rules {})), "bad-operation");
    assert_eq!(town.ask(&first_queries()[1]), Ok(ChatAnswer::Rooms { rooms: Vec::new(), next: None }));
}

// G1, G2
#[test]
fn a_chat_that_began_with_older_rules_is_upgraded_by_approvals() {
    let mut town = begun_with(3);
    let version = 4;
    let registration = Registration::Open;
    let approvals = (0..4).map(|id| {
        let statement = rules_statement(version, registration);
        let approval = Approval { replica: ReplicaId(id), time: WallTime(0), statement };
        sign_approval(&member(id), &members(3).replicas, approval).into()
    });
    let approvals = BoundedVec::truncated(approvals.collect());
    let begun = town.act(&person(9), &ChatOperation::UseRules { version, registration, approvals });
    assert_eq!(begun, Ok(ChatAnswer::RulesUsed { version }));
    town.register(&person(1), "ada").unwrap();
    town.say(&person(1), "lobby", &text("hi")).unwrap();
}

// G2
#[test]
fn a_replica_stops_at_a_switch_to_rules_that_it_lacks() {
    let mut town = Town::new();
    let version = NEWEST_RULES + 1;
    let statement = upgrade_statement(version, Registration::ByTicket);
    let approvals: Vec<_> = (0..4).map(|id| town.approval(id, WallTime(0), statement)).collect();
    let by_one_liar = use_rules_of(version, approvals[..1].to_vec());
    assert_eq!(refused(town.act(&person(9), &by_one_liar)), "bad-operation");

    let by_all = use_rules_of(version, approvals);
    let stop = catch_unwind(AssertUnwindSafe(|| town.act(&person(9), &by_all))).unwrap_err();
    assert!(stop.downcast_ref::<String>().unwrap().contains("Install the newer program"));
}
