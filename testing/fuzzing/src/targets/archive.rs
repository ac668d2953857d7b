//! Fuzzes the decoders of archived blocks, in the plain and the compact encoding.

use crate::canonical::read;
use crate::samples;
use outvote_ledger::archive::probes::{stored_block, stored_bytes};
use outvote_node::probes::archived_block;
use outvote_types::{Answer, Block, Digest, Nonce, PublicKey, ResultKind, ResultLeaf, Sequence, encode};

/// One byte of the compact encoding repeats a whole result, so memory can grow with the square of
/// the input's length. Only the replica's own database holds this encoding.
const COMPACT_INPUT_MAX: usize = 4096;

pub(crate) fn run(input: &[u8]) {
    let again = crate::allocation::bounded(input.len(), 16, 96 * 1024, || archived_block(input));
    assert!(again.is_none_or(|again| again == input), "an archived block has one spelling");
    let _ = read::<Block>(input);
    if input.len() <= COMPACT_INPUT_MAX
        && let Some(block) = stored_block(input)
    {
        let again = stored_block(&stored_bytes(&block)).map(|again| encode(&again));
        assert_eq!(again, Some(encode(&block)), "storing a block changed it");
    }
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let block = samples::block();
    let answer = Answer::done(b"done".to_vec());
    let leaf =
        ResultLeaf { request: Digest([5; 32]), index: 0, kind: ResultKind::Applied, answer: answer.digest() };
    // The fields of an archived result, in order: session, nonce, author, leaf, answer, sequence,
    // held payload.
    let result = encode(&(
        PublicKey([1; 32]),
        Nonce(1),
        PublicKey([1; 32]),
        leaf,
        answer,
        Sequence(1),
        Some(b"held".to_vec()),
    ));
    let id = block.header.body.id();
    let root = Digest([8; 32]);
    let with = |count: u32, results: Vec<u8>| [encode(&(id, &block, root, count)), results].concat();
    // A full result (tag 4), 32 repetitions of it (tag 0), and one with another author (tag 1).
    let compact = [&encode(&(34u32, 4u8))[..], &result, &[0; 32], &[1], &[2; 32]].concat();
    vec![with(0, Vec::new()), with(1, result), with(u32::MAX, compact)]
}
