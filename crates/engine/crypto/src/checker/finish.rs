//! The last step of checking a message: accepts or rejects it based on the results of signature
//! verification.

use super::gather::{Item, Verification};
use super::{CheckedMessage, Rejected};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Batch, BoundedVec, Data, Digest, Hashed, Message, Verified};

pub(super) fn finish(open: &mut Verification, verdicts: &[bool]) -> Result<CheckedMessage, Rejected> {
    let Verification { message, items, bad, rejection, .. } = open;
    for (item, _) in items
        .iter()
        .zip(verdicts)
        .filter(|(_, verdict)| !**verdict && !injected_bugs::is_on(Bug::VerifySaysYes))
    {
        match item {
            Item::Whole => return Err(Rejected::because("M6: invalid signature")),
            Item::Change => return Err(Rejected::because(Rejected::INVALID_CHANGE)),
            Item::Part(part) => bad.push(*part),
        }
    }
    if let Some((why, evidence)) = rejection.take() {
        return Err(Rejected { why, evidence: Some(evidence) });
    }
    bad.sort_unstable();
    bad.dedup();
    Ok(without(message.take(), bad))
}

/// Removes the invalid batches or requests from the message and marks the rest as verified.
fn without(message: Option<Message>, bad: &[usize]) -> CheckedMessage {
    let mut invalid_batches = Vec::new();
    let message = match message {
        whole if bad.is_empty() => whole,
        Some(Message::Propose(mut propose)) => {
            propose.batches = good_batches(std::mem::take(&mut propose.batches), bad, &mut invalid_batches);
            Some(Message::Propose(propose))
        }
        Some(Message::Data(Data::Block(mut block))) => {
            block.batches = good_batches(std::mem::take(&mut block.batches), bad, &mut invalid_batches);
            Some(Message::Data(Data::Block(block)))
        }
        Some(Message::Data(Data::Batches(batches))) => {
            let good = good_batches(batches, bad, &mut invalid_batches);
            (!good.is_empty()).then_some(Message::Data(Data::Batches(good)))
        }
        Some(Message::Relay(requests)) => {
            let good = BoundedVec::truncated(good_parts(requests.into_inner(), bad).0);
            (!good.is_empty()).then_some(Message::Relay(good))
        }
        other => unreachable!("expected a batch or relayed requests, found {other:?}"),
    };
    // M8: the protocol only sees verified messages. This is the point at which an untrusted message
    // becomes `Verified`.
    CheckedMessage { message: message.map(Verified::assume_verified), invalid_batches }
}

fn good_parts<T>(parts: Vec<T>, bad: &[usize]) -> (Vec<T>, Vec<T>) {
    let (good, gone): (Vec<_>, Vec<_>) =
        parts.into_iter().enumerate().partition(|(part, _)| bad.binary_search(part).is_err());
    let strip = |parts: Vec<(usize, T)>| parts.into_iter().map(|(_, value)| value).collect();
    (strip(good), strip(gone))
}

fn good_batches<const MAX: usize>(
    batches: BoundedVec<Hashed<Batch>, MAX>,
    bad: &[usize],
    invalid: &mut Vec<Digest>,
) -> BoundedVec<Hashed<Batch>, MAX> {
    let (good, gone) = good_parts(batches.into_inner(), bad);
    invalid.extend(gone.iter().map(Hashed::digest));
    BoundedVec::truncated(good)
}
