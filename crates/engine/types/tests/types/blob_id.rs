//! Blob IDs: their bytes, their text form and their order.

use outvote_types::{BlobId, Digest, Sequence, encode};

#[test]
fn bytes_text_and_the_approved_statement_have_one_layout() {
    let id = BlobId::new(Sequence(0x0102), 0x0304, Digest([0xab; 32]));
    let bytes = [&[0, 0, 0, 0, 0, 0, 1, 2, 0, 0, 3, 4][..], &[0xab; 32]].concat();
    assert_eq!((id.to_bytes().to_vec(), encode(&id)), (bytes.clone(), bytes.clone()));
    assert_eq!(BlobId::from_bytes(&bytes), Some(id));
    assert_eq!(id.to_string(), format!("000000000000010200000304{}", "ab".repeat(32)));
    assert_eq!(id.to_string().parse(), Ok(id));
    assert_eq!(id.approval_statement(), Digest::of_parts(&[b"outvote blob", &bytes]));
}

#[test]
fn other_lengths_and_spellings_are_rejected() {
    let text = BlobId::new(Sequence(1), 2, Digest([0xab; 32])).to_string();
    let rest = &text[2..];
    for wrong in [rest.into(), text.to_uppercase(), format!("+0{rest}"), format!("é{rest}"), String::new()] {
        assert!(wrong.parse::<BlobId>().is_err(), "{wrong}");
    }
    assert_eq!((BlobId::from_bytes(&[0; 43]), BlobId::from_bytes(&[0; 45])), (None, None));
}

#[test]
fn ids_and_their_bytes_sort_in_log_order() {
    let id = |sequence, position, byte| BlobId::new(Sequence(sequence), position, Digest([byte; 32]));
    let ids = [BlobId::MIN, id(255, 255, 9), id(255, 256, 1), id(256, 0, 0)];
    assert!(ids.is_sorted() && ids.map(|id| id.to_bytes()).is_sorted());
}
