//! Hands made-up messages to a single replica. These tests hold every key, so they can build the
//! exact message that a rule exists to refuse.

use tiny_bft::client::Client;
use tiny_bft::cluster::{Id, View};
use tiny_bft::crypto::{Signable, Signed, encode, hash};
use tiny_bft::message::Phase::{Commit, Prepare};
use tiny_bft::message::{
    Block, Certificate, Heartbeat, Message, Millis, Phase, Proposal, Reply, Report, Request, Vote,
};
use tiny_bft::replica::{Config, Replica};
use tiny_bft::simulator::{ADA, BEN, CY, DEE, test_cluster};
use tiny_bft::verify::{MAX_BATCH_SIZE, MAX_MESSAGE_BYTES, MAX_TEXT_BYTES, verify};

const QUORUM: &[Id] = &[ADA, BEN, CY];

fn sign<T: Signable>(signer: Id, body: T) -> Signed<T> {
    let (_, identities) = test_cluster(4);
    identities[signer].sign(body)
}

fn request(text: &str) -> Signed<Request> {
    let text = text.to_string();
    sign(ADA, Request { number: 1, text })
}

fn block(view: View, text: &str) -> Block {
    Block {
        position: 1,
        view,
        requests: vec![request(text)],
    }
}

fn certificate(phase: Phase, view: View, block: &Block, signers: &[Id]) -> Certificate {
    let vote = Vote {
        phase,
        position: block.position,
        view,
        block: hash(block),
    };
    let signatures = signers
        .iter()
        .map(|&id| (id, sign(id, vote).signature))
        .collect();
    Certificate { vote, signatures }
}

fn prepared(view: View, block: &Block) -> Option<Certificate> {
    Some(certificate(Prepare, view, block, QUORUM))
}

fn report(signer: Id, view: View, prepared: Option<Certificate>) -> Signed<Report> {
    let report = Report {
        position: 1,
        view,
        prepared,
    };
    sign(signer, report)
}

fn empty_reports(view: View, signers: &[Id]) -> Vec<Signed<Report>> {
    signers.iter().map(|&id| report(id, view, None)).collect()
}

fn proposal(signer: Id, view: View, block: &Block, reports: Vec<Signed<Report>>) -> Message {
    let proposal = Proposal {
        position: block.position,
        view,
        block: hash(block),
        reports,
    };
    Message::Propose(sign(signer, proposal), block.clone())
}

fn is_valid(message: Message) -> bool {
    let (cluster, _) = test_cluster(4);
    verify(message, &cluster).is_some()
}

/// Returns Dee's replica after two others have taken it to a view.
fn dee_in_view(view: View) -> Replica {
    let (cluster, identities) = test_cluster(4);
    let mut replica = Replica::new(identities[DEE].clone(), cluster, Config::default());
    for report in empty_reports(view, &[ADA, BEN]) {
        deliver(&mut replica, Message::Report(report, None));
    }
    replica
}

/// Delivers a message if it is valid, and returns true if the replica then casts a vote.
fn deliver(replica: &mut Replica, message: Message) -> bool {
    deliver_at(0, replica, message)
}

fn deliver_at(now: Millis, replica: &mut Replica, message: Message) -> bool {
    let (cluster, _) = test_cluster(4);
    let Some(message) = verify(message, &cluster) else {
        return false;
    };
    let outbox = replica.receive(&message, now);
    outbox
        .iter()
        .any(|it| matches!(it.message, Message::Vote(_)))
}

/// Returns true if Dee votes for this proposal from Cy, who leads view 2.
fn is_accepted_in_view_2(block: &Block, reports: Vec<Signed<Report>>) -> bool {
    deliver(&mut dee_in_view(2), proposal(CY, 2, block, reports))
}

#[test]
fn only_the_leader_may_propose() {
    assert!(is_valid(proposal(ADA, 0, &block(0, "Hello"), Vec::new())));
    assert!(!is_valid(proposal(BEN, 0, &block(0, "Hello"), Vec::new())));
}

#[test]
fn a_leader_cannot_change_a_request() {
    let mut block = block(0, "Dinner at 7");
    block.requests[0].body.text = "Dinner at 8".to_string();
    assert!(!is_valid(proposal(ADA, 0, &block, Vec::new())));
}

#[test]
fn a_new_leader_needs_reports_for_its_view_from_three_replicas() {
    let block = block(2, "Hello");
    let accepts = |view, signers| is_accepted_in_view_2(&block, empty_reports(view, signers));
    assert!(accepts(2, QUORUM));
    assert!(!accepts(2, &[]));
    assert!(!accepts(2, &[ADA, CY]));
    assert!(!accepts(2, &[ADA, CY, CY]));
    assert!(!accepts(1, QUORUM));
}

#[test]
fn a_new_leader_must_repeat_the_block_of_the_latest_certificate() {
    let older = block(0, "Older");
    let latest = block(1, "Latest");
    let reports = vec![
        report(ADA, 2, prepared(0, &older)),
        report(BEN, 2, prepared(1, &latest)),
        report(CY, 2, prepared(0, &older)),
    ];
    assert!(is_accepted_in_view_2(&latest, reports.clone()));
    assert!(!is_accepted_in_view_2(&older, reports.clone()));
    assert!(!is_accepted_in_view_2(&block(2, "New"), reports));
}

#[test]
fn a_new_leader_cannot_remove_a_certificate_from_a_report() {
    let mut reports = empty_reports(2, &[ADA, CY]);
    reports.push(report(BEN, 2, prepared(0, &block(0, "Older"))));
    reports[2].body.prepared = None;
    assert!(!is_accepted_in_view_2(&block(2, "New"), reports));
}

#[test]
fn a_report_needs_a_real_certificate_and_its_block() {
    let hello = block(0, "Hello");
    let other = block(0, "Other");
    let accepts = |certificate| {
        let report = report(ADA, 1, Some(certificate));
        is_valid(Message::Report(report, Some(hello.clone())))
    };
    assert!(accepts(certificate(Prepare, 0, &hello, QUORUM)));
    assert!(!accepts(certificate(Prepare, 0, &hello, &[ADA, BEN])));
    assert!(!accepts(certificate(Prepare, 0, &hello, &[ADA; 3])));
    assert!(!accepts(certificate(Prepare, 0, &other, QUORUM)));

    let mut backdated = certificate(Prepare, 7, &hello, QUORUM);
    backdated.vote.view = 0;
    assert!(!accepts(backdated));
}

#[test]
fn a_leader_cannot_choose_its_successor() {
    let honest = proposal(ADA, 0, &block(0, "Hello"), Vec::new());
    assert!(deliver(&mut dee_in_view(0), honest));
    let names_view_4 = proposal(ADA, 0, &block(4, "Hello"), Vec::new());
    assert!(!deliver(&mut dee_in_view(0), names_view_4));
    let reports = empty_reports(2, QUORUM);
    assert!(!is_accepted_in_view_2(&block(6, "Hello"), reports));
}

#[test]
fn a_replica_does_not_vote_in_a_view_that_it_has_left() {
    let mut replica = dee_in_view(1);
    let block = block(0, "Hello");
    assert!(!deliver(&mut replica, proposal(ADA, 0, &block, Vec::new())));
    for vote in certificate(Prepare, 0, &block, QUORUM).votes() {
        assert!(!deliver(&mut replica, Message::Vote(vote)));
    }
}

#[test]
fn a_missed_block_needs_commit_votes_from_a_quorum() {
    let block = block(0, "Hello");
    let applied = |phase, signers: &[Id]| {
        let mut replica = dee_in_view(0);
        let certificate = certificate(phase, 0, &block, signers);
        deliver(&mut replica, Message::CatchUp(certificate, block.clone()));
        replica.history().len()
    };
    assert_eq!(applied(Commit, QUORUM), 1);
    assert_eq!(applied(Commit, &[ADA, BEN]), 0);
    assert_eq!(applied(Prepare, QUORUM), 0);
}

#[test]
fn the_next_position_starts_in_the_view_of_the_block_and_not_of_its_votes() {
    let block = block(1, "Hello");
    for view in [1, 2] {
        let mut replica = dee_in_view(0);
        let certificate = certificate(Commit, view, &block, QUORUM);
        deliver(&mut replica, Message::CatchUp(certificate, block.clone()));
        assert_eq!(replica.active_leader(), Some(BEN));
    }
}

#[test]
fn reports_and_certificates_count_only_at_their_own_position() {
    let mut second = block(2, "Hello");
    second.position = 2;
    let reports = empty_reports(2, QUORUM);
    assert!(!is_valid(proposal(CY, 2, &second, reports)));
    let report = report(ADA, 3, prepared(2, &second));
    assert!(!is_valid(Message::Report(report, Some(second))));
}

#[test]
fn extreme_numbers_cause_no_panic() {
    let view = u64::MAX;
    let mut replica = dee_in_view(view);
    let third_report = report(CY, view, None);
    deliver(&mut replica, Message::Report(third_report, None));
    for position in [0, u64::MAX] {
        let heartbeat = sign(ADA, Heartbeat { position, view });
        deliver(&mut replica, Message::Heartbeat(heartbeat));
    }
    replica.tick(u64::MAX);
}

#[test]
fn a_block_from_an_earlier_view_causes_no_panic() {
    // Only a quorum of liars, or a recording of an earlier run, can make the first view decrease.
    let mut replica = dee_in_view(0);
    for (position, view) in [(1, 5), (2, 0)] {
        let requests = Vec::new();
        let block = Block {
            position,
            view,
            requests,
        };
        let certificate = certificate(Commit, view, &block, QUORUM);
        deliver(&mut replica, Message::CatchUp(certificate, block));
        deliver(&mut replica, Message::Request(request("Hello")));
    }
    assert_eq!(replica.active_leader(), Some(ADA));
}

#[test]
fn a_change_to_any_byte_makes_a_message_invalid() {
    let block = block(0, "Hello");
    let committed = certificate(Commit, 0, &block, QUORUM);
    let heartbeat = Heartbeat {
        position: 1,
        view: 0,
    };
    let reply = Reply {
        request: hash(&request("Hello")),
        place: 1,
    };
    let messages = [
        Message::Request(request("Hello")),
        proposal(ADA, 0, &block, Vec::new()),
        Message::Vote(sign(ADA, committed.vote)),
        Message::Report(report(ADA, 1, prepared(0, &block)), Some(block.clone())),
        Message::Heartbeat(sign(ADA, heartbeat)),
        Message::CatchUp(committed, block),
        Message::Reply(sign(ADA, reply)),
    ];
    for message in messages {
        assert!(is_valid(message.clone()));
        let bytes = encode(&message);
        for index in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[index] ^= 0xff;
            let is_accepted = borsh::from_slice(&damaged).is_ok_and(is_valid);
            assert!(!is_accepted, "byte {index} is not protected in {message:?}");
        }
    }
}

#[test]
fn a_signature_counts_only_for_its_own_kind_of_message() {
    // A request with four bytes of text is exactly as long as a heartbeat.
    let heartbeat = borsh::from_slice(&encode(&request("Ciao"))).unwrap();
    assert!(!is_valid(Message::Heartbeat(heartbeat)));
}

#[test]
fn a_request_must_be_short_and_free_of_control_characters() {
    let accepts = |text: &str| is_valid(Message::Request(request(text)));
    assert!(accepts("Café at 7"));
    assert!(!accepts(&"x".repeat(MAX_TEXT_BYTES + 1)));
    for text in [
        "\n", "\u{1b}[A", "\u{200f}", "\u{2028}", "\u{202e}", "\u{2067}",
    ] {
        assert!(!accepts(text), "{text:?} was accepted");
    }
}

#[test]
fn a_block_can_be_proposed_only_for_its_own_position() {
    let block = block(0, "Hello");
    let proposal = Proposal {
        position: 2,
        view: 0,
        block: hash(&block),
        reports: Vec::new(),
    };
    assert!(!is_valid(Message::Propose(sign(ADA, proposal), block)));
}

#[test]
fn a_replica_with_an_overdue_request_does_not_vote_for_another_block() {
    let votes_at = |now| {
        let mut replica = dee_in_view(0);
        let text = "Can I come?".to_string();
        let ignored = sign(DEE, Request { number: 1, text });
        deliver(&mut replica, Message::Request(ignored));
        let other = proposal(ADA, 0, &block(0, "Hello"), Vec::new());
        deliver_at(now, &mut replica, other)
    };
    assert!(votes_at(499));
    assert!(!votes_at(500));
}

#[test]
fn a_client_needs_two_replicas_to_name_the_same_place() {
    let (cluster, identities) = test_cluster(4);
    let mut client = Client::new(identities[ADA].clone(), cluster.clone(), 1);
    client.post("Hello", 0).unwrap();
    let request = hash(&request("Hello"));
    for (signer, place) in [(BEN, 9), (BEN, 9), (CY, 1), (DEE, 1)] {
        assert!(!client.is_idle());
        let reply = Message::Reply(sign(signer, Reply { request, place }));
        client.receive(&verify(reply, &cluster).unwrap());
    }
    assert_eq!(client.confirmed()[0].place, 1);
}

#[test]
fn the_largest_valid_message_fits_the_limit() {
    let mut block = block(0, &"x".repeat(MAX_TEXT_BYTES));
    block.requests = vec![block.requests[0].clone(); MAX_BATCH_SIZE];
    let certificate = certificate(Prepare, 0, &block, &[ADA; 40]);
    let reports = vec![report(ADA, 1, Some(certificate)); 40];
    assert!(encode(&proposal(BEN, 1, &block, reports)).len() < MAX_MESSAGE_BYTES);

    block.requests.push(block.requests[0].clone());
    assert!(!is_valid(proposal(ADA, 0, &block, Vec::new())));
}
