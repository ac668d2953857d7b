//! Tests the validity conditions of each message type.

use crate::common::World;
use crate::why;
use outvote_types::*;

#[test]
fn a_proposal_must_be_consistent_with_its_parts() {
    let world = World::new();
    let mut checker = world.checker();
    let batch = world.batch(vec![world.request(9, 1, b"a")]);
    let good = world.propose(vec![batch]);
    let other = world.header(0, 1, Digest::ZERO, &[]);
    let mut wrong = good.clone();
    wrong.prepare = world.vote(Phase::Prepare, &good.header.body, 2);
    assert!(why(checker.check(Message::Propose(Box::new(wrong)))).contains("another replica"));
    let mut wrong = good.clone();
    wrong.prepare = world.vote(Phase::Prepare, &other.body, 0);
    assert!(why(checker.check(Message::Propose(Box::new(wrong)))).contains("not for its header"));
    let mut wrong = good.clone();
    wrong.batches = BoundedVec::new(vec![world.batch(vec![world.request(9, 2, b"b")])]).unwrap();
    assert!(why(checker.check(Message::Propose(Box::new(wrong)))).contains("do not match the header"));
    let mut without = good;
    without.batches = BoundedVec::default();
    assert!(checker.check(Message::Propose(Box::new(without))).is_ok(), "batches may follow later");
    let vote = world.vote(Phase::Prepare, &other.body, 2);
    let echo = Prepare { vote, header: world.header(0, 1, world.committee.genesis_id(), &[]) };
    assert!(why(checker.check(Message::Prepare(Box::new(echo)))).contains("attached header"));
}

// D22: a reminder shows one member's statements, each in its own field and with its own signature.
#[test]
fn a_reminder_holds_statements_of_only_one_member() {
    let world = World::new();
    let good = world.reminder(2);
    let check = |reminder: Reminder| world.checker().check(Message::Reminder(Box::new(reminder)));
    assert!(check(good.clone()).is_ok());
    assert!(check(Reminder { prepare: None, head: None, ..good.clone() }).is_ok());
    let swapped = Reminder { prepare: good.commit.clone(), commit: good.prepare.clone(), head: None };
    let mixed = Reminder { head: world.reminder(1).head, ..good.clone() };
    for bad in [swapped, mixed, Reminder::default()] {
        assert!(why(check(bad)).contains("D22"));
    }
    let mut forged = good;
    forged.commit.as_mut().unwrap().signature.0[3] ^= 1;
    assert!(why(check(forged)).contains("invalid signature"));
}

// Faults: F-M09, F-M18, F-R10, F-R11, F-R12
#[test]
fn certificates_need_a_quorum_of_distinct_members_in_order() {
    let world = World::new();
    let header = world.header(0, 1, world.committee.genesis_id(), &[]).body;
    let good = world.certificate(Phase::Commit, &header);
    let vote = |id: u16| (ReplicaId(id), world.vote(Phase::Commit, &header, id % 4).signature);
    for ids in [vec![0, 1], vec![0, 1, 1], vec![1, 0, 3], vec![0, 1, 4], vec![0, 0, 1, 3], vec![]] {
        let votes = BoundedVec::new(ids.iter().map(|id| vote(*id)).collect()).unwrap();
        let bad = Certificate { votes, ..good.clone() };
        assert!(why(world.checker().check(Message::Certificate(bad))).contains("Q4"), "{ids:?}");
    }
    // One vote's signature under another's name, and a prepare certificate posing as a commit
    // certificate.
    let mut votes = good.votes.clone().into_inner();
    votes[0].1 = votes[1].1;
    let bad = Certificate { votes: BoundedVec::new(votes).unwrap(), ..good.clone() };
    assert!(world.checker().check(Message::Certificate(bad)).is_err());
    let posing = Certificate { phase: Phase::Commit, ..world.certificate(Phase::Prepare, &header) };
    assert!(world.checker().check(Message::Certificate(posing)).is_err());
    let genesis = Certificate { sequence: Sequence(0), ..good.clone() };
    assert!(world.checker().prepare(Message::Certificate(genesis)).is_err());
    assert!(world.checker().check(Message::Certificate(good)).is_ok());
}

// Faults: F-R13
#[test]
fn a_view_change_shows_exactly_what_its_head_claims() {
    // V16: the attached certificate is valid and equals the claimed rank and id. V19: so does an
    // opening's.
    let world = World::new();
    let header = world.header(0, 1, world.committee.genesis_id(), &[]).body;
    let other = world.header(0, 2, header.id(), &[]).body;
    let good = world.view_change(Some(&header));
    let reject = |change: ViewChange| {
        let rejected = world.checker().check(Message::ViewChange(Box::new(change))).unwrap_err();
        assert_eq!(rejected.evidence, None, "X2: a relay can frame nobody");
    };
    reject(ViewChange { certificate: None, ..good.clone() });
    reject(ViewChange { certificate: Some(world.certificate(Phase::Prepare, &other)), ..good.clone() });
    reject(ViewChange { timeout: world.timeout(1), ..good.clone() });
    reject(ViewChange { certificate: good.certificate.clone(), ..world.view_change(None) });
    // A certificate of the right rank for another block; no certificate for what is genesis in one
    // part only.
    let rival = Header { time: header.time.next(), ..header.clone() };
    reject(ViewChange { certificate: Some(world.certificate(Phase::Prepare, &rival)), ..good.clone() });
    for (rank, id) in [(header.rank(), world.committee.genesis_id()), (Rank::default(), header.id())] {
        let head = world.sign(ViewChangeHead { rank, id, ..good.head.body });
        reject(ViewChange { head, certificate: None, ..good.clone() });
    }
    let opening = world.new_view(Some(&header));
    for certificate in [None, Some(world.certificate(Phase::Prepare, &other))] {
        let bad = NewView { certificate, ..opening.clone() };
        let rejected = world.checker().check(Message::NewView(Box::new(bad))).unwrap_err();
        assert_eq!(rejected.evidence, None);
    }
    // V19: each head carries its own signer's signature, whatever the leader signed around it.
    let mut heads = opening.signed.body.heads.clone().into_inner();
    heads[1].signature.0[0] ^= 1;
    let body = NewViewBody { heads: BoundedVec::truncated(heads), ..opening.signed.body.clone() };
    let bad = NewView { signed: world.sign(body), ..opening };
    assert!(world.checker().check(Message::NewView(Box::new(bad))).is_err());
    let commit = ViewChange { certificate: Some(world.certificate(Phase::Commit, &header)), ..good };
    assert!(
        world.checker().check(Message::ViewChange(Box::new(commit))).is_ok(),
        "Q5: as good as a PREPARE one"
    );
}

#[test]
fn votes_and_fetches_must_refer_to_valid_sequence_numbers() {
    let world = World::new();
    let accepts = |message| world.checker().check(message).is_ok();
    let commit = |sequence| {
        let vote = world.vote(Phase::Commit, &world.header(0, 1, Digest::ZERO, &[]).body, 1).body;
        accepts(Message::Commit(world.sign(Vote { sequence: Sequence(sequence), ..vote })))
    };
    // Q4: nobody votes for genesis.
    assert_eq!([0, 1, 2].map(commit), [false, true, true]);
    let range = |(first, last)| {
        let fetch = Fetch::Range { first: Sequence(first), last: Sequence(last), replica: ReplicaId(3) };
        accepts(Message::Fetch(world.sign(fetch)))
    };
    // C5: a range begins after genesis and does not run backwards.
    assert_eq!([(0, 5), (1, 1), (1, 5), (6, 5)].map(range), [false, true, true, false]);
}

#[test]
fn a_prepare_must_match_its_header_in_every_field() {
    // N4: the ID alone is not enough, because a signer can name a block of one rank under another
    // rank.
    let world = World::new();
    let header = world.header(0, 1, world.committee.genesis_id(), &[]);
    let right = world.vote(Phase::Prepare, &header.body, 3).body;
    let wrong = [
        Vote { phase: Phase::Commit, ..right },
        Vote { view: View(1), ..right },
        Vote { sequence: Sequence(2), ..right },
        Vote { id: Digest::ZERO, ..right },
    ];
    let echo = |vote| Message::Prepare(Box::new(Prepare { vote: world.sign(vote), header: header.clone() }));
    assert!(world.checker().check(echo(right)).is_ok());
    for vote in wrong {
        assert!(
            why(world.checker().check(echo(vote))).contains("N4: the PREPARE does not match"),
            "{vote:?}"
        );
    }
}

#[test]
fn a_forbidden_message_is_evidence_only_if_it_is_signed() {
    let world = World::new();
    let mut header = world.header(0, 1, world.committee.genesis_id(), &[]).body;
    header.leader = ReplicaId(2);
    let header = world.sign(header);
    let prepare = world.vote(Phase::Prepare, &header.body, 3);
    let echo = Message::Prepare(Box::new(Prepare { vote: prepare, header }));
    let head = world.sign(ViewChangeHead {
        view: View(1),
        rank: Rank { view: View(1), sequence: Sequence(1) },
        id: Digest::ZERO,
        replica: ReplicaId(2),
    });
    let change = ViewChange { head, certificate: None, timeout: world.timeout(0) };
    let mut opening = world.new_view(None);
    opening.signed.body.heads = BoundedVec::default();
    opening.signed = world.sign(opening.signed.body);
    let messages = [echo, Message::ViewChange(Box::new(change)), Message::NewView(Box::new(opening))];
    for (message, accused) in messages.into_iter().zip([2, 2, 1]) {
        let mut checker = world.checker();
        let rejected = checker.check(message.clone()).unwrap_err();
        let evidence = rejected.evidence.clone().unwrap();
        let charge = checker.check_evidence(&evidence).unwrap();
        assert_eq!(charge.accused, ReplicaId(accused));
        assert!(checker.check(Message::Evidence(evidence)).is_ok(), "everybody agrees");
        assert!(matches!(*rejected.accusation().unwrap(), Message::Evidence(_)));
        let mut forged = message;
        match &mut forged {
            Message::Prepare(prepare) => prepare.header.signature.0[0] ^= 1,
            Message::ViewChange(change) => change.head.signature.0[0] ^= 1,
            Message::NewView(opening) => opening.signed.signature.0[0] ^= 1,
            _ => unreachable!(),
        }
        assert_eq!(world.checker().check(forged).unwrap_err().evidence, None, "nobody is framed");
    }
}

#[test]
fn nothing_that_a_correct_replica_may_do_is_evidence() {
    // X3: votes repeated, both rounds of one slot, votes of other slots and views.
    let world = World::new();
    let one = world.header(0, 1, Digest::ZERO, &[]).body;
    let two = world.header(0, 2, Digest::ZERO, &[]).body;
    let later = world.header(4, 1, Digest::ZERO, &[]).body;
    let prepare = world.vote(Phase::Prepare, &one, 1);
    let others = [
        prepare.clone(),
        world.vote(Phase::Commit, &one, 1),
        world.vote(Phase::Prepare, &two, 1),
        world.vote(Phase::Prepare, &later, 1),
        world.vote(Phase::Prepare, &world.header(0, 1, Digest::of(b"x"), &[]).body, 2),
    ];
    for other in others {
        let evidence = Evidence::Votes(prepare.clone(), other);
        assert_eq!(world.checker().check_evidence(&evidence), None, "{evidence:?}");
    }
    // A repeated VIEWCHANGE with a higher rank is two sound messages.
    for base in [None, Some(&one)] {
        let head = Evidence::ViewChange(world.head(1, base, 2));
        assert_eq!(world.checker().check_evidence(&head), None);
    }
    let twice = world.vote(Phase::Prepare, &world.header(0, 1, Digest::of(b"x"), &[]).body, 1);
    let proof = Evidence::Votes(prepare, twice);
    assert_eq!(world.checker().check_evidence(&proof).unwrap().rule, Rule::TwoPrepares);
}

// Faults: F-R08
#[test]
fn evidence_that_proves_nothing_is_rejected() {
    let world = World::new();
    let a = world.header(0, 1, world.committee.genesis_id(), &[]);
    let b = world.header(0, 2, world.committee.genesis_id(), &[]);
    let mut forged = world.header(0, 1, Digest::ZERO, &[]);
    forged.signature = a.signature;
    let checker = world.checker();
    for evidence in [
        Evidence::Headers(Box::new(a.clone()), Box::new(a.clone())),
        Evidence::Headers(Box::new(a.clone()), Box::new(b)),
        Evidence::Headers(Box::new(a.clone()), Box::new(forged)),
        Evidence::Header(Box::new(a)),
    ] {
        assert_eq!(checker.check_evidence(&evidence), None);
        assert!(world.checker().check(Message::Evidence(evidence.into())).is_err());
    }
}

// Faults: F-R17
#[test]
fn a_range_must_be_a_chain_with_matching_batches_and_certificate() {
    // C5: checked by walking the parent hashes back from one certificate at the end.
    let world = World::new();
    let blocks = world.chain(4);
    let reject = |data: Data| assert!(world.checker().check(Message::Data(data)).is_err());
    let Data::Range { certificate, .. } = world.range(blocks.clone()) else { panic!() };
    let range = |blocks: Vec<Block>| Data::Range {
        blocks: BoundedVec::new(blocks).unwrap(),
        certificate: certificate.clone(),
    };
    reject(range(vec![]));
    reject(range(blocks[..3].to_vec()));
    let mut gap = blocks.clone();
    gap.remove(1);
    reject(range(gap));
    let mut strange = blocks.clone();
    let mut header = strange[1].header.body.clone();
    header.time = header.time.next();
    strange[1].header = world.sign(header);
    reject(range(strange));
    let mut stripped = blocks.clone();
    stripped[1].batches = BoundedVec::default();
    reject(range(stripped));
    let mut resigned = blocks.clone();
    resigned[1].header.signature.0[0] ^= 1;
    reject(range(resigned));
    // M9: the digest of a batch covers the clients' signatures.
    let mut tampered = blocks.clone();
    let mut batch = (*tampered[2].batches[0]).clone();
    let mut requests = batch.requests.clone().into_inner();
    requests[0].signature.0[0] ^= 1;
    batch.requests = BoundedVec::new(requests).unwrap();
    tampered[2].batches = BoundedVec::new(vec![batch.into()]).unwrap();
    reject(range(tampered));
    assert!(world.checker().check(Message::Data(range(blocks))).is_ok());
}

// Faults: F-R17
#[test]
fn a_snapshot_must_have_a_matching_header_and_certificate() {
    // C6, C8: no snapshot is believed without its certificate.
    let world = World::new();
    let blocks = world.chain(2);
    let header = blocks[0].header.clone();
    let other = blocks[1].header.clone();
    let certificate = world.checkpoint(&header.body);
    let good = Snapshot { certificate: certificate.clone(), header, buckets: BoundedVec::default() };
    let reject = |snapshot: Snapshot| {
        assert!(world.checker().check(Message::Data(Data::Manifest(Box::new(snapshot)))).is_err());
    };
    reject(Snapshot { header: other.clone(), ..good.clone() });
    reject(Snapshot { certificate: world.checkpoint(&other.body), ..good.clone() });
    let root = Digest::of(b"another state");
    reject(Snapshot {
        certificate: CheckpointCertificate { state_root: root, ..certificate.clone() },
        ..good.clone()
    });
    let mut few = certificate.votes.clone().into_inner();
    few.pop();
    let few = CheckpointCertificate { votes: BoundedVec::new(few).unwrap(), ..certificate };
    reject(Snapshot { certificate: few.clone(), ..good.clone() });
    assert!(world.checker().check(Message::Stable(few)).is_err());
    let mut timeout = world.timeout(3);
    timeout.view = View(4);
    assert!(world.checker().check(Message::Timeout(timeout)).is_err(), "suspicions of another view");
    assert!(world.checker().check(Message::Data(Data::Manifest(Box::new(good)))).is_ok());
}
