//! Tests the nested form of a request: its encoding, its digests and its Merkle paths.

use outvote_types::EngineRules::{V1, V2};
use outvote_types::merkle::{self, Path};
use outvote_types::nested::{self, SIBLINGS};
use outvote_types::*;

const SESSION: PublicKey = PublicKey([7; 32]);

/// Every third operation has another author, and every fourth of the others names the session.
fn body(nonce: u64, count: usize) -> RequestBody {
    let operation = |index: usize| {
        let key =
            [(index % 3 == 1, PublicKey([8; 32])), (index % 4 == 2, SESSION)].into_iter().find(|it| it.0);
        let author = key.map(|(_, key)| Box::new(Author { key, signature: Signature([9; 64]) }));
        Operation { author, query: index % 5 == 4, payload: Blob::new(index.to_string().into()).unwrap() }
    };
    let operations = BoundedVec::new((0..count).map(operation).collect()).unwrap();
    RequestBody { session: SESSION, nonce: Nonce(nonce), salt: None, operations }
}

fn flat(nonce: u64, count: usize) -> Request {
    Request { body: body(nonce, count).into(), signature: Signature([1; 64]) }
}

fn nested(nonce: u64, count: usize) -> Request {
    Request { body: nested::hashed(body(nonce, count)), signature: Signature([1; 64]) }
}

fn batch(requests: Vec<Request>, version: EngineRules) -> Hashed<Batch> {
    let requests = BoundedVec::truncated(requests);
    batch_digest::hashed(Batch { author: ReplicaId(0), lane_sequence: 1, requests }, version)
}

fn block(requests: Vec<Request>) -> Block {
    let batch = batch(requests, V2);
    let header = Header {
        epoch: Epoch(0),
        view: View(0),
        sequence: Sequence(1),
        parent: Digest::ZERO,
        time: WallTime(1),
        leader: ReplicaId(0),
        batches: BoundedVec::truncated(vec![batch.reference()]),
        payload_root: merkle::root(&batch.payload_leaves()),
        new_view_digest: None,
        control: None,
    };
    Block { header: Signed::new(header, Signature::default()), batches: BoundedVec::truncated(vec![batch]) }
}

fn nested_root(leaf: &PayloadLeaf, payload: &[u8], path: &Path) -> Option<Digest> {
    let (own, others) = path.siblings.split_first_chunk::<SIBLINGS>()?;
    let path = Path { siblings: BoundedVec::truncated(others.to_vec()), ..*path };
    path.root_from(nested::leaf_from(leaf, payload, own)?)
}

/// M1, M15
#[test]
fn the_encoding_keeps_the_form_and_older_programs_read_only_the_flat_one() {
    for (request, is_nested) in [(flat(1, 5), false), (nested(1, 5), true), (nested(1, 1024), true)] {
        let bytes = encode(&request);
        let decoded: Request = decode(&bytes).unwrap();
        assert_eq!((nested::is_nested(&decoded), encode(&decoded)), (is_nested, bytes.clone()));
        assert_eq!(
            (decoded.digest(), request.encoded_bytes()),
            (RequestBody::digest(&request.body), bytes.len())
        );
        assert_eq!(decode::<(RequestBody, Signature)>(&bytes).is_err(), is_nested);
    }
    for count in [1025, nested::MARK | 1025, SALT_MARK | 1025, 1 << 29, u32::MAX] {
        let error = decode::<Request>(&encode(&(SESSION, Nonce(1), count))).unwrap_err();
        assert!(error.reason.contains("bound"), "{error}");
    }
}

/// M19
#[test]
fn a_salt_follows_the_count_and_changes_the_id_and_the_leaves_of_both_forms() {
    let plain = encode(&body(1, 5));
    let salted = |byte| RequestBody { salt: Some([byte; SALT_BYTES]), ..body(1, 5) };
    assert_eq!(plain, encode(&(SESSION, Nonce(1), body(1, 5).operations)));
    let expected = [&plain[..40], &[5, 0, 0, 0x40], &[3; SALT_BYTES], &plain[44..]].concat();
    assert_eq!(encode(&salted(3)), expected);
    assert_eq!(decode::<RequestBody>(&expected).unwrap(), salted(3));
    assert!((0..expected.len()).all(|length| decode::<RequestBody>(&expected[..length]).is_err()));
    for form in [Hashed::new, nested::hashed] {
        let request = |body| Request { body: form(body), signature: Signature::default() };
        let bytes = encode(&request(salted(3)));
        let decoded: Request = decode(&bytes).unwrap();
        assert_eq!(encode(&decoded), bytes);
        assert_eq!(decoded.encoded_bytes(), bytes.len());
        assert_eq!(decoded.digest(), Digest::of(&expected));
        let leaves = batch(vec![decoded], V2).payload_leaves();
        for guess in [body(1, 5), salted(0), salted(4)] {
            let guessed = batch(vec![request(guess)], V2).payload_leaves();
            assert!(guessed.iter().all(|leaf| !leaves.contains(leaf)));
        }
    }
}

/// M9, M15
#[test]
fn both_forms_share_an_id_but_neither_a_signed_digest_nor_a_batch_digest() {
    let flat = flat(1, 5);
    let nested = nested(1, 5);
    assert_eq!((nested.digest(), nested::signed_digest(&flat.body)), (flat.digest(), flat.digest()));
    let signed = [&b"outvote/request/2"[..], &flat.digest().0].concat();
    assert_eq!(nested::signed_digest(&nested.body), Digest::of(&signed));
    for count in 0..=1024u32 {
        let as_body = [&signed[..40], &count.to_le_bytes(), &[0; 5]].concat();
        assert!(as_body.len() == signed.len() && decode::<RequestBody>(&as_body).is_err());
    }
    assert_ne!(batch(vec![flat], V2).digest(), batch(vec![nested], V2).digest());
}

/// M16
#[test]
fn only_a_batch_of_version_2_may_contain_a_nested_request() {
    for version in [V1, V2] {
        let data = Data::Batches(BoundedVec::truncated(vec![batch(vec![flat(1, 2), nested(2, 2)], version)]));
        assert_eq!(decode::<Data>(&encode(&data)).ok(), (version == V2).then_some(data));
    }
}

/// M11, M15
#[test]
fn the_operations_of_both_forms_have_paths_to_the_payload_root() {
    let requests = vec![nested(1, 1), flat(2, 3), nested(3, 17), nested(4, 64), flat(5, 2), nested(6, 1024)];
    let block = block(requests.clone());
    assert!(block.is_consistent());
    assert_eq!(block.payload_leaves().len(), 9);
    let root = Some(block.header.body.payload_root);
    let tree = nested::PayloadTree::new(&block);
    for request in &requests {
        let count = u32::try_from(request.body.operations.len()).unwrap();
        for index in (0..count).filter(|index| *index < 70 || index % 31 == 0) {
            let (operation, leaf, path) = tree.prove(&block, &request.digest(), index).unwrap();
            assert_eq!((operation, leaf.index), (&request.body.operations[index as usize], index));
            let roots = (nested_root(&leaf, &operation.payload, &path), path.root_from(leaf.digest()));
            assert_eq!(roots, if nested::is_nested(request) { (root, None) } else { (None, root) });
        }
        assert_eq!(tree.prove(&block, &request.digest(), count), None);
    }
    assert_eq!(tree.prove(&block, &Digest::ZERO, 0), None);
}

/// M15
#[test]
fn a_nested_path_covers_every_field_of_its_operation() {
    let block = block(vec![nested(1, 20), flat(2, 1)]);
    let root = Some(block.header.body.payload_root);
    let changes: [fn(&mut PayloadLeaf); 8] = [
        |leaf| leaf.session.0[0] ^= 1,
        |leaf| leaf.nonce.0 ^= 1,
        |leaf| leaf.index ^= 1,
        |leaf| leaf.index += 1024,
        |leaf| leaf.request.0[0] ^= 1,
        |leaf| leaf.author.0[0] ^= 1,
        |leaf| leaf.author = if leaf.author == SESSION { PublicKey([8; 32]) } else { SESSION },
        |leaf| leaf.query ^= true,
    ];
    for index in 0..20 {
        let (operation, leaf, path) =
            nested::PayloadTree::new(&block).prove(&block, &nested(1, 20).digest(), index).unwrap();
        assert_eq!(nested_root(&leaf, &operation.payload, &path), root);
        assert_ne!(nested_root(&leaf, b"other", &path), root);
        for change in changes {
            let mut changed = leaf.clone();
            change(&mut changed);
            assert_ne!(nested_root(&changed, &operation.payload, &path), root, "{changed:?}");
        }
    }
}

/// M15
#[test]
fn two_paths_do_not_show_that_other_operations_are_equal() {
    let block = block(vec![nested(1, 4), nested(2, 4)]);
    let [first, second] = [1, 2].map(|nonce| {
        nested::PayloadTree::new(&block).prove(&block, &nested(nonce, 4).digest(), 0).unwrap().2
    });
    assert!(first.siblings[..3].iter().all(|sibling| !second.siblings.contains(sibling)));
}
