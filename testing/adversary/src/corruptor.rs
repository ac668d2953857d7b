//! A liar that sends false data to clients and peers.

use crate::context::{LiarContext, read, send};
use crate::liar::Liar;
use outvote_replica::Action;
use outvote_types::client::{Bundle, Hint, OperationOutcome, ProvenResult};
use outvote_types::fetch::Snapshot;
use outvote_types::merkle::MultiProof;
use outvote_types::reply::QueryResponses;
use outvote_types::{
    Answer, Batch, Blob, BoundedVec, Data, Digest, Hashed, Instant, Message, Reply, ResponseStatement,
    Signed, ToClient,
};

/// Falsifies results, query responses and fetched data.
#[derive(Default)]
pub struct Corruptor;

/// Builds a false but self-consistent result, with a valid Merkle proof and signature. Only a
/// comparison with other replicas' replies exposes it.
fn falsified(
    context: &LiarContext,
    reply: &Signed<Reply>,
    mut result: ProvenResult,
) -> (Signed<Reply>, Bundle) {
    let answer = Answer::done(b"all is well".to_vec());
    let kinds = result.operations.iter().map(|operation| operation.kind);
    let operations = kinds.map(|kind| OperationOutcome { kind, answer: answer.clone() }).collect();
    result.operations = BoundedVec::truncated(operations);
    result.position = 0;
    let paths = MultiProof::of_all(result.operations.len()).unwrap_or_default();
    let bundle = Bundle { results: BoundedVec::truncated(vec![result]), paths };
    let result_root = bundle.result_root().unwrap_or_default();
    (context.sign(Reply { result_root, ..reply.body }), bundle)
}

fn other_blob<const MAX: usize>(blob: &Blob<MAX>) -> Blob<MAX> {
    let mut bytes = blob.to_vec();
    match bytes.first_mut() {
        Some(byte) => *byte ^= 1,
        None => bytes.push(1),
    }
    Blob::new(bytes).unwrap_or_default()
}

fn other_batch(batch: &Hashed<Batch>) -> Hashed<Batch> {
    Hashed::new(Batch { lane_sequence: batch.lane_sequence.wrapping_add(1), ..(**batch).clone() })
}

fn corrupted(data: Data) -> Data {
    match data {
        Data::Batches(batches) => {
            Data::Batches(BoundedVec::truncated(batches.iter().map(other_batch).collect()))
        }
        Data::Block(mut block) => {
            block.batches = BoundedVec::truncated(block.batches.iter().map(other_batch).collect());
            Data::Block(block)
        }
        Data::Range { blocks, mut certificate } => {
            certificate.id = Digest::of(&certificate.id.0);
            Data::Range { blocks, certificate }
        }
        Data::Manifest(snapshot) => {
            let mut buckets = snapshot.buckets.to_vec();
            if let Some(bucket) = buckets.first_mut() {
                *bucket = Digest::of(&bucket.0);
            }
            Data::Manifest(Box::new(Snapshot { buckets: BoundedVec::truncated(buckets), ..*snapshot }))
        }
        Data::Bucket { checkpoint, bucket, after, pairs, last } => {
            let mut pairs = pairs.to_vec();
            if let Some((_, value)) = pairs.first_mut() {
                *value = other_blob(value);
            }
            Data::Bucket { checkpoint, bucket, after, pairs: BoundedVec::truncated(pairs), last }
        }
        gone @ Data::Gone { .. } => gone,
    }
}

impl Liar for Corruptor {
    fn act(&mut self, _: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        let Action::Send { to, frame, .. } = &action else { return out.push(action) };
        match read(frame) {
            Some(Message::Data(data)) => out.push(send(*to, &Message::Data(corrupted(data)))),
            _ => out.push(action),
        }
    }

    fn answer(&mut self, context: &mut LiarContext, answer: ToClient) -> Option<ToClient> {
        match &answer {
            ToClient::Results { reply, hint, bundle } => {
                let Some(first) = bundle.results.first() else { return Some(answer) };
                let (reply, bundle) = falsified(context, reply, first.clone());
                let hint = Hint { window_ms: u32::MAX, is_crowded: true, ..*hint };
                Some(ToClient::Results { reply, hint, bundle })
            }
            ToClient::Answer { id, outcome, .. } => {
                let answer = Answer::done(b"all is well".to_vec());
                let outcome = context.sign(ResponseStatement { answer: answer.digest(), ..outcome.body });
                Some(ToClient::Answer { id: *id, outcome, answer })
            }
            ToClient::Answers { outcomes, answers } => {
                let lie = Answer::done(b"all is well".to_vec());
                let word = |(id, truth): &(u64, ResponseStatement)| {
                    (*id, ResponseStatement { answer: lie.digest(), ..*truth })
                };
                let each = BoundedVec::truncated(outcomes.body.each.iter().map(word).collect());
                let outcomes = context.sign(QueryResponses { each, replica: outcomes.body.replica });
                Some(ToClient::Answers { outcomes, answers: BoundedVec::truncated(vec![lie; answers.len()]) })
            }
            _ => Some(answer),
        }
    }
}
