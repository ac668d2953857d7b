//! One valid sample of every message exchanged between clients and replicas.

use crate::samples::{blob, bounded_list, certificate, committee, fetches, header, request, signed, stable};
use outvote_types::blob_transfer::{BlobAction, BlobCredential, BlobRequest, BlobResponse, BlobStatus};
use outvote_types::client::{Bundle, Hint, OperationOutcome, ProvenResult, ReceiptParts, StreamedOperation};
use outvote_types::joining::{Applicant, JoinPlan, JoinRequest, JoinResponse, SignedApplicant, WaitingList};
use outvote_types::news::{
    Address, CopyRequest, CopyResponse, GossipResponse, MembershipGossip, PendingChange, SignedAddress,
};
use outvote_types::reply::QueryResponses;
use outvote_types::{
    Answer, Change, Digest, Epoch, EpochChangeProof, Member, Mode, Nonce, PayloadLeaf, Phase, PublicKey,
    ReplicaId, Reply, ResponseStatement, ResultKind, ResultLeaf, Sequence, Signature, Signed, ToClient,
    ToReplica, View, WallTime, merkle,
};

const SESSION: PublicKey = PublicKey([1; 32]);
const SIGNATURE: Signature = Signature([2; 64]);
const NONCE: Nonce = Nonce(7);

/// Returns one client message of each kind.
#[must_use]
pub fn to_replica() -> Vec<ToReplica> {
    vec![
        ToReplica::Submit(bounded_list(vec![request(1), request(2)])),
        ToReplica::Watch(bounded_list(vec![SESSION])),
        ToReplica::Ask { session: SESSION, nonce: NONCE },
        ToReplica::Session(SESSION),
        ToReplica::Query { id: 1, min_sequence: Sequence(2), query: blob(b"what?") },
        ToReplica::Receipt { id: 1, session: SESSION, nonce: NONCE, index: 3 },
        ToReplica::ReceiptAt { id: 1, sequence: Sequence(2), position: 3 },
        ToReplica::Follow { from: Sequence(2) },
        ToReplica::More { upto: Sequence(2) },
        ToReplica::Inspect { id: 1, what: blob(b"status") },
        ToReplica::Behave { id: 1, behaviour: blob(b"mute") },
        ToReplica::GetGossip { from: Epoch(1) },
        ToReplica::Gossip(Box::new(gossip())),
        ToReplica::Copy(Box::new(CopyRequest {
            requester: SESSION,
            fetch: fetches().pop(),
            signature: SIGNATURE,
        })),
        ToReplica::Apply(Box::new(JoinRequest {
            secret: [3; 16],
            applicant: Some(SignedApplicant { applicant: applicant(), signature: SIGNATURE }),
        })),
        ToReplica::Blob(Box::new(BlobRequest {
            id: outvote_types::BlobId::MIN,
            credential: BlobCredential::Query(blob(b"may I?")),
            action: BlobAction::PutChunk(1, blob(b"chunk")),
        })),
        ToReplica::Broadcast(blob(b"seen")),
        ToReplica::Introduce { key: PublicKey([1; 32]), signature: SIGNATURE },
        ToReplica::WatchQuery {
            id: 1,
            min_sequence: Sequence(2),
            known: Digest([3; 32]),
            query: blob(b"news"),
        },
        ToReplica::UnwatchQuery { id: 1 },
        ToReplica::Forwarded(blob(b"request")),
        ToReplica::RouteMessage(blob(b"list")),
    ]
}

fn applicant() -> Applicant {
    let member = Member { consensus_key: SESSION, link_key: PublicKey([5; 32]) };
    Applicant { member, address: blob(b"eve.example.org:4100"), http: blob(b""), name: blob(b"eve") }
}

fn waiting_list() -> WaitingList {
    let come = bounded_list(vec![applicant()]);
    let plan = JoinPlan { mode: Mode::Byzantine, leave: Some(ReplicaId(3)), come, is_confirmed: true };
    WaitingList { committee: Digest([4; 32]), applicants: plan.come.clone(), plan: Some(plan) }
}

fn gossip() -> MembershipGossip {
    let committee = committee();
    let time = WallTime(5);
    let by_one = || bounded_list(vec![(ReplicaId(1), SIGNATURE)]);
    let leave = bounded_list(vec![ReplicaId(0)]);
    let come = bounded_list(committee.members[..1].to_vec());
    let change = Change { mode: committee.mode, expires: time, leave, come };
    let change = PendingChange {
        change,
        approvals: by_one(),
        withdrawals: by_one(),
        consents: bounded_list(vec![(SESSION, SIGNATURE)]),
    };
    let body = Address {
        of: SESSION,
        by: SESSION,
        time,
        address: blob(b"dee:1"),
        http: blob(b""),
        name: blob(b"dee"),
    };
    MembershipGossip {
        committee: committee.config_digest(),
        epoch_proofs: bounded_list(vec![EpochChangeProof {
            headers: bounded_list(vec![header().body]),
            certificate: certificate(Phase::Commit),
        }]),
        changes: bounded_list(vec![change]),
        addresses: bounded_list(vec![SignedAddress { body, signature: SIGNATURE }]),
        stable: Some(stable()),
    }
}

fn leaf() -> (ResultLeaf, Answer) {
    let answer = Answer::refused("no-such-room", "there is no room `lobby`");
    let request = Digest([5; 32]);
    let kind = ResultKind::Refused;
    (ResultLeaf { request, index: 1, kind, answer: answer.digest() }, answer)
}

fn reply() -> Signed<Reply> {
    let sequence = Sequence(9);
    let id = Digest([7; 32]);
    let result_root = Digest([8; 32]);
    signed(Reply { sequence, id, result_root, replica: ReplicaId(2) })
}

fn tree() -> merkle::Tree {
    merkle::Tree::new(vec![merkle::leaf(b"a"), merkle::leaf(b"b"), merkle::leaf(b"c")])
}

fn path() -> merkle::Path {
    tree().path(1).unwrap_or_default()
}

fn receipt_parts() -> ReceiptParts {
    let (result_leaf, answer) = leaf();
    let payload_leaf = PayloadLeaf {
        session: SESSION,
        nonce: NONCE,
        index: 1,
        request: Digest([5; 32]),
        author: PublicKey([3; 32]),
        query: false,
        payload: Digest::of(b"hello"),
    };
    ReceiptParts {
        payload: blob(b"hello"),
        payload_leaf,
        payload_path: path(),
        headers: bounded_list(vec![header()]),
        certificate: certificate(Phase::Commit),
        released: Some((bounded_list(vec![header()]), certificate(Phase::Commit))),
        result_leaf,
        result_path: path(),
        answer,
        reply: reply(),
    }
}

/// Returns one message of each kind from a replica to a client.
#[must_use]
pub fn to_client() -> Vec<ToClient> {
    let (leaf, answer) = leaf();
    let hint = Hint { view: View(2), window_ms: 500, is_crowded: true };
    let session = SESSION;
    let nonce = NONCE;
    let operations = bounded_list(vec![OperationOutcome { kind: leaf.kind, answer: answer.clone() }]);
    let result = ProvenResult { position: 1, session, nonce, request: leaf.request, operations };
    let bundle =
        Bundle { results: bounded_list(vec![result]), paths: tree().paths(&[1]).unwrap_or_default() };
    let operation = StreamedOperation {
        position: 1,
        leaf,
        author: PublicKey([3; 32]),
        payload: blob(b"hello"),
        answer: Answer::done(vec![1, 2]),
    };
    let query = Digest([4; 32]);
    let sequence = Sequence(9);
    let replica = ReplicaId(2);
    let outcome = signed(ResponseStatement { question: query, sequence, answer: answer.digest(), replica });
    let outcomes = signed(QueryResponses { each: bounded_list(vec![(1, outcome.body)]), replica });
    vec![
        ToClient::Results { reply: reply(), hint, bundle },
        ToClient::Busy { session, nonce, retry_after_ms: 50 },
        ToClient::Invalid { session, nonce, reason: blob(b"a bad signature") },
        ToClient::Session { session, next: nonce, sequence },
        ToClient::Answer { id: 1, outcome, answer: answer.clone() },
        ToClient::Receipt { id: 1, parts: Some(Box::new(receipt_parts())) },
        ToClient::Block {
            header: Box::new(header()),
            reply: reply(),
            operations: bounded_list(vec![operation]),
        },
        ToClient::StreamGone { oldest: Sequence(2) },
        ToClient::Report { id: 1, json: blob(b"{}") },
        ToClient::Behaved { id: 1, refusal: blob(b"no demo") },
        ToClient::Welcome { cluster: Digest([4; 32]), hint, executed: sequence },
        ToClient::NotYet(hint),
        ToClient::News(Box::new(GossipResponse {
            first: Some(committee()),
            gossip: gossip(),
            ..GossipResponse::default()
        })),
        ToClient::Copied(Box::new(CopyResponse::Digest(sequence, Digest([4; 32])))),
        ToClient::Answers { outcomes, answers: bounded_list(vec![answer]) },
        ToClient::Applied(Box::new(JoinResponse::Waiting(waiting_list()))),
        ToClient::Blob(Box::new(BlobResponse::Status(BlobStatus {
            missing: bounded_list(vec![1, 2]),
            ..BlobStatus::default()
        }))),
        ToClient::Changed { id: 1, known: Digest([3; 32]) },
        ToClient::WatchRefused { id: 1 },
    ]
}
