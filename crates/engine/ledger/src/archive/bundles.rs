//! Splits a block's results into messages that fit the size limit.

use super::{ArchivedBlock, ArchivedResult};
use outvote_types::client::{
    Bundle, MAX_RESULTS_PER_BUNDLE, MAX_STREAM_PAGE, OperationOutcome, ProvenResult, StreamedOperation,
};
use outvote_types::limits::{
    MAX_ANSWER_BYTES, MAX_MESSAGE_BYTES, MAX_OPERATION_BYTES, MAX_OPERATIONS_PER_REQUEST,
};
use outvote_types::merkle::MultiProof;
use outvote_types::{Blob, BoundedVec, Nonce, PublicKey, Request};
use std::collections::BTreeMap;

/// The target size of the results in one message. Even with one more maximum-size operation or
/// request (E12) and the header, the message stays within the size limit.
const BUNDLE_BYTES: usize = MAX_MESSAGE_BYTES / 2;
/// The estimated size of a result without its answer and payload. It includes the result's share of
/// the Merkle proof, assumed to be a dozen hashes.
const FIXED_BYTES: usize = 512;

const _: () =
    assert!(BUNDLE_BYTES + MAX_ANSWER_BYTES + MAX_OPERATION_BYTES + 1024 * 1024 <= MAX_MESSAGE_BYTES);
// The byte limit always ends a bundle before the count limit does.
const _: () = assert!(BUNDLE_BYTES / FIXED_BYTES + MAX_OPERATIONS_PER_REQUEST <= MAX_RESULTS_PER_BUNDLE);

/// Returns the block's results at `positions` with their Merkle proofs, split into as many bundles
/// as necessary. The positions must be ascending and include all operations of each request.
#[must_use]
pub fn bundles(block: &ArchivedBlock, positions: &[usize]) -> Vec<Bundle> {
    let mut done = Vec::new();
    let mut first = 0;
    let mut end = 0;
    let mut bytes = 0;
    // Never split a request between bundles, because a client evaluates a request's results
    // together.
    for request in requests_at(block, positions) {
        if bytes >= BUNDLE_BYTES {
            done.extend(bundle(block, &positions[first..end]));
            first = end;
            bytes = 0;
        }
        let answers = request.iter().filter_map(|position| block.results.get(*position));
        bytes += answers.map(|result| FIXED_BYTES + result.answer.length()).sum::<usize>();
        end += request.len();
    }
    done.extend(bundle(block, &positions[first..]));
    done
}

/// Groups `positions` by the request that they belong to.
fn requests_at<'a>(block: &ArchivedBlock, positions: &'a [usize]) -> impl Iterator<Item = &'a [usize]> {
    positions.chunk_by(move |item, next| {
        let results = block.results.get(*item).zip(block.results.get(*next));
        item + 1 == *next && results.is_some_and(|(item, next)| item.leaf.is_followed_by(&next.leaf))
    })
}

fn bundle(block: &ArchivedBlock, positions: &[usize]) -> Option<Bundle> {
    let paths = paths(block, positions)?;
    let results = requests_at(block, positions).map(|request| result(block, request));
    let results = results.collect::<Option<Vec<_>>>()?;
    Some(Bundle { results: BoundedVec::new(results)?, paths })
}

fn result(block: &ArchivedBlock, request: &[usize]) -> Option<ProvenResult> {
    let first = *request.first()?;
    let last = *request.last()?;
    let results = block.results.get(first..=last)?;
    let ArchivedResult { session, nonce, leaf, .. } = results.first()?;
    let operations = results.iter().map(|result| {
        let kind = result.leaf.kind;
        let answer = result.answer.clone();
        OperationOutcome { kind, answer }
    });
    Some(ProvenResult {
        position: u32::try_from(first).ok()?,
        session: *session,
        nonce: *nonce,
        request: leaf.request,
        operations: BoundedVec::new(operations.collect())?,
    })
}

/// Returns the Merkle proof for `positions`. If they cover all results, no sibling hashes are
/// needed and the tree is not built.
fn paths(block: &ArchivedBlock, positions: &[usize]) -> Option<MultiProof> {
    if positions.len() == block.results.len() {
        return MultiProof::of_all(positions.len());
    }
    block.tree().paths(positions)
}

/// Returns one message's worth of the block's operations, starting at position `first`.
#[must_use]
pub fn page(block: &ArchivedBlock, first: usize) -> Vec<StreamedOperation> {
    let requests = requests(block);
    let mut operations = Vec::new();
    let mut bytes = 0;
    for (result, position) in block.results.iter().zip(0u32..).skip(first) {
        if bytes >= BUNDLE_BYTES || operations.len() == MAX_STREAM_PAGE {
            break;
        }
        let payload: Blob<MAX_OPERATION_BYTES> =
            result.held_payload.clone().or_else(|| payload_of(&requests, result)).unwrap_or_default();
        bytes += FIXED_BYTES + result.answer.length() + payload.len();
        operations.push(StreamedOperation {
            position,
            leaf: result.leaf.clone(),
            author: result.author,
            payload,
            answer: result.answer.clone(),
        });
    }
    operations
}

type Requests<'a> = BTreeMap<(PublicKey, Nonce), Vec<&'a Request>>;

fn requests(block: &ArchivedBlock) -> Requests<'_> {
    let mut requests = Requests::new();
    for request in block.block().batches.iter().flat_map(|batch| batch.requests.iter()) {
        requests.entry((request.body.session, request.body.nonce)).or_default().push(request);
    }
    requests
}

/// Returns the payload of an operation that this block contains. Several requests may have the same
/// nonce, in which case the digest selects the right one.
fn payload_of(requests: &Requests<'_>, result: &ArchivedResult) -> Option<Blob<MAX_OPERATION_BYTES>> {
    let request = match requests.get(&(result.session, result.nonce))?.as_slice() {
        [only] => only,
        several => several.iter().find(|request| request.digest() == result.leaf.request)?,
    };
    let index = usize::try_from(result.leaf.index).ok()?;
    Some(request.body.operations.get(index)?.payload.clone())
}
