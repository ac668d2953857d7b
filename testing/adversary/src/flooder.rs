//! A liar that floods its peers with well-formed, validly signed but useless messages.

use crate::context::{LiarContext, read, send};
use crate::liar::Liar;
use outvote_replica::{Action, Recipients};
use outvote_types::{
    BoundedVec, Digest, Fetch, Instant, Message, Rank, Sequence, Signed, Status, View, Vote,
};

/// The number of useless broadcasts added to each real message.
const PER_ACTION: usize = 16;
/// The number of its own old votes kept for resending.
const MAX_VOTES: usize = 64;

/// Floods peers with STATUS messages, fetches for nonexistent batches, and old votes.
#[derive(Default)]
pub struct Flooder {
    votes: Vec<Signed<Vote>>,
    oldest: usize,
    position: (View, Sequence),
}

impl Flooder {
    fn learn(&mut self, frame: &[u8]) {
        if frame.first() != Some(&2) {
            return;
        }
        if let Some(Message::Commit(vote)) = read(frame) {
            self.position = (vote.body.view, vote.body.sequence);
            if self.votes.len() < MAX_VOTES {
                self.votes.push(vote);
            } else {
                self.oldest = (self.oldest + 1) % MAX_VOTES;
                self.votes[self.oldest] = vote;
            }
        }
    }

    fn useless(&self, context: &mut LiarContext) -> Message {
        let number = context.rng.number();
        match (number % 3, self.votes.is_empty()) {
            (0, false) => Message::Commit(self.votes[(number as usize / 3) % self.votes.len()].clone()),
            (1, _) => {
                let digests = BoundedVec::truncated(vec![Digest::of(&number.to_le_bytes())]);
                Message::Fetch(context.sign(Fetch::Batches { digests, replica: context.me }))
            }
            _ => {
                let (view, committed) = self.position;
                // Vary each message, so that a cache of seen messages does not help.
                let stable = Sequence(number % committed.0.max(1));
                let rank = Rank { view, sequence: committed };
                let sitting_out = false;
                let status = Status { view, rank, committed, stable, sitting_out, replica: context.me };
                Message::Status(context.sign(status))
            }
        }
    }
}

impl Liar for Flooder {
    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        if let Action::Send { frame, .. } = &action {
            self.learn(frame);
            for _ in 0..context.extra_messages(PER_ACTION) {
                let message = self.useless(context);
                out.push(send(Recipients::Others, &message));
            }
        }
        out.push(action);
    }
}
