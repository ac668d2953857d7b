//! Tests the chat under block execution, including ordered queries and requests that arrive out of
//! order.

use super::subscriptions::{example, set_push};
use super::town::{committee, person};
use outvote_chat::{Access, Chat, ChatOperation, ChatQuestion};
use outvote_ledger::{
    Answer, BlockResult, ExecutedOperation, Executor, ExecutorConfig, Members, MemoryBackend,
};
use outvote_types::{
    Batch, Blob, Block, BoundedVec, Committee, Digest, Epoch, Hashed, Header, Nonce, Operation, PublicKey,
    ReplicaId, Request, RequestBody, Sequence, Signature, Signed, View, WallTime, merkle,
    salt_with_rules_version,
};

/// A replica's chat, and where its chain of blocks ends.
struct Replica {
    executor: Executor,
    parent: Digest,
    sequence: Sequence,
}

impl Replica {
    fn new() -> Self {
        Self::of(&committee())
    }

    fn of(committee: &Committee) -> Self {
        let config = ExecutorConfig::new(committee);
        let mut executor = Executor::open(Box::new(MemoryBackend::new()), Box::new(Chat), config).unwrap();
        executor.set_members(Members::of(committee));
        Self { executor, parent: config.genesis, sequence: Sequence(0) }
    }

    fn executes(&mut self, requests: Vec<Request>) -> BlockResult {
        self.sequence = self.sequence.next();
        let requests = BoundedVec::new(requests).unwrap();
        let batch = Hashed::new(Batch { author: ReplicaId(0), lane_sequence: 1, requests });
        let header = Header {
            epoch: Epoch(0),
            view: View(0),
            sequence: self.sequence,
            parent: self.parent,
            time: WallTime(1_000_000_000 + self.sequence.0),
            leader: ReplicaId(0),
            batches: BoundedVec::new(vec![batch.reference()]).unwrap(),
            payload_root: merkle::root(&batch.payload_leaves()),
            new_view_digest: None,
            control: None,
        };
        self.parent = header.id();
        let header = Signed { body: header, signature: Signature::default() };
        let block = Block { header, batches: BoundedVec::new(vec![batch]).unwrap() };
        self.executor.execute(&block).unwrap()
    }
}

fn request(who: u8, nonce: u64, operations: Vec<Operation>) -> Request {
    let operations = BoundedVec::new(operations).unwrap();
    let body = RequestBody { session: PublicKey([who; 32]), nonce: Nonce(nonce), operations };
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
    let mut replica = Replica::new();
    let enters = |who: u8| {
        let register = ChatOperation::Register { name: format!("person {who}") };
        let join = ChatOperation::Join { room: "lobby".into() };
        let enter = if who == 1 { create("lobby", Access::Public) } else { does(&join) };
        request(who, 1, vec![does(&register), enter])
    };
    let entered = replica.executes((1..=10).map(enters).collect());
    assert!(entered.results.iter().all(is_done));
    let query = ChatQuestion::Members { room: "lobby".into(), reader: None, after: None, limit: 0 };
    let answers = replica.executes(vec![request(1, 2, vec![asks(&query); 300])]);
    // A megabyte, of which each entry takes 256 bytes: the room, ten members and their names,
    // without the first four.
    let expected = (1 << 20) / (256 * (1 + 10 + 10 - 4));
    assert_eq!(answers.results.iter().take_while(|result| is_done(result)).count(), expected);
}

// Faults: F-W10
#[test]
fn early_and_duplicate_operations_are_also_hidden_from_non_members() {
    let mut replica = Replica::new();
    let register = does(&ChatOperation::Register { name: "ada".into() });
    let rooms = [create("attic", Access::InviteOnly), create("lobby", Access::Public)];
    let opened = replica.executes(vec![request(1, 1, [vec![register], rooms.to_vec()].concat())]);
    assert_eq!(opened.results.iter().map(is_shown).collect::<Vec<_>>(), [true, false, true]);
    // Nobody knows yet what the cellar will be.
    let early = replica.executes(vec![post(3, "attic"), post(4, "cellar"), post(5, "lobby")]);
    assert_eq!(early.results.iter().map(is_shown).collect::<Vec<_>>(), [false, false, true]);
    let twice = replica.executes(vec![post(2, "attic"), post(2, "attic")]);
    assert!(!is_shown(twice.results.last().unwrap()));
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
    let done = replica.executes(vec![request(1, 6, others.to_vec())]);
    assert_eq!(done.results.iter().map(is_shown).collect::<Vec<_>>(), [false, false, false, false, true]);
}

/// Clients order a query when replicas respond differently. Anyone who saw a signed query could
/// replay it and read the room.
// Faults: F-W10
#[test]
fn ordered_signed_queries_are_hidden_from_non_members() {
    let mut replica = Replica::new();
    let plain = ChatQuestion::Head { room: "attic".into() };
    let signed = plain.signed(&person(1), &Members::of(&committee()).clients, WallTime(1));
    // The second one comes too early.
    let asked = replica.executes(vec![
        request(1, 1, vec![asks(&signed), asks(&plain)]),
        request(1, 3, vec![asks(&signed), asks(&plain)]),
    ]);
    assert_eq!(asked.results.iter().map(is_shown).collect::<Vec<_>>(), [false, true, false, true]);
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
        let mut replica = Replica::of(&Committee {
            genesis_salt: salt_with_rules_version([7; 32], rules),
            demo: true,
            ..committee()
        });
        replica.executes(vec![request(1, 1, vec![does(&ChatOperation::Register { name: "ada".into() })])]);
        let operations = vec![subscribe.clone(), truncated.clone(), reserve.clone()];
        // The first request is applied, the second comes too early, and the third is a stranger's.
        let requests = [(1, 2), (1, 4), (2, 1)].map(|(who, nonce)| request(who, nonce, operations.clone()));
        let results = replica.executes(requests.into()).results;
        assert_eq!(results.iter().map(is_shown).collect::<Vec<_>>(), [are_shown; 9], "rules version {rules}");
        assert_eq!(is_done(&results[0]), rules == 6);
    }
}
