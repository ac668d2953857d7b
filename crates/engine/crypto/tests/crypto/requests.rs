//! Tests that requests are verified individually, with the cheap checks first.

use crate::common::{World, key};
use outvote_crypto::{RequestChecker, sign_nested_request, sign_request};
use outvote_types::*;

// Faults: F-L08
#[test]
fn a_bad_request_invalidates_only_its_batch() {
    let world = World::new();
    let mut checker = world.checker();
    let good = world.batch(vec![world.request(9, 1, b"good")]);
    let mut request = world.request(9, 2, b"bad");
    request.signature.0[3] ^= 1;
    let bad = world.batch(vec![world.request(8, 1, b"fine"), request]);
    let mut author = world.request(9, 3, b"moved");
    let mut operations = author.body.operations.clone().into_inner();
    operations.swap(0, 1);
    let operations = BoundedVec::new(operations).unwrap();
    author.body = RequestBody { operations, ..(*author.body).clone() }.into();
    let author = sign_request(&key(9), &world.clients(), (*author.body).clone());
    let moved = world.batch(vec![author]);
    let empty = world.batch(vec![]);
    let batches = vec![good.clone(), bad.clone(), moved.clone()];
    let propose = world.propose(batches.clone());
    let checked = checker.check(Message::Propose(Box::new(propose.clone()))).unwrap();
    assert_eq!(
        checked.invalid_batches,
        [bad.digest(), moved.digest()],
        "M10: an author's word stays in its place"
    );
    let Message::Propose(left) = checked.message.unwrap().into_inner() else { panic!() };
    assert_eq!((left.header, &left.batches[..]), (propose.header.clone(), &[good.clone()][..]));

    let block = Block { header: propose.header, batches: BoundedVec::new(batches).unwrap() };
    let checked = checker.check(Message::Data(Data::Block(Box::new(block)))).unwrap();
    assert_eq!(checked.invalid_batches.len(), 2);
    let data = Data::Batches(BoundedVec::new(vec![bad.clone(), good, empty.clone()]).unwrap());
    let checked = checker.check(Message::Data(data)).unwrap();
    assert_eq!(checked.invalid_batches, [bad.digest(), empty.digest()]);
    let data = Data::Batches(BoundedVec::new(vec![bad]).unwrap());
    assert!(checker.check(Message::Data(data)).unwrap().message.is_none());
}

// Faults: F-R12, F-R27
#[test]
fn only_the_bad_requests_of_a_relay_are_dropped() {
    let world = World::new();
    let good = world.request(9, 1, b"a");
    let mut bad = world.request(8, 1, b"b");
    bad.body = RequestBody { nonce: Nonce(2), ..(*bad.body).clone() }.into();
    let nothing = BoundedVec::default();
    let empty = RequestBody { operations: nothing, ..(*world.request(7, 1, b"c").body).clone() };
    let empty = sign_request(&key(7), &world.clients(), empty);
    let relay = BoundedVec::new(vec![bad.clone(), good.clone(), empty.clone()]).unwrap();
    let checked = world.checker().check(Message::Relay(relay)).unwrap();
    let expected = Message::Relay(BoundedVec::new(vec![good.clone()]).unwrap());
    assert_eq!(checked.message.as_deref(), Some(&expected));

    let mut checker = world.checker();
    assert!(checker.check_request(good.clone()).is_ok());
    assert!(checker.check_request(bad.clone()).is_err());
    let gateway = RequestChecker::new(world.committee.clone(), world.schemes[1].clone());
    let outcomes = gateway.check(vec![good.clone(), bad, empty, good.clone()]);
    assert_eq!(outcomes.iter().map(Result::is_ok).collect::<Vec<_>>(), [true, false, false, true]);
    // A request that the gateway verified is not checked again in the proposal.
    let mut checker = world.checker();
    checker.remember(outcomes[0].as_ref().unwrap());
    let propose = world.propose(vec![world.batch(vec![good])]);
    assert_eq!(checker.prepare(Message::Propose(Box::new(propose))).unwrap().checks().len(), 2);
}

// P8: size, shape and keys are checked before any signature, and nothing is checked twice.
// Faults: F-K01
#[test]
fn a_malformed_request_costs_no_signature_check() {
    let world = World::new();
    let checker = RequestChecker::new(world.committee.clone(), world.schemes[0].clone());
    let good = world.request(9, 1, b"x");
    let with = |operations: Vec<Operation>| {
        let body = RequestBody { operations: BoundedVec::new(operations).unwrap(), ..(*good.body).clone() };
        sign_request(&key(9), &world.clients(), body)
    };
    let mut weak = good.clone();
    weak.body = RequestBody { session: PublicKey([0; 32]), ..(*weak.body).clone() }.into();
    let longest = Operation {
        author: None,
        query: false,
        payload: Blob::new(vec![1; limits::MAX_OPERATION_BYTES]).unwrap(),
    };
    for bad in [with(Vec::new()), with(vec![longest; 16]), weak] {
        let pending = checker.prepare(vec![bad.clone()]);
        assert_eq!(pending.checks.len(), 0, "nothing to verify");
        assert!(pending.finish(&[])[0].is_err());
        let relay = Message::Relay(BoundedVec::new(vec![bad]).unwrap());
        assert_eq!(world.checker().prepare(relay).unwrap().checks().len(), 0);
    }
    let pending = checker.prepare(vec![good.clone()]);
    assert_eq!(pending.checks.len(), 2, "the session's and the author's");
    assert!(checker.finish(pending, &[true, false])[0].is_err());
    // Each valid signature is cached individually, and a bad one is not.
    let pending = checker.prepare(vec![good.clone()]);
    assert_eq!(pending.checks.len(), 1);
    assert!(checker.finish(pending, &[true])[0].is_ok());
    let again = checker.prepare(vec![good.clone()]);
    assert!(again.checks.is_empty() && checker.finish(again, &[])[0].is_ok());
    let mut altered = good.clone();
    altered.signature.0[0] ^= 1;
    assert_eq!(checker.prepare(vec![altered]).checks.len(), 1, "another signature is another one");
    let mut core = world.checker();
    let relay = Message::Relay(BoundedVec::new(vec![good]).unwrap());
    assert_eq!(core.prepare(relay.clone()).unwrap().checks().len(), 2);
    assert!(core.check(relay.clone()).is_ok());
    assert_eq!(core.prepare(relay).unwrap().checks().len(), 0, "known already");
}

// P8
#[test]
fn the_request_size_limit_is_exact() {
    let world = World::new();
    let checker = RequestChecker::new(world.committee.clone(), world.schemes[0].clone());
    let operation = |bytes: usize| {
        let payload = Blob::new(vec![1; bytes]).unwrap();
        Operation { author: None, query: false, payload }
    };
    let request = |last: usize| {
        let mut operations = vec![operation(limits::MAX_OPERATION_BYTES); 15];
        operations.push(operation(last));
        let operations = BoundedVec::new(operations).unwrap();
        let body = RequestBody { session: key(9).public_key(), nonce: Nonce(1), salt: None, operations };
        sign_request(&key(9), &world.clients(), body)
    };
    let room = limits::MAX_REQUEST_BYTES - request(0).encoded_bytes();
    let is_valid = |last: usize| checker.check(vec![request(last)])[0].is_ok();
    assert_eq!([room, room + 1].map(is_valid), [true, false]);
}

// P9: an unchecked request is neither accepted nor reported as invalid.
#[test]
fn requests_are_kept_up_to_the_first_that_was_not_fully_checked() {
    let world = World::new();
    let checker = RequestChecker::new(world.committee.clone(), world.schemes[0].clone());
    let mut requests = [1, 2, 3].map(|nonce| world.request(9, nonce, b"a")).to_vec();
    let empty = RequestBody { operations: BoundedVec::default(), ..(*requests[0].body).clone() };
    requests.insert(1, sign_request(&key(9), &world.clients(), empty));
    let all = checker.prepare(requests.clone()).checks;
    // Two signatures each, and none of the second, whose form forbids it.
    for (judged, left) in [0, 0, 2, 2, 3, 3, 4, 4].into_iter().enumerate() {
        let pending = checker.prepare(requests.clone()).first(judged);
        let signatures = all.len().min(judged / 2 * 2);
        assert_eq!(pending.checks, all[..signatures]);
        assert_eq!(pending.finish(&vec![true; signatures]).len(), left, "{judged} were judged");
    }
}

// Faults: F-R09
#[test]
fn a_session_or_author_with_a_small_order_key_is_refused() {
    let world = World::new();
    // The identity as a key: R = identity, s = 0 is a valid signature of anything under ZIP-215.
    let mut request = world.request(9, 1, b"a");
    let mut identity = [0; 32];
    identity[0] = 1;
    request.body = RequestBody { session: PublicKey(identity), ..(*request.body).clone() }.into();
    request.signature.0 = [0; 64];
    request.signature.0[0] = 1;
    // The same as an author in somebody's sound session.
    let author = Author { key: PublicKey(identity), signature: request.signature };
    let mut operations = request.body.operations.clone().into_inner();
    operations[1].author = Some(author.into());
    let operations = BoundedVec::new(operations).unwrap();
    let authored = RequestBody { operations, ..(*request.body).clone() };
    let authored = sign_request(&key(9), &world.clients(), authored);
    assert!(world.checker().check_request(request).unwrap_err().why.contains("session key"));
    assert!(world.checker().check_request(authored).unwrap_err().why.contains("author's key"));
}

// B3: a client that keeps using new keys causes no curve arithmetic before the signature checks,
// which run on other threads.
// Faults: F-R25
#[test]
fn an_invalid_curve_point_is_detected_only_during_signature_verification() {
    let world = World::new();
    let mut nowhere = [0; 32];
    nowhere[0] = 2;
    let mut request = world.request(9, 1, b"a");
    request.body = RequestBody { session: PublicKey(nowhere), ..(*request.body).clone() }.into();
    let relay = Message::Relay(BoundedVec::new(vec![request.clone()]).unwrap());
    assert_eq!(world.checker().prepare(relay.clone()).unwrap().checks().len(), 2);
    assert!(world.checker().check(relay).unwrap().message.is_none());
    assert!(world.checker().check_request(request).unwrap_err().why.contains("invalid signature"));
}

// M7, M15
#[test]
fn a_signature_is_valid_for_one_form_only_even_if_it_is_cached() {
    let world = World::new();
    let flat = world.request(9, 1, b"hello");
    let body = RequestBody::clone(&flat.body);
    let nested = sign_nested_request(&key(9), &world.clients(), body);
    let swapped = [(&flat, &nested), (&nested, &flat)]
        .map(|(form, signed)| Request { body: form.body.clone(), signature: signed.signature });
    let mut checker = world.checker();
    for (requests, is_valid) in [([flat, nested], true), (swapped, false)] {
        for request in requests {
            let relay = Message::Relay(BoundedVec::truncated(vec![request]));
            assert_eq!(checker.check(relay).is_ok_and(|checked| checked.message.is_some()), is_valid);
        }
    }
}
