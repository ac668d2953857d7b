//! Tests the chat under block execution, including ordered queries and requests that arrive out of
//! order.

use super::subscriptions::{example, set_push};
use super::town::{committee, person};
use outvote_chat::{Access, Chat, ChatOperation, ChatQuestion};
use outvote_sdk::committee::{Committee, salt_with_rules_version};
use outvote_sdk::keys::Signature;
use outvote_sdk::protocol::{Blob, BoundedVec, Nonce, Operation, Request, RequestBody, WallTime};
use outvote_sdk::unstable::blocks::{BlockSandbox, ExecutedOperation};
use outvote_sdk::unstable::statements::Members;
use outvote_sdk::{Answer, Digest, PublicKey};

fn request(who: u8, nonce: u64, operations: Vec<Operation>) -> Request {
    let operations = BoundedVec::new(operations).unwrap();
    let body = RequestBody { session: PublicKey([who; 32]), nonce: Nonce(nonce), salt: None, operations };
    Request { body: body.into(), signature: Signature::default() }
}

fn does(operation: &ChatOperation) -> Operation {
    Operation { author: None, query: false, payload: Blob::new(operation.encode()).unwrap() }
}

fn asks(query: &ChatQuestion) -> Operation {
    Operation { author: None, query: true, payload: Blob::new(query.encode()).unwrap() }
}

fn create(room: &str, access: Access) -> Operation {
    does(&ChatOperation::CreateRoom { room: room.into(), access })
}

fn post(nonce: u64, room: &str) -> Request {
    request(1, nonce, vec![does(&ChatOperation::Post { room: room.into(), text: "hi".into() })])
}

fn is_done(result: &ExecutedOperation) -> bool {
    matches!(result.answer, Answer::Done(_))
}

/// Whether those who follow the blocks may read what it says.
fn is_shown(result: &ExecutedOperation) -> bool {
    result.held_payload.is_none()
}

/// Programs with rules version 1 do not look up the rules version. The reads of all queries in a
/// request share one limit, so one extra read per query would make old and new replicas reject at
/// different points.
#[test]
fn ordered_queries_read_no_more_than_in_earlier_releases() {
    let mut replica = BlockSandbox::new(Chat, &committee());
    let enters = |who: u8| {
        let register = ChatOperation::Register { name: format!("person {who}") };
        let join = ChatOperation::Join { room: "lobby".into() };
        let enter = if who == 1 { create("lobby", Access::Public) } else { does(&join) };
        request(who, 1, vec![does(&register), enter])
    };
    let entered = replica.execute((1..=10).map(enters).collect());
    assert!(entered.iter().all(is_done));
    let query = ChatQuestion::Members { room: "lobby".into(), reader: None, after: None, limit: 0 };
    let answers = replica.execute(vec![request(1, 2, vec![asks(&query); 300])]);
    // A megabyte, of which each entry takes 256 bytes: the room, ten members and their names,
    // without the first four.
    let expected = (1 << 20) / (256 * (1 + 10 + 10 - 4));
    assert_eq!(answers.iter().take_while(|result| is_done(result)).count(), expected);
}

// Faults: F-W10
#[test]
fn early_and_duplicate_operations_are_also_hidden_from_non_members() {
    let mut replica = BlockSandbox::new(Chat, &committee());
    let register = does(&ChatOperation::Register { name: "ada".into() });
    let rooms = [create("attic", Access::InviteOnly), create("lobby", Access::Public)];
    let opened = replica.execute(vec![request(1, 1, [vec![register], rooms.to_vec()].concat())]);
    assert_eq!(opened.iter().map(is_shown).collect::<Vec<_>>(), [true, false, true]);
    // Nobody knows yet what the cellar will be.
    let early = replica.execute(vec![post(3, "attic"), post(4, "cellar"), post(5, "lobby")]);
    assert_eq!(early.iter().map(is_shown).collect::<Vec<_>>(), [false, false, true]);
    let twice = replica.execute(vec![post(2, "attic"), post(2, "attic")]);
    assert!(!is_shown(twice.last().unwrap()));
    // Who talks to whom, and what somebody took for a room.
    let typed = "what is too long for a name may be an invitation link, with its secret";
    let leave = ChatOperation::Leave { room: "cellar".into() };
    let others = [
        does(&ChatOperation::OpenDirect { person: PublicKey([2; 32]) }),
        does(&leave),
        create(typed, Access::Public),
        create("attic", Access::Public),
        create("lobby", Access::InviteOnly),
    ];
    let done = replica.execute(vec![request(1, 6, others.to_vec())]);
    assert_eq!(done.iter().map(is_shown).collect::<Vec<_>>(), [false, false, false, false, true]);
}

/// Clients order a query when replicas respond differently. Anyone who saw a signed query could
/// replay it and read the room.
// Faults: F-W10
#[test]
fn ordered_signed_queries_are_hidden_from_non_members() {
    let mut replica = BlockSandbox::new(Chat, &committee());
    let plain = ChatQuestion::Head { room: "attic".into() };
    let signed = plain.signed(&person(1), &Members::of(&committee()).clients, WallTime(1));
    // The second one comes too early.
    let asked = replica.execute(vec![
        request(1, 1, vec![asks(&signed), asks(&plain)]),
        request(1, 3, vec![asks(&signed), asks(&plain)]),
    ]);
    assert_eq!(asked.iter().map(is_shown).collect::<Vec<_>>(), [false, true, false, true]);
}

// G3, G92
#[test]
fn an_ordered_query_for_updates_gets_the_response_of_an_unknown_query() {
    let demo = Committee { genesis_salt: salt_with_rules_version([7; 32], 6), demo: true, ..committee() };
    let mut replica = BlockSandbox::new(Chat, &demo);
    let register = does(&ChatOperation::Register { name: "ada".into() });
    let entries = asks(&ChatQuestion::Entries { room: "lobby".into(), before: None, after: None, limit: 0 });
    let updates = asks(&ChatQuestion::Updates { room: "lobby".into(), from: 0 });
    let unknown = Operation { payload: Blob::new(vec![255]).unwrap(), ..updates.clone() };
    replica.execute(vec![request(1, 1, vec![register])]);
    let results = replica.execute(vec![request(1, 2, vec![entries, updates, unknown])]);
    assert_eq!(results.iter().map(is_done).collect::<Vec<_>>(), [true, false, false]);
    assert_eq!(results[1].answer, results[2].answer);
}

// G3, G56
#[test]
pub(super) fn a_demo_conceals_set_push_from_rules_version_6() {
    let subscribe = does(&set_push(example()));
    let truncated =
        Operation { payload: Blob::new(subscribe.payload[..100].to_vec()).unwrap(), ..subscribe.clone() };
    let reserve = does(&ChatOperation::ReserveBlob { room: "attic".into(), digest: Digest::ZERO, size: 1 });
    // An older program conceals none of these operations, because it cannot decode them.
    for (rules, are_shown) in [(5, true), (6, false)] {
        let mut replica = BlockSandbox::new(
            Chat,
            &Committee { genesis_salt: salt_with_rules_version([7; 32], rules), demo: true, ..committee() },
        );
        replica.execute(vec![request(1, 1, vec![does(&ChatOperation::Register { name: "ada".into() })])]);
        let operations = vec![subscribe.clone(), truncated.clone(), reserve.clone()];
        // The first request is applied, the second comes too early, and the third is a stranger's.
        let requests = [(1, 2), (1, 4), (2, 1)].map(|(who, nonce)| request(who, nonce, operations.clone()));
        let results = replica.execute(requests.into());
        assert_eq!(results.iter().map(is_shown).collect::<Vec<_>>(), [are_shown; 9], "rules version {rules}");
        assert_eq!(is_done(&results[0]), rules == 6);
    }
}
