//! Tests the signed bytes, the identifiers and the validity of messages.

use outvote_types::block::{Batch, Block, Header};
use outvote_types::evidence::is_header_allowed;
use outvote_types::limits::{MAX_BATCH_BYTES, MAX_BATCHES_PER_HEADER, MAX_BLOCK_BYTES, MAX_REPLICAS};
use outvote_types::{
    Blob, BoundedVec, Certificate, Data, Digest, Domain, Epoch, Evidence, Hashed, Kind, Message, Mode,
    NewViewBody, Nonce, Operation, Parameters, Phase, PublicKey, Quorum, Rank, ReplicaId, Request,
    RequestBody, Rule, Sequence, Signable, Signature, Signed, View, ViewChangeHead, Vote, WallTime, decode,
    encode,
};

fn quorum() -> Quorum {
    Quorum::of(Mode::Byzantine, 4).unwrap()
}

fn request(nonce: u64, signature: u8) -> Request {
    let operation = Operation { author: None, query: false, payload: Blob::new(b"hello".to_vec()).unwrap() };
    let operations = BoundedVec::new(vec![operation.clone(), operation]).unwrap();
    let body = RequestBody { session: PublicKey([7; 32]), nonce: Nonce(nonce), salt: None, operations };
    Request { body: body.into(), signature: Signature([signature; 64]) }
}

fn header(view: u64, time: u64) -> Header {
    Header {
        epoch: Epoch(0),
        view: View(view),
        sequence: Sequence(1),
        parent: Digest::of(b"parent"),
        time: WallTime(time),
        leader: quorum().leader(View(view)),
        batches: BoundedVec::default(),
        payload_root: Digest::ZERO,
        new_view_digest: None,
        control: None,
    }
}

pub(crate) fn signed<B>(body: B) -> Signed<B> {
    Signed::new(body, Signature::default())
}

/// M2, M3: other clusters, epochs, configurations and kinds sign other bytes; clients' domain
/// forgets the epoch.
// Faults: F-K15, F-R07
#[test]
fn every_part_of_the_domain_changes_the_signed_bytes() {
    let cluster = Digest::of(b"cluster");
    let config = Digest::of(b"config");
    let base = Domain::replicas(&cluster, Epoch(0), &config);
    let body = Digest::of(b"body");
    let bytes = base.signing_bytes(Kind::Prepare, &body);
    let others = [
        Domain::replicas(&config, Epoch(0), &config).signing_bytes(Kind::Prepare, &body),
        Domain::replicas(&cluster, Epoch(1), &config).signing_bytes(Kind::Prepare, &body),
        Domain::replicas(&cluster, Epoch(0), &cluster).signing_bytes(Kind::Prepare, &body),
        base.signing_bytes(Kind::Commit, &body),
        base.signing_bytes(Kind::Prepare, &Digest::ZERO),
        Domain::clients(&cluster).signing_bytes(Kind::Prepare, &body),
    ];
    assert!(others.iter().all(|other| *other != bytes));
    assert_eq!(Domain::clients(&cluster), Domain::replicas(&cluster, Epoch(0), &Digest::ZERO));
}

/// M5, M9: a request's identity ignores its signature, a batch's identity covers it.
#[test]
fn request_ids_ignore_signatures_but_batch_ids_cover_them() {
    let a = request(1, 1);
    let b = request(1, 2);
    assert_eq!(a.digest(), b.digest());
    let batch = |request| {
        Hashed::new(Batch { requests: BoundedVec::new(vec![request]).unwrap(), ..Batch::default() })
    };
    assert_ne!(batch(a).digest(), batch(b.clone()).digest());
    let bytes = encode(&batch(b));
    let decoded: Hashed<Batch> = decode(&bytes).unwrap();
    assert_eq!(decoded.digest(), Digest::of(&bytes), "and nobody but its bytes says what it is");
}

/// M10: an author's signature fits one session, one nonce and one position in the request.
// Faults: F-K15, F-R07
#[test]
fn an_authors_bytes_are_bound_to_session_nonce_and_index() {
    let domain = Domain::clients(&Digest::of(b"cluster"));
    let request = request(1, 0);
    let operation = &request.body.operations[0];
    let bytes = |session: u8, nonce, index| {
        operation.author_signing_bytes(&domain, &PublicKey([session; 32]), Nonce(nonce), index)
    };
    assert_ne!(bytes(7, 1, 0), bytes(8, 1, 0));
    assert_ne!(bytes(7, 1, 0), bytes(7, 2, 0));
    assert_ne!(bytes(7, 1, 0), bytes(7, 1, 1));
}

/// Q4: strangers, repeated or unordered signers, and too few of them make no certificate.
// Faults: F-M09, F-R10, F-R12
#[test]
fn a_certificate_needs_a_quorum_of_distinct_members() {
    let of = |voters: &[u16]| Certificate {
        phase: Phase::Prepare,
        view: View(0),
        sequence: Sequence(1),
        id: Digest::ZERO,
        votes: BoundedVec::new(voters.iter().map(|id| (ReplicaId(*id), Signature::default())).collect())
            .unwrap(),
    };
    assert!(of(&[0, 1, 3]).is_well_formed(quorum()));
    for bad in [&[0, 1][..], &[0, 1, 1], &[1, 0, 2], &[0, 1, 4]] {
        assert!(!of(bad).is_well_formed(quorum()), "{bad:?}");
    }
}

/// Q5: a higher view outranks any sequence of a lower one.
#[test]
fn ranks_compare_the_view_first() {
    let long = Rank { view: View(1), sequence: Sequence(100) };
    let short = Rank { view: View(2), sequence: Sequence(1) };
    assert!(short > long && Rank::default() < long);
    let head = |rank, replica| {
        signed(ViewChangeHead { view: View(3), rank, id: Digest::of(b"x"), replica: ReplicaId(replica) })
    };
    let heads = BoundedVec::new(vec![head(long, 0), head(short, 1), head(Rank::default(), 2)]).unwrap();
    let body = NewViewBody { view: View(3), leader: ReplicaId(3), heads };
    assert!(body.is_allowed(quorum()));
    assert_eq!(body.base().unwrap().0, short);
}

/// X1, X2: two bodies for one slot convict; two slots, two phases or one body twice do not.
// Faults: F-R03
#[test]
fn evidence_convicts_only_for_behaviour_that_no_correct_replica_shows() {
    let vote = |phase, sequence, id: &[u8]| {
        signed(Vote {
            phase,
            view: View(0),
            sequence: Sequence(sequence),
            id: Digest::of(id),
            replica: ReplicaId(2),
        })
    };
    let charge = |evidence: Evidence| evidence.charge(quorum(), Epoch(0));
    let double = Evidence::Votes(vote(Phase::Commit, 1, b"a"), vote(Phase::Commit, 1, b"b"));
    let found = charge(double).unwrap();
    assert_eq!((found.accused, found.rule), (ReplicaId(2), Rule::TwoCommits));
    for (a, b) in [
        (vote(Phase::Commit, 1, b"a"), vote(Phase::Commit, 1, b"a")),
        (vote(Phase::Commit, 1, b"a"), vote(Phase::Commit, 2, b"b")),
        (vote(Phase::Commit, 1, b"a"), vote(Phase::Prepare, 1, b"b")),
    ] {
        assert_eq!(charge(Evidence::Votes(a, b)), None);
    }
    let headers = Evidence::Headers(Box::new(signed(header(0, 1))), Box::new(signed(header(0, 2))));
    assert_eq!(charge(headers).unwrap().rule, Rule::TwoProposals);
    let other_view = Evidence::Headers(Box::new(signed(header(0, 1))), Box::new(signed(header(1, 2))));
    assert_eq!(charge(other_view), None);
    assert_eq!(
        charge(Evidence::Header(Box::new(signed(header(0, 1))))),
        None,
        "an allowed header convicts nobody"
    );
    let mut forbidden = header(0, 1);
    forbidden.control = Some(Blob::new(vec![1]).unwrap());
    assert_eq!(charge(Evidence::Header(Box::new(signed(forbidden)))).unwrap().rule, Rule::ForbiddenHeader);
}

/// N8, M4: a header's validity depends only on its bytes, including its leader's index, and on the
/// committee.
#[test]
fn the_validity_of_a_header_depends_only_on_its_bytes() {
    assert!(is_header_allowed(&header(0, 1), quorum(), Epoch(0)));
    assert!(!is_header_allowed(&header(0, 1), quorum(), Epoch(1)));
    let mut usurped = header(0, 1);
    usurped.leader = ReplicaId(1);
    assert_eq!(usurped.signer(), ReplicaId(1));
    assert!(!is_header_allowed(&usurped, quorum(), Epoch(0)));
    let mut genesis = header(0, 1);
    genesis.sequence = Sequence(0);
    assert!(!is_header_allowed(&genesis, quorum(), Epoch(0)));
}

// C1: a block's contribution to the agreed byte count follows from its header alone, and equals its
// size on the wire.
#[test]
fn a_header_determines_the_size_of_its_block() {
    for requests in [vec![], vec![request(1, 2)], (0..50).map(|nonce| request(nonce, 3)).collect()] {
        let batch =
            Batch { author: ReplicaId(0), lane_sequence: 1, requests: BoundedVec::truncated(requests) };
        let batches = if batch.requests.is_empty() { vec![] } else { vec![Hashed::new(batch)] };
        let mut header = header(1, 2);
        header.batches = BoundedVec::truncated(batches.iter().map(Hashed::reference).collect());
        let bytes = header.block_bytes();
        let block = Block { header: signed(header), batches: BoundedVec::truncated(batches) };
        assert_eq!(bytes, encode(&block).len() as u64);
    }
}

/// A batch of exactly so many bytes.
fn batch_of(lane_sequence: u64, bytes: usize) -> Batch {
    let with = |payloads: [usize; 8]| {
        let operations = payloads.map(|bytes| Operation {
            author: None,
            query: false,
            payload: Blob::new(vec![0; bytes]).unwrap(),
        });
        let operations = BoundedVec::truncated(operations.to_vec());
        let body = RequestBody { session: PublicKey([7; 32]), nonce: Nonce(1), salt: None, operations };
        let request = Request { body: body.into(), signature: Signature::default() };
        Batch { author: ReplicaId(0), lane_sequence, requests: BoundedVec::truncated(vec![request]) }
    };
    let rest = bytes - with([0; 8]).encoded_bytes();
    let mut payloads = [rest / 8; 8];
    payloads[0] += rest % 8;
    with(payloads)
}

// N8, B1: the largest block that a leader may sign can be sent whole, with the longest certificate.
#[test]
fn the_largest_block_fits_into_a_message() {
    let each = MAX_BATCH_BYTES / MAX_BATCHES_PER_HEADER;
    let batches: Vec<Hashed<Batch>> =
        (0..MAX_BATCHES_PER_HEADER).map(|lane| batch_of(lane as u64, each).into()).collect();
    let mut header = header(1, 2);
    header.new_view_digest = Some(Digest::ZERO);
    header.batches = BoundedVec::truncated(batches.iter().map(Hashed::reference).collect());
    assert_eq!(header.batches.iter().map(|batch| batch.bytes as usize).sum::<usize>(), MAX_BATCH_BYTES);
    assert!(is_header_allowed(&header, quorum(), Epoch(0)));
    let votes = (0..MAX_REPLICAS).map(|id| (ReplicaId(id as u16), Signature::default())).collect();
    let certificate = Certificate {
        phase: Phase::Commit,
        view: header.view,
        sequence: header.sequence,
        id: header.id(),
        votes: BoundedVec::truncated(votes),
    };
    let block = Block { header: signed(header), batches: BoundedVec::truncated(batches) };
    let range = Data::Range { blocks: BoundedVec::truncated(vec![block]), certificate };
    let bytes = encode(&Message::Data(range)).len();
    assert!((MAX_BATCH_BYTES..=MAX_BLOCK_BYTES).contains(&bytes), "{bytes}");
}

// C1: at each multiple of C, and in between where many bytes come together.
#[test]
fn a_checkpoint_is_due_after_enough_blocks_or_bytes() {
    let parameters = Parameters { checkpoint_interval: 8, checkpoint_bytes: 1_000, ..Parameters::default() };
    let due = |sequence, bytes| parameters.is_checkpoint(Sequence(sequence), bytes);
    assert!(due(8, 1) && due(16, 999) && due(3, 1_000) && due(3, 5_000));
    assert!(!due(7, 999) && !due(0, 0) && !due(1, 0));
    let defaults = Parameters::default();
    assert_eq!((defaults.checkpoint_interval, defaults.checkpoint_bytes), (1024, 64 << 20));
}

// The client's clock is never used. This test stops compiling if a request gets another field.
// Faults: F-K18
#[test]
fn a_request_contains_no_timestamp() {
    let Request { body, signature } = request(1, 1);
    let RequestBody { session, nonce, salt, operations } = (*body).clone();
    let Operation { author, query, payload } = operations[0].clone();
    assert!(salt.is_none() && author.is_none() && !query && nonce == Nonce(1));
    let parts = [session.0.len() + 8 + signature.0.len(), 4 + operations.len() * (1 + 1 + 4 + payload.len())];
    let whole = encode(&Request { body, signature });
    assert_eq!(whole.len(), parts.iter().sum::<usize>(), "no byte is left for a clock");
}
