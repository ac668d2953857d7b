//! Tests that a new rules version takes effect only when all replicas support it, and that old and
//! new programs produce identical bytes until then.

use super::blobs::{file, post_operation};
use super::subscriptions::{example, set_push};
use super::town::{
    DAY_US, Town, approval, approval_of, committee, member, person, refused, use_rules, use_rules_of,
};
use outvote_chat::{
    Access, Chat, ChatAnswer, ChatOperation, ChatQuestion, Decision, GivenApproval, NEWEST_RULES, Opens,
    Registration, Title, capacity_statement, rules_statement, upgrade_statement,
};
use outvote_sdk::application::{Logic, Sandbox};
use outvote_sdk::blobs::BlobId;
use outvote_sdk::committee::{Committee, ReplicaId};
use outvote_sdk::keys::Signature;
use outvote_sdk::protocol::{WallTime, encode};
use outvote_sdk::unstable::statements::{Approval, Members, sign_approval};
use outvote_sdk::{Answer, Application, Context, Digest, PublicKey, StateReader, StateWriter};
use proptest::prelude::*;

/// A query that only this test supports, and that returns all rows.
pub(super) const SHOW: &[u8] = b"\xffshow";

/// A program with its rows laid open, that knows these rules and no newer ones.
pub(super) struct Program {
    newest: u16,
}

pub(super) const NEW: Program = Program { newest: NEWEST_RULES };

impl Program {
    fn knows_operation(&self, operation: &[u8]) -> bool {
        match operation.first() {
            Some(7) => {
                let version = operation.get(1..3).map_or(0, |two| u16::from_le_bytes([two[0], two[1]]));
                self.newest > 1 && version <= self.newest
            }
            Some(8..19) => self.newest > 2,
            Some(19..27) => self.newest > 1,
            Some(27 | 28) => self.newest > 3,
            Some(224..) => self.newest > 6,
            Some(29..) => self.newest > 5,
            _ => true,
        }
    }

    fn knows_query(&self, query: &[u8]) -> bool {
        let last = [7, 15, 17, 18, 30].get(usize::from(self.newest) - 1).unwrap_or(&u8::MAX);
        query.first().is_none_or(|number| number <= last)
    }
}

fn unknown(what: &str) -> Answer {
    let message = format!("these bytes are no {what} of this chat: use a matching program");
    Answer::refused("bad-operation", &message)
}

impl Application for Program {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        if !self.knows_operation(operation) {
            return unknown("operation");
        }
        Chat.apply(context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        if query == SHOW {
            return Answer::done(encode(&state.prefix(&[], 100_000)));
        }
        if !self.knows_query(query) {
            return unknown("question");
        }
        Chat.query(query, state)
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

pub(super) fn with_members(program: Program) -> Sandbox<Program> {
    Sandbox::new(program).with_members(Members::of(&committee()))
}

fn name() -> impl Strategy<Value = String> {
    prop::sample::select(vec!["lobby", "attic", "ada", "ben", "e\u{301}", "é", "", "\u{7}"])
        .prop_map(Into::into)
}

/// Anything that people and replicas may submit, old and new, whole and damaged.
fn operation() -> impl Strategy<Value = Vec<u8>> {
    let key = || (1..5u8).prop_map(|number| person(number).public_key());
    let known = prop_oneof![
        name().prop_map(|name| ChatOperation::Register { name }),
        (name(), any::<bool>()).prop_map(|(room, is_open)| {
            let access = if is_open { Access::Public } else { Access::InviteOnly };
            ChatOperation::CreateRoom { room, access }
        }),
        name().prop_map(|room| ChatOperation::Join { room }),
        name().prop_map(|room| ChatOperation::Leave { room }),
        (name(), key()).prop_map(|(room, member)| ChatOperation::Invite { room, member }),
        (name(), key()).prop_map(|(room, member)| ChatOperation::Remove { room, member }),
        (name(), name()).prop_map(|(room, text)| ChatOperation::Post { room, text }),
        key().prop_map(|person| ChatOperation::OpenDirect { person }),
        (name(), 0..4u64).prop_map(|(room, index)| ChatOperation::HideMessage { room, index }),
        name().prop_map(|room| ChatOperation::ClaimRoom { room }),
        (name(), key()).prop_map(|(room, key)| {
            let opens = Opens::room(room, 2);
            let until = WallTime(u64::MAX);
            ChatOperation::CreateTicket { key, opens, until, label: String::new() }
        }),
        name().prop_map(|name| ChatOperation::RedeemTicket {
            name,
            encryption_key: [0; 32],
            previous: Digest::ZERO
        }),
        key().prop_map(|key| ChatOperation::Revoke { key }),
        (name(), name()).prop_map(|(room, title)| {
            ChatOperation::RenameRoom { room, shown: Title { title, ..Title::default() } }
        }),
        (name(), key()).prop_map(|(room, person)| {
            ChatOperation::Admit { room, previous: Digest::ZERO, person, list: 0, first_key: 0 }
        }),
        name().prop_map(|room| ChatOperation::RequestKeys { room, first: 1, last: 1 }),
        key().prop_map(|key| ChatOperation::OfferDevice { key, until: WallTime(u64::MAX) }),
        name().prop_map(|label| ChatOperation::ProposeDevice { encryption_key: [1; 32], label }),
        Just(set_push(example())),
        name().prop_map(|room| ChatOperation::ReserveBlob { room, digest: Digest::ZERO, size: 1 }),
        name().prop_map(|room| post_operation(&room, file(BlobId::MIN).encode(), BlobId::MIN, Vec::new())),
        Just(ChatOperation::SetCapacity {
            bytes: 1,
            approval: GivenApproval::by(&committee(), &member(0), WallTime(1), capacity_statement(1))
                .unwrap(),
        }),
        // Too few approvals, by any of the members.
        (2..5u16, prop::collection::btree_set(0..4u16, 0..4)).prop_map(|(version, ids)| {
            let approvals = ids.into_iter().map(|id| approval_of(version, id, WallTime(1)));
            use_rules_of(version, approvals.collect())
        }),
    ];
    prop_oneof![
        1 => key().prop_map(|person| {
            let decision = Decision::TransferLobby { person };
            let approval = GivenApproval::by(&committee(), &member(0), WallTime(1), decision.statement());
            ChatOperation::Approve { decision, approval: approval.unwrap() }.encode()
        }),
        1 => name().prop_map(|name| super::profiles::named(&name).encode()),
        18 => known.prop_map(|operation| operation.encode()),
        2 => prop::collection::vec(any::<u8>(), 0..40),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, failure_persistence: None, ..ProptestConfig::default() })]

    // Faults: F-P17, F-M16
    #[test]
    #[ignore = "slow"]
    fn old_and_new_programs_behave_identically_until_the_rules_upgrade(
        operations in prop::collection::vec((1..5u8, operation()), 1..60),
        queries in prop::collection::vec(prop::collection::vec(0..20u8, 1..12), 0..10),
    ) {
        // The programs that may run beside this one, and the rules that hold then.
        for (newest, rules) in [(1, 1), (2, 1), (2, 2), (3, 2), (3, 3), (5, 5), (6, 6)] {
            let mut old = with_members(Program { newest });
            let mut new = with_members(NEW);
            for version in 2..=rules {
                let all = (0..4).map(|id| approval_of(version, id, WallTime(1))).collect();
                let begin = use_rules_of(version, all).encode();
                prop_assert!(matches!(old.apply(person(9).public_key(), &begin), Answer::Done(_)));
                new.apply(person(9).public_key(), &begin);
            }
            for (who, operation) in &operations {
                let author = person(*who).public_key();
                prop_assert_eq!(old.apply(author, operation), new.apply(author, operation), "{:?}", operation);
            }
            let newer = [ChatQuestion::Storage {}.encode(), ChatQuestion::Blob { id: BlobId::MIN }.encode()];
            for query in queries.iter().chain(&newer) {
                prop_assert_eq!(old.query(query), new.query(query), "{:?}", query);
            }
            prop_assert_eq!(old.query(SHOW), new.query(SHOW));
        }
    }
}

fn version(town: &Town) -> u16 {
    match town.ask(&ChatQuestion::Rules {}) {
        Ok(ChatAnswer::Rules { version, .. }) => version,
        Err(code) if code == "bad-operation" => 1,
        other => panic!("{other:?}"),
    }
}

// G2
#[test]
fn approval_by_all_replicas_activates_newer_rules_immediately() {
    let mut town = Town::before();
    town.wait(DAY_US);
    let now = town.sandbox.context.time;
    for count in 0..4 {
        let some = (0..count).map(|id| approval(id, now)).collect();
        assert_eq!(refused(town.act(&person(9), &use_rules(some))), "bad-operation");
        assert_eq!(version(&town), 1);
    }
    // The approval of a single version, as stored blocks have it, never skips one.
    let newest = (0..4).map(|id| approval_of(NEWEST_RULES, id, now)).collect();
    assert_eq!(refused(town.act(&person(9), &use_rules_of(NEWEST_RULES, newest))), "bad-operation");
    town.upgrade();
    assert_eq!(version(&town), NEWEST_RULES);
    let again = (0..4).map(|id| approval(id, now)).collect();
    assert_eq!(refused(town.act(&person(9), &use_rules(again))), "bad-operation");
}

// G2
#[test]
fn approval_by_a_quorum_activates_newer_rules_after_a_week() {
    let mut town = Town::before();
    town.wait(100 * DAY_US);
    let signed = town.sandbox.context.time;
    let three = |last| vec![approval(0, signed), approval(2, signed), approval(3, last)];
    town.wait(7 * DAY_US - 10);
    assert_eq!(refused(town.act(&person(9), &use_rules(three(signed)))), "bad-operation");
    town.wait(10);
    // The newest of them decides.
    let later = WallTime(signed.0 + 1_000);
    assert_eq!(refused(town.act(&person(9), &use_rules(three(later)))), "bad-operation");
    let two = vec![approval(0, signed), approval(2, signed)];
    assert_eq!(refused(town.act(&person(9), &use_rules(two))), "bad-operation");
    assert_eq!(town.act(&person(9), &use_rules(three(signed))), Ok(ChatAnswer::RulesUsed { version: 2 }));
}

/// Returns the operation with which these replicas approve all versions up to the newest.
fn upgrade_to_newest(town: &Town, replicas: &[u16], time: WallTime) -> ChatOperation {
    let statement = upgrade_statement(NEWEST_RULES, Registration::ByTicket);
    use_rules_of(NEWEST_RULES, replicas.iter().map(|id| town.approval(*id, time, statement)).collect())
}

// G2
#[test]
fn a_quorum_waits_only_one_week_for_all_versions() {
    for start in 1..NEWEST_RULES {
        let mut town = Town::with_rules(start);
        town.act(&person(1), &ChatOperation::Post { room: "attic".into(), text: "before".into() }).unwrap();
        let signed = town.sandbox.context.time;
        let upgrade = upgrade_to_newest(&town, &[0, 2, 3], signed);
        town.wait(7 * DAY_US - 10);
        assert_eq!(refused(town.act(&person(9), &upgrade)), "bad-operation");
        town.wait(10);
        let of_two = upgrade_to_newest(&town, &[0, 2], signed);
        assert_eq!(refused(town.act(&person(9), &of_two)), "bad-operation");
        for version in start + 1..=NEWEST_RULES {
            assert_eq!(town.act(&person(9), &upgrade), Ok(ChatAnswer::RulesUsed { version }));
        }
        assert_eq!(refused(town.act(&person(9), &upgrade)), "bad-operation");
        assert_eq!(version(&town), NEWEST_RULES);
        assert_eq!(
            town.entries(&person(1), "attic").unwrap()[0].content,
            super::town::text("before").encode()
        );
    }
}

// G2, G3
#[test]
fn one_approval_of_all_versions_leaves_the_same_state_as_an_approval_of_each() {
    let rows_after = |upgrade_to: &dyn Fn(u16) -> ChatOperation| {
        let mut chat = with_members(NEW);
        for operation in [
            ChatOperation::Register { name: "e\u{301}".into() },
            ChatOperation::CreateRoom { room: "attic".into(), access: Access::InviteOnly },
            ChatOperation::Post { room: "attic".into(), text: "before".into() },
        ]
        .into_iter()
        .chain((2..=NEWEST_RULES).map(upgrade_to))
        {
            let answer = chat.apply(person(1).public_key(), &operation.encode());
            assert!(matches!(answer, Answer::Done(_)), "{operation:?}: {answer:?}");
        }
        chat.query(SHOW)
    };
    let of_all = upgrade_to_newest(&Town::before(), &[0, 1, 2, 3], WallTime(0));
    let of_each =
        |version| use_rules_of(version, (0..4).map(|id| approval_of(version, id, WallTime(0))).collect());
    assert_eq!(rows_after(&|_| of_all.clone()), rows_after(&of_each));
}

// G2
#[test]
fn an_approval_never_activates_a_later_version_than_it_names() {
    let mut town = Town::before();
    let statement = upgrade_statement(3, Registration::Open);
    let approvals: Vec<_> = (0..4).map(|id| town.approval(id, WallTime(0), statement)).collect();
    assert_eq!(refused(town.act(&person(9), &use_rules_of(4, approvals.clone()))), "bad-operation");
    let upgrade = use_rules_of(3, approvals);
    for version in [2, 3] {
        assert_eq!(town.act(&person(9), &upgrade), Ok(ChatAnswer::RulesUsed { version }));
    }
    assert_eq!(refused(town.act(&person(9), &upgrade)), "bad-operation");
}

/// Only a signature for these rules in this cluster counts, and a vote is never an approval.
#[test]
fn approvals_cannot_be_forged_counted_twice_or_replayed_from_another_cluster() {
    let now = WallTime(5);
    let good = |id| approval(id, now);
    let statement = rules_statement(2, Registration::Open);
    let signed = |id: u16, by: u16, committee: &Committee, statement| -> GivenApproval {
        let approval = Approval { replica: ReplicaId(id), time: now, statement };
        sign_approval(&member(by), &committee.domain(), approval).into()
    };
    let elsewhere = Committee { genesis_salt: [8; 32], ..committee() };
    let bad = [
        GivenApproval { signature: Signature::default(), ..good(3) },
        GivenApproval { time: WallTime(6), ..good(3) },
        signed(3, 2, &committee(), statement),
        signed(3, 3, &elsewhere, statement),
        signed(3, 3, &committee(), rules_statement(3, Registration::Open)),
        signed(3, 3, &committee(), rules_statement(2, Registration::ByTicket)),
        good(2),
        good(0),
        GivenApproval { replica: ReplicaId(4), ..good(3) },
    ];
    let mut town = Town::before();
    for last in bad {
        let all = vec![good(0), good(1), good(2), last];
        assert_eq!(refused(town.act(&person(9), &use_rules(all))), "bad-operation", "{last:?}");
    }
    assert_eq!(version(&town), 1);
    town.upgrade();
}

/// One operation may write 16 MiB, and names that are longer in their composed form can exceed
/// that.
#[test]
#[ignore = "slow"]
fn a_large_number_of_names_cannot_block_a_rules_upgrade() {
    let mut town = Town::before();
    for number in 0..72_000u32 {
        let mut key = [0; 32];
        key[..4].copy_from_slice(&number.to_le_bytes());
        let name = format!("{}{number:08x}", "\u{1d160}".repeat(14));
        let taken = town.sandbox.apply(PublicKey(key), &ChatOperation::Register { name }.encode());
        assert!(matches!(taken, Answer::Done(_)), "{taken:?}");
    }
    town.upgrade();
}

// G6, G7
#[test]
fn existing_data_survives_an_upgrade_and_can_be_found() {
    let mut town = Town::before();
    let ada = person(1);
    let ben = person(2);
    town.wait(1);
    town.register(&ben, "ben").unwrap();
    town.register(&ada, "ada").unwrap();
    town.create(&ada, "attic", Access::InviteOnly).unwrap();
    town.invite(&ada, "attic", &ben).unwrap();
    town.act(&ada, &ChatOperation::Post { room: "attic".into(), text: "before".into() }).unwrap();
    town.upgrade();
    // The lobby belongs to who came first.
    assert_eq!(town.rooms(&ben, &[])[0].room, "attic");
    assert_eq!(
        town.create(&ben, "lobby", Access::Public),
        Ok(ChatAnswer::RoomCreated { room: "lobby".into() })
    );
    assert_eq!(refused(town.create(&ada, "lobby", Access::Public)), "room-exists");
    let entries = town.entries(&ben, "attic").unwrap();
    assert_eq!(entries[0].content, super::town::text("before").encode());
    town.act(&ada, &ChatOperation::Post { room: "attic".into(), text: "after".into() }).unwrap();
    let query =
        ChatQuestion::History { room: "attic".into(), before: None, after: None, limit: 0, reader: None };
    let Ok(ChatAnswer::History { messages, .. }) = town.ask_as(&ben, &query) else { panic!() };
    assert_eq!(messages.iter().map(|message| message.text.as_str()).collect::<Vec<_>>(), ["before", "after"]);
}

// G6
#[test]
fn the_first_user_of_a_new_chat_owns_its_lobby() {
    let mut town = Town::before();
    town.upgrade();
    let list = ChatQuestion::Rooms { as_key: None, after: None, limit: 0 };
    let Ok(ChatAnswer::Rooms { rooms, .. }) = town.ask(&list) else { panic!("rooms are listed") };
    assert_eq!((rooms[0].room.as_str(), rooms[0].owner_name.as_str()), ("lobby", ""));
    town.register(&person(2), "ben").unwrap();
    town.register(&person(1), "ada").unwrap();
    let Ok(ChatAnswer::Rooms { rooms, .. }) = town.ask(&list) else { panic!("rooms are listed") };
    assert_eq!(rooms[0].owner_name, "ben");
    // Programs of before open the lobby first, and get it.
    assert!(town.create(&person(2), "lobby", Access::Public).is_ok());
}
