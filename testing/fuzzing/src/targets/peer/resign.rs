//! Signs a mutated message again with the liar's key. Parts that name the liar as signer get valid
//! signatures. Optionally, the liar also signs parts that name other replicas.

use outvote_adversary::LiarContext;
use outvote_types::{Evidence, Message, Signable, Signed};

fn sign_again<B: Signable + Clone>(signed: &mut Signed<B>, context: &LiarContext, forge_others: bool) {
    if forge_others || signed.body.signer() == context.me {
        *signed = context.sign(signed.body.clone());
    }
}

/// Signs again every part of the message that names the liar. With `forge_others`, the liar also
/// signs the parts that name others.
pub(super) fn resign(message: &mut Message, context: &LiarContext, forge_others: bool) {
    match message {
        Message::Propose(propose) => {
            sign_again(&mut propose.header, context, forge_others);
            sign_again(&mut propose.prepare, context, forge_others);
        }
        Message::Prepare(prepare) => {
            sign_again(&mut prepare.header, context, forge_others);
            sign_again(&mut prepare.vote, context, forge_others);
        }
        Message::Commit(vote) => sign_again(vote, context, forge_others),
        Message::Certificate(certificate) => {
            for at in 0..certificate.votes.len() {
                let (id, _) = certificate.votes[at];
                if forge_others || id == context.me {
                    let mut votes = certificate.votes.to_vec();
                    votes[at].1 = context.sign(certificate.vote_of(id)).signature;
                    certificate.votes = crate::samples::bounded_list(votes);
                }
            }
        }
        Message::Suspect(suspect) => sign_again(suspect, context, forge_others),
        Message::ViewChange(change) => sign_again(&mut change.head, context, forge_others),
        Message::NewView(opening) => sign_again(&mut opening.signed, context, forge_others),
        Message::Heartbeat(heartbeat) => sign_again(heartbeat, context, forge_others),
        Message::Status(status) => sign_again(status, context, forge_others),
        Message::Checkpoint(vote) => sign_again(vote, context, forge_others),
        Message::Fetch(fetch) => sign_again(fetch, context, forge_others),
        Message::Evidence(evidence) => proof(evidence, context, forge_others),
        Message::Reminder(reminder) => {
            for vote in [&mut reminder.prepare, &mut reminder.commit].into_iter().flatten() {
                sign_again(vote, context, forge_others);
            }
            if let Some(head) = &mut reminder.head {
                sign_again(head, context, forge_others);
            }
        }
        Message::Timeout(_)
        | Message::Stable(_)
        | Message::Relay(_)
        | Message::Data(_)
        | Message::Pace(_) => {}
    }
}

fn proof(evidence: &mut Evidence, context: &LiarContext, forge_others: bool) {
    match evidence {
        Evidence::Headers(a, b) => {
            [a, b].into_iter().for_each(|part| sign_again(part, context, forge_others))
        }
        Evidence::Votes(a, b) => [a, b].into_iter().for_each(|part| sign_again(part, context, forge_others)),
        Evidence::NewViews(a, b) => {
            [a, b].into_iter().for_each(|part| sign_again(part, context, forge_others))
        }
        Evidence::Header(part) => sign_again(part, context, forge_others),
        Evidence::NewView(part) => sign_again(part, context, forge_others),
        Evidence::ViewChange(part) => sign_again(part, context, forge_others),
    }
}
