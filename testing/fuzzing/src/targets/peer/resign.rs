//! Signs a mutated message again with the liar's key. Parts that name the liar as signer get valid
//! signatures. Optionally, the liar also signs parts that name other replicas.

use outvote_adversary::LiarContext;
use outvote_types::{Evidence, Message, Signable, Signed};

fn sign_again<B: Signable + Clone>(signed: &mut Signed<B>, context: &LiarContext, is_bold: bool) {
    if is_bold || signed.body.signer() == context.me {
        *signed = context.sign(signed.body.clone());
    }
}

/// Signs again every part of the message that names the liar. With `is_bold`, the liar also signs
/// the parts that name others.
pub(super) fn resign(message: &mut Message, context: &LiarContext, is_bold: bool) {
    match message {
        Message::Propose(propose) => {
            sign_again(&mut propose.header, context, is_bold);
            sign_again(&mut propose.prepare, context, is_bold);
        }
        Message::Prepare(prepare) => {
            sign_again(&mut prepare.header, context, is_bold);
            sign_again(&mut prepare.vote, context, is_bold);
        }
        Message::Commit(vote) => sign_again(vote, context, is_bold),
        Message::Certificate(certificate) => {
            for at in 0..certificate.votes.len() {
                let (id, _) = certificate.votes[at];
                if is_bold || id == context.me {
                    let mut votes = certificate.votes.to_vec();
                    votes[at].1 = context.sign(certificate.vote_of(id)).signature;
                    certificate.votes = crate::samples::bounded_list(votes);
                }
            }
        }
        Message::Suspect(suspect) => sign_again(suspect, context, is_bold),
        Message::ViewChange(change) => sign_again(&mut change.head, context, is_bold),
        Message::NewView(opening) => sign_again(&mut opening.signed, context, is_bold),
        Message::Heartbeat(heartbeat) => sign_again(heartbeat, context, is_bold),
        Message::Status(status) => sign_again(status, context, is_bold),
        Message::Checkpoint(vote) => sign_again(vote, context, is_bold),
        Message::Fetch(fetch) => sign_again(fetch, context, is_bold),
        Message::Evidence(evidence) => proof(evidence, context, is_bold),
        Message::Reminder(reminder) => {
            for vote in [&mut reminder.prepare, &mut reminder.commit].into_iter().flatten() {
                sign_again(vote, context, is_bold);
            }
            if let Some(head) = &mut reminder.head {
                sign_again(head, context, is_bold);
            }
        }
        Message::Timeout(_) | Message::Stable(_) | Message::Relay(_) | Message::Data(_) => {}
    }
}

fn proof(evidence: &mut Evidence, context: &LiarContext, is_bold: bool) {
    match evidence {
        Evidence::Headers(a, b) => [a, b].into_iter().for_each(|part| sign_again(part, context, is_bold)),
        Evidence::Votes(a, b) => [a, b].into_iter().for_each(|part| sign_again(part, context, is_bold)),
        Evidence::NewViews(a, b) => [a, b].into_iter().for_each(|part| sign_again(part, context, is_bold)),
        Evidence::Header(part) => sign_again(part, context, is_bold),
        Evidence::NewView(part) => sign_again(part, context, is_bold),
        Evidence::ViewChange(part) => sign_again(part, context, is_bold),
    }
}
