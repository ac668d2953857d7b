//! Tests the extension points for applications on bytes.

use outvote_sdk::application::Logic;
use outvote_sdk::committee::{Committee, Epoch, Member, Mode, Parameters, ReplicaId};
use outvote_sdk::keys::{Signature, sign_author, sign_request};
use outvote_sdk::protocol::{
    Blob, BoundedVec, Domain, Nonce, Operation, Request, RequestBody, WallTime, decode, encode,
};
use outvote_sdk::unstable::blocks::BlockSandbox;
use outvote_sdk::unstable::encoding;
use outvote_sdk::unstable::requests::{has_valid_signatures, is_nested, sign_nested_request};
use outvote_sdk::unstable::rules::{ApprovalCheck, RulesSwitch};
use outvote_sdk::unstable::statements::{
    Approval, Members, Signed, Topic, is_approved, is_signed, sign_approval,
};
use outvote_sdk::{Answer, Application, Context, Digest, KeyPair, PublicKey, StateReader, StateWriter};
use outvote_types::caller::{CallerQuery, Delegation, RESERVED_PREFIXES, introduction_bytes};
use std::panic::catch_unwind;

const BID: Topic = Topic::named("auction bid");

fn key(seed: u8) -> KeyPair {
    KeyPair::from_seed([seed; 32])
}

fn clients() -> Domain {
    Domain::clients(&Digest::ZERO)
}

fn committee() -> Committee {
    let member = |id| Member { consensus_key: key(id).public_key(), link_key: key(100 + id).public_key() };
    Committee {
        genesis_salt: [7; 32],
        epoch: Epoch(0),
        mode: Mode::Byzantine,
        demo: false,
        parameters: Parameters::default(),
        members: BoundedVec::truncated((0..4).map(member).collect()),
    }
}

fn body(nonce: u64, operation: Operation) -> RequestBody {
    let operations = BoundedVec::truncated(vec![operation]);
    RequestBody { session: key(9).public_key(), nonce: Nonce(nonce), salt: None, operations }
}

fn operation(payload: &[u8]) -> Operation {
    Operation { author: None, query: false, payload: Blob::new(payload.to_vec()).unwrap() }
}

#[test]
fn a_statement_is_bound_to_its_signer_cluster_topic_and_content() {
    let ada = key(1).public_key();
    for topic in [BID, Topic::SIGNER] {
        let signature = topic.sign(&key(1), &clients(), b"70");
        assert!(topic.verify(ada, &clients(), b"70", signature));
        assert!(!topic.verify(key(2).public_key(), &clients(), b"70", signature));
        assert!(!topic.verify(ada, &Domain::clients(&Digest([1; 32])), b"70", signature));
        assert!(!Topic::named("auction offer").verify(ada, &clients(), b"70", signature));
        assert!(!topic.verify(ada, &clients(), b"90", signature));
    }
}

#[test]
fn a_statement_signs_the_digest_of_its_name_and_content() {
    let ada = key(1).public_key();
    for (topic, name) in [(BID, &b"auction bid"[..]), (Topic::SIGNER, &ada.0[..])] {
        let bytes = topic.signing_bytes(&ada, &clients(), b"70");
        assert_eq!(bytes[32], 16);
        assert_eq!(bytes[33..], Digest::of(&[name, b"70"].concat()).0);
    }
}

/// Returns true if a topic of this name can be defined.
fn is_free(name: &[u8]) -> bool {
    let name: &'static str = String::from_utf8(name.to_vec()).unwrap().leak();
    catch_unwind(move || Topic::named(name)).is_ok()
}

#[test]
fn no_topic_can_collide_with_a_statement_of_the_protocol() {
    // The protocol's own statements of the same kind do begin with the reserved prefixes.
    let [caller, introduction] = RESERVED_PREFIXES;
    let ada = key(1).public_key();
    assert_eq!(introduction_bytes(&clients(), &ada)[33..], Digest::of_parts(&[introduction, &ada.0]).0);
    let query = CallerQuery::direct(ada, Vec::new()).unwrap();
    let delegation =
        Delegation { presenter: ada, expires: WallTime(0), nonce: [0; 16], signature: Signature::default() };
    let expected = Digest::of_parts(&[caller, &[0], &ada.0, &ada.0, &[0; 24]]);
    assert_eq!(query.signing_bytes(&clients(), &delegation)[33..], expected.0);

    for reserved in RESERVED_PREFIXES {
        assert!(reserved.len() >= 16, "somebody could search for a public key that begins with it");
        assert!((0..=reserved.len()).all(|length| !is_free(&reserved[..length])));
        assert!(!is_free(&[reserved, b" and more"].concat()));
        assert!(is_free(&[&reserved[..reserved.len() - 1], b"?"].concat()));
    }
}

#[test]
fn a_key_for_which_anybody_can_sign_is_refused() {
    // The neutral point as the key and as R, with s = 0, satisfies the equation for every message.
    let mut neutral = [0; 32];
    neutral[0] = 1;
    let signature = Signature([neutral, [0; 32]].concat().try_into().unwrap());
    assert!(!is_signed(PublicKey(neutral), [0; 65], signature));
}

fn approval(signer: u8, replica: u16, statement: Digest) -> Signed<Approval> {
    let approval = Approval { replica: ReplicaId(replica), time: WallTime(0), statement };
    sign_approval(&key(signer), &committee().domain(), approval)
}

#[test]
fn an_approval_counts_only_for_the_member_that_signed_it() {
    let members = Members::of(&committee());
    let verdicts = [(2, 2), (2, 3), (4, 4)]
        .map(|(signer, replica)| is_approved(&members, &approval(signer, replica, Digest::ZERO)));
    assert_eq!(verdicts, [true, false, false]);
}

/// A switch whose operation is the version followed by the approvals.
struct PlainSwitch;

impl RulesSwitch for PlainSwitch {
    fn newest(&self) -> u16 {
        2
    }
    fn statement(&self, version: u16, _: &Committee) -> Digest {
        Digest::of_prefixed(b"auction rules", &version)
    }
    fn verify(&self, key: PublicKey, bytes: [u8; 65], signature: Signature) -> bool {
        is_signed(key, bytes, signature)
    }
    fn encode(&self, version: u16, _: &Committee, approvals: Vec<Signed<Approval>>) -> Option<Vec<u8>> {
        Some(encode(&(version, approvals)))
    }
    fn is_switch(&self, _: &[u8]) -> bool {
        true
    }
    fn decode(&self, operation: &[u8]) -> Option<(u16, Vec<Signed<Approval>>)> {
        decode(operation).ok()
    }
    fn query(&self) -> Vec<u8> {
        Vec::new()
    }
    fn active(&self, _: &Answer) -> Option<u16> {
        Some(1)
    }
}

#[test]
fn a_rules_version_needs_all_approvals_or_those_of_a_quorum_and_a_week() {
    let members = Members::of(&committee());
    let statement = PlainSwitch.statement(2, &members.committee);
    let all: Vec<_> = (0..4).map(|id| approval(id, id.into(), statement)).collect();
    let check = ApprovalCheck::new(&PlainSwitch, &members, 2);
    let week = WallTime(7 * 24 * 3600 * 1_000_000);
    assert!(check.suffice(WallTime(0), &all));
    assert!(!check.suffice(WallTime(week.0 - 1), &all[..3]));
    assert!(check.suffice(week, &all[..3]));
    assert!(!check.suffice(week, &all[..2]));
    assert!(!ApprovalCheck::new(&PlainSwitch, &members, 3).suffice(week, &all));
}

#[test]
fn a_request_is_valid_only_with_all_its_signatures() {
    let plain = operation(b"bid");
    let signed_at = |index| {
        let author = sign_author(&key(1), &clients(), &key(9).public_key(), Nonce(1), index, &plain);
        body(1, Operation { author: Some(author.into()), ..plain.clone() })
    };
    let flat = sign_request(&key(9), &clients(), signed_at(0));
    let nested = sign_nested_request(&key(9), &clients(), signed_at(0));
    assert!(!is_nested(&flat) && is_nested(&nested));
    assert!(has_valid_signatures(&flat, &clients()) && has_valid_signatures(&nested, &clients()));
    assert!(!has_valid_signatures(&sign_request(&key(9), &clients(), signed_at(1)), &clients()));
    assert!(!has_valid_signatures(&Request { signature: Signature::default(), ..flat }, &clients()));
}

#[test]
fn a_forged_length_allocates_almost_nothing() {
    let forged = u32::MAX.to_le_bytes();
    let measured = allocation_counter::measure(|| assert!(encoding::text(&mut &forged[..]).is_err()));
    assert!(measured.bytes_max < 8192, "{} bytes", measured.bytes_max);
    assert_eq!(encoding::maybe_text(&mut &encode(&Some("bid"))[..]).unwrap().as_deref(), Some("bid"));
}

/// Returns each operation as its result.
struct Echo;

impl Application for Echo {
    fn apply(&self, _: &Context, operation: &[u8], _: &mut StateWriter<'_>) -> Answer {
        Answer::done(operation.to_vec())
    }
    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        Answer::done(Vec::new())
    }
    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

#[test]
fn a_block_sandbox_holds_an_early_request_until_its_turn() {
    let mut replica = BlockSandbox::new(Echo, &committee());
    let mut execute = |nonce: u8| {
        let request = sign_request(&key(9), &clients(), body(nonce.into(), operation(&[nonce])));
        replica.execute(vec![request]).into_iter().map(|result| result.answer).collect::<Vec<_>>()
    };
    let done = |nonce: u8| Answer::done(vec![nonce]);
    assert_eq!(execute(1), [done(1)]);
    assert!(!execute(3).contains(&done(3)));
    assert_eq!(execute(2), [done(2), done(3)]);
}
