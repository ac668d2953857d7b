//! Tests the two digests of a batch, and the encoding that tells them apart.

use outvote_types::EngineRules::{V1, V2};
use outvote_types::batch_digest::hashed;
use outvote_types::{
    Batch, Blob, BoundedVec, Data, Digest, EngineRules, Hashed, Nonce, Operation, PublicKey, ReplicaId,
    Request, RequestBody, Signature, decode, encode,
};

fn batch(payload: &[u8], signature: u8) -> Batch {
    let operation = Operation { author: None, query: false, payload: Blob::new(payload.to_vec()).unwrap() };
    let operations = BoundedVec::truncated(vec![operation]);
    let body = RequestBody { session: PublicKey([7; 32]), nonce: Nonce(1), salt: None, operations };
    let request = Request { body: body.into(), signature: Signature([signature; 64]) };
    Batch { author: ReplicaId(2), lane_sequence: 3, requests: BoundedVec::truncated(vec![request]) }
}

fn list(versions: &[EngineRules]) -> BoundedVec<Hashed<Batch>, 8> {
    BoundedVec::truncated(versions.iter().map(|version| hashed(batch(b"hello", 1), *version)).collect())
}

/// M9, M12
#[test]
fn the_second_digest_covers_the_ids_and_signatures_of_the_requests() {
    let first = batch(b"hello", 1);
    let frame = [2, 0, 3, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0];
    let expected = Digest::of_parts(&[b"outvote/batch/2", &frame, &first.requests[0].digest().0, &[1; 64]]);
    assert_eq!(hashed(first.clone(), V2).digest(), expected);
    assert_eq!(hashed(first.clone(), V1), Hashed::new(first));
    for other in [batch(b"jello", 1), batch(b"hello", 2)] {
        assert_ne!(hashed(other, V2).digest(), expected);
    }
    let error = decode::<Batch>(b"outvote/batch/2").unwrap_err();
    assert!(error.reason.contains("bound"), "no batch starts with the prefix: {error}");
}

/// M1, M12
#[test]
fn a_list_keeps_each_version_and_is_an_ordinary_list_under_the_first() {
    for versions in [&[][..], &[V1], &[V2], &[V1, V2, V1], &[V2, V1], &[V2; 8]] {
        let data = Data::Batches(list(versions));
        let bytes = encode(&data);
        assert_eq!(decode::<Data>(&bytes).unwrap(), data);
        // Stored blocks of version 1 have an ordinary list after the message's tag.
        let plain = decode::<BoundedVec<Hashed<Batch>, 8>>(&bytes[1..]).ok();
        assert_eq!(plain, (!versions.contains(&V2)).then(|| list(versions)));
    }
    let bytes = encode(&Data::Batches(list(&[V2])));
    assert_eq!(bytes[1..5], [1, 0, 1, 0]);
    for start in [[1, 0, 3, 0], [1, 0, 1, 128], [9, 0, 0, 0], [255, 255, 0, 0]] {
        let mut other = bytes.clone();
        other[1..5].copy_from_slice(&start);
        assert!(decode::<Data>(&other).is_err(), "{start:?}");
    }
}
