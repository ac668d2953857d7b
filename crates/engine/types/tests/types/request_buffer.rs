//! Tests that a request behaves alike whether it was built or decoded into one buffer, and that a
//! byte string behaves alike in each kind of storage.

use outvote_types::limits::MAX_OPERATION_BYTES;
use outvote_types::{
    Author, Blob, BoundedVec, Hashed, Nonce, Operation, PublicKey, Request, RequestBody, SALT_BYTES,
    Signature, decode, encode, nested,
};

/// Returns a body whose operations have these lengths. Some have an author, and some are queries.
fn body(lengths: &[usize], salt: Option<[u8; SALT_BYTES]>) -> RequestBody {
    let author = Author { key: PublicKey([3; 32]), signature: Signature([4; 64]) };
    let operations = lengths.iter().enumerate().map(|(index, length)| Operation {
        author: (index % 3 == 1).then(|| author.into()),
        query: index % 4 == 2,
        payload: Blob::new((0..*length).map(|at| (index + at) as u8).collect()).unwrap(),
    });
    let operations = BoundedVec::new(operations.collect()).unwrap();
    RequestBody { session: PublicKey([1; 32]), nonce: Nonce(7), salt, operations }
}

fn signed(body: Hashed<RequestBody>) -> Request {
    Request { body, signature: Signature([2; 64]) }
}

// M1, M5
#[test]
fn a_decoded_request_has_the_operations_the_id_and_the_encoding_of_the_original() {
    let rising: Vec<usize> = (0..1024).collect();
    let shapes: [&[usize]; 6] =
        [&[], &[20], &[0, 0], &[MAX_OPERATION_BYTES, 0, 15, 16, 4097], &[1, MAX_OPERATION_BYTES], &rising];
    for lengths in shapes {
        for salt in [None, Some([9; SALT_BYTES])] {
            for wrap in [Hashed::new, nested::hashed] {
                let request = signed(wrap(body(lengths, salt)));
                let bytes = encode(&request);
                let decoded: Request = decode(&bytes).unwrap();
                assert_eq!(*decoded.body, *request.body);
                assert_eq!(decoded.digest(), request.digest());
                assert_eq!(encode(&decoded), bytes);
                assert_eq!(decoded.encoded_bytes(), bytes.len());
            }
        }
    }
}

// M1
#[test]
fn a_request_is_decoded_exactly_if_its_bare_body_is() {
    let bytes = encode(&body(&[3, 20, 0, 5], None));
    let cut = (0..bytes.len()).map(|length| bytes[..length].to_vec());
    // Start behind the number of operations, where only a request may have the nested form's mark.
    let changed = (44..bytes.len()).flat_map(|at| [1, 2, 0xff].map(|bits| (at, bits))).map(|(at, bits)| {
        let mut changed = bytes.clone();
        changed[at] ^= bits;
        changed
    });
    for bytes in cut.chain(changed) {
        let expected = decode::<RequestBody>(&bytes).ok().map(|body| signed(body.into()));
        assert_eq!(decode::<Request>(&[&bytes[..], &[2; 64]].concat()).ok(), expected);
    }
}

// B1
#[test]
fn a_payload_above_its_limit_is_rejected_among_others() {
    let mut bytes = encode(&signed(body(&[MAX_OPERATION_BYTES, 0], None).into()));
    let too_long = u32::try_from(MAX_OPERATION_BYTES + 1).unwrap().to_le_bytes();
    bytes.splice(46..50, too_long.into_iter().chain([0]));
    assert!(decode::<Request>(&bytes).unwrap_err().reason.contains("exceeds its bound"));
}

#[test]
fn short_and_long_byte_strings_keep_their_bytes_and_sort_like_vectors() {
    let vectors: Vec<Vec<u8>> = (0..40).flat_map(|length| [vec![0; length], vec![7; length]]).collect();
    let blob = |bytes: &[u8]| Blob::<64>::new(bytes.to_vec()).unwrap();
    for bytes in &vectors {
        assert_eq!(blob(bytes).into_inner(), *bytes);
        assert_eq!(encode(&blob(bytes)), encode(bytes));
        assert_eq!(decode::<Blob<64>>(&encode(bytes)).unwrap(), blob(bytes));
        assert!(vectors.iter().all(|other| blob(bytes).cmp(&blob(other)) == bytes.cmp(other)));
    }
}
