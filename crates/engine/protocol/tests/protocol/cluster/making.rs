//! Builders for test data: committees, requests, blocks and votes.

use outvote_protocol::Draft;
use outvote_types::{
    Batch, Blob, Block, BoundedVec, Committee, Digest, Epoch, Hashed, Header, Member, Message, Mode, NewView,
    Nonce, Operation, Parameters, Phase, Prepare, Propose, PublicKey, ReplicaId, Request, RequestBody,
    Sequence, Signature, Signed, SignedHeader, View, ViewChange, Vote, WallTime, merkle,
};
use std::sync::Arc;

pub fn committee(n: u8, checkpoint_interval: u64) -> Committee {
    let members =
        (0..n).map(|i| Member { consensus_key: PublicKey([i + 1; 32]), link_key: PublicKey([i + 101; 32]) });
    Committee {
        genesis_salt: [7; 32],
        epoch: Epoch(0),
        mode: Mode::Byzantine,
        demo: false,
        parameters: Parameters { checkpoint_interval, ..Parameters::default() },
        members: BoundedVec::truncated(members.collect()),
    }
}

pub fn signed<B>(body: B) -> Signed<B> {
    Signed::new(body, Signature::default())
}

pub fn request(client: u8, nonce: u64, payload: &[u8]) -> Request {
    request_of(PublicKey([client; 32]), nonce, payload)
}

pub fn request_of(session: PublicKey, nonce: u64, payload: &[u8]) -> Request {
    let operation = Operation { author: None, query: false, payload: Blob::new(payload.to_vec()).unwrap() };
    Request {
        body: RequestBody {
            session,
            nonce: Nonce(nonce),
            salt: None,
            operations: BoundedVec::truncated(vec![operation]),
        }
        .into(),
        signature: Signature::default(),
    }
}

/// The session with this number, of more than a byte can name.
pub fn session(number: u64) -> PublicKey {
    let mut key = [7; 32];
    key[..8].copy_from_slice(&number.to_le_bytes());
    PublicKey(key)
}

/// The first request of such a session.
pub fn first_of(number: u64) -> Request {
    request_of(session(number), 1, b"x")
}

/// The same with so many operations, with nothing in them.
pub fn envelope_of(number: u64, operations: usize) -> Request {
    let nothing = Operation { author: None, query: false, payload: Blob::default() };
    let operations = BoundedVec::truncated(vec![nothing; operations]);
    let body = RequestBody { session: session(number), nonce: Nonce(1), salt: None, operations };
    Request { body: body.into(), signature: Signature::default() }
}

/// A header with batches that hold these requests.
pub fn block(
    leader: u16,
    view: u64,
    sequence: u64,
    parent: Digest,
    time: u64,
    requests: &[Request],
) -> (SignedHeader, Vec<Hashed<Batch>>) {
    let batches = if requests.is_empty() {
        Vec::new()
    } else {
        vec![Hashed::new(Batch {
            author: ReplicaId(leader),
            lane_sequence: sequence,
            requests: BoundedVec::truncated(requests.to_vec()),
        })]
    };
    let leaves: Vec<Digest> = batches.iter().flat_map(|batch| batch.payload_leaves()).collect();
    let header = Header {
        epoch: Epoch(0),
        view: View(view),
        sequence: Sequence(sequence),
        parent,
        time: WallTime(time),
        leader: ReplicaId(leader),
        batches: BoundedVec::truncated(batches.iter().map(Hashed::reference).collect()),
        payload_root: merkle::root(&leaves),
        new_view_digest: None,
        control: None,
    };
    (signed(header), batches)
}

/// These blocks, one on the other above genesis, whatever their headers said of their places.
pub fn chain(
    genesis: Digest,
    blocks: impl Iterator<Item = (SignedHeader, Vec<Hashed<Batch>>)>,
) -> Vec<Arc<Block>> {
    let mut parent = genesis;
    let blocks = (1..).zip(blocks).map(|(sequence, (mut header, batches))| {
        header.body.sequence = Sequence(sequence);
        header.body.parent = parent;
        parent = header.body.id();
        Arc::new(Block { header, batches: BoundedVec::truncated(batches) })
    });
    blocks.collect()
}

pub fn vote(phase: Phase, header: &Header, replica: u16) -> Signed<Vote> {
    signed(Vote {
        phase,
        view: header.view,
        sequence: header.sequence,
        id: header.id(),
        replica: ReplicaId(replica),
    })
}

pub fn propose(header: &SignedHeader, batches: &[Hashed<Batch>]) -> Message {
    Message::Propose(Box::new(Propose {
        header: header.clone(),
        prepare: vote(Phase::Prepare, &header.body, header.body.leader.0),
        batches: BoundedVec::truncated(batches.to_vec()),
    }))
}

pub fn prepare(header: &SignedHeader, replica: u16) -> Message {
    Message::Prepare(Box::new(Prepare {
        vote: vote(Phase::Prepare, &header.body, replica),
        header: header.clone(),
    }))
}

pub(super) fn sign(draft: Draft) -> (Message, bool) {
    let message = match draft {
        Draft::Propose { header, batches } => {
            let header = signed(*header);
            propose(&header, &batches)
        }
        Draft::Prepare { vote, header } => {
            Message::Prepare(Box::new(Prepare { vote: signed(vote), header: *header }))
        }
        Draft::Commit(vote) => Message::Commit(signed(vote)),
        Draft::Suspect(suspect) => Message::Suspect(signed(suspect)),
        Draft::ViewChange { head, certificate, timeout } => {
            let head = signed(head);
            let certificate = certificate.map(|certificate| *certificate);
            Message::ViewChange(Box::new(ViewChange { head, certificate, timeout: *timeout }))
        }
        Draft::NewView { body, certificate } => {
            let certificate = certificate.map(|certificate| *certificate);
            Message::NewView(Box::new(NewView { signed: signed(body), certificate }))
        }
        Draft::Heartbeat(heartbeat) => Message::Heartbeat(signed(heartbeat)),
        Draft::Status(status) => Message::Status(signed(status)),
        Draft::Checkpoint(vote) => Message::Checkpoint(signed(vote).into()),
        Draft::Fetch(fetch) => Message::Fetch(signed(fetch)),
        Draft::Ready(message) => return (*message, false),
    };
    (message, true)
}
