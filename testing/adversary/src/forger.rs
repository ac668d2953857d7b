//! A liar that sends invalid signatures, votes in other replicas' names, and wrong timestamps.

use crate::context::{LiarContext, read, send};
use crate::liar::Liar;
use outvote_replica::{Action, Recipients};
use outvote_types::{Digest, Instant, Message, Phase, Propose, Signature, Signed, Suspect, Vote, WallTime};

/// The error of a forged timestamp, which is one hour.
const WRONG_BY_US: u64 = 3_600_000_000;

/// Forges some of its messages. The rest are honest, so that it keeps taking part in the protocol.
#[derive(Default)]
pub struct Forger;

impl Forger {
    fn mistimed(context: &mut LiarContext, mut propose: Box<Propose>) -> Message {
        let late = context.rng.chance(50);
        let body = &mut propose.header.body;
        body.time = if late {
            body.time.plus(WRONG_BY_US)
        } else {
            WallTime(body.time.0.saturating_sub(WRONG_BY_US))
        };
        let vote = Vote { id: body.id(), ..propose.prepare.body };
        propose.header = context.sign(propose.header.body);
        propose.prepare = context.sign(vote);
        Message::Propose(propose)
    }

    fn forge(context: &mut LiarContext, message: Message, out: &mut Vec<Action>) -> Message {
        match message {
            Message::Propose(propose) if context.rng.chance(30) => Self::mistimed(context, propose),
            Message::Propose(mut propose) if context.rng.chance(20) => {
                propose.header.signature = broken(propose.header.signature);
                Message::Propose(propose)
            }
            Message::Commit(vote) => {
                // Sign a vote and a SUSPECT in another replica's name with this replica's key.
                let Some(other) = context.random_peer() else { return Message::Commit(vote) };
                let stolen = Vote { replica: other, ..vote.body };
                out.push(send(Recipients::Others, &Message::Commit(context.sign(stolen))));
                let suspect = Suspect { view: vote.body.view, replica: other };
                out.push(send(Recipients::Others, &Message::Suspect(context.sign(suspect))));
                let dreamt = Vote { phase: Phase::Prepare, id: Digest::of(&vote.body.id.0), ..vote.body };
                // Attach the signature of a PREPARE for a nonexistent block to a COMMIT.
                let mixed = Signed::new(vote.body, context.sign(dreamt).signature);
                out.push(send(Recipients::Others, &Message::Commit(mixed)));
                Message::Commit(vote)
            }
            Message::Prepare(mut prepare) if context.rng.chance(30) => {
                prepare.vote.signature = broken(prepare.vote.signature);
                Message::Prepare(prepare)
            }
            Message::ViewChange(mut change) if context.rng.chance(50) => {
                // Claim a lock that no certificate supports.
                change.head.body.rank.sequence = change.head.body.rank.sequence.plus(5);
                change.head = context.sign(change.head.body);
                Message::ViewChange(change)
            }
            Message::Status(mut status) if context.rng.chance(50) => {
                status.body.committed = status.body.committed.plus(1_000);
                status.body.rank.sequence = status.body.rank.sequence.plus(1_000);
                status.body.stable = status.body.committed;
                Message::Status(context.sign(status.body))
            }
            other => other,
        }
    }
}

fn broken(signature: Signature) -> Signature {
    let mut bytes = signature.0;
    bytes[7] ^= 0x40;
    Signature(bytes)
}

impl Liar for Forger {
    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        let Action::Send { to, frame, .. } = &action else {
            out.push(action);
            return;
        };
        match read(frame) {
            Some(message) => {
                let forged = Self::forge(context, message, out);
                out.push(send(*to, &forged));
            }
            None => out.push(action),
        }
    }
}
