//! The way out: what ring 1 wants is withheld, signed, fed back and sent.

use crate::action::Action;
use crate::gate::{Outgoing, Passage};
use crate::replica::{Moment, Replica, ignore};
use outvote_crypto::Checker;
use outvote_protocol::{Draft, Input, Output, Recipients};
use outvote_types::codec::encode_into;
use outvote_types::evidence::Charge;
use outvote_types::limits::MAX_MESSAGE_BYTES;
use outvote_types::{BoundedVec, Evidence, Fetch, Message, ToLedger, encode};
use std::sync::Arc;

/// A relay of at most this many bytes travels on the urgent connection, so that no state transfer
/// makes an honest leader look as if it ignored clients.
pub const URGENT_RELAY_BYTES: usize = 64 * 1024;
/// What a message takes besides batches, as a rule.
const USUAL_BYTES: usize = 1024;
/// Room that is kept for the next message. A proposal may take hundreds of times as much.
const SCRATCH_BYTES: usize = 16 * 1024;
/// Room that is kept for what the next step leads to.
const SPARE_WORK: usize = 64;
/// Outputs that one step may lead to, our own messages fed back included. Ring 1 answers each own
/// message with a bounded number of outputs and never with the same message again, so this many
/// mean an endless loop of ours.
const MAX_OUTPUTS_PER_STEP: usize = 1 << 20;

const GATE_IS_FULL: &str = "B1: the disk is stuck and the gate is full";
const TOO_LONG_TO_SEND: &str = "B1: longer than a message may be; not sent";
const LOST_ITS_VOTE: &str = "D18: this key votes no more; not signed";
const NO_BORDER_PROOF: &str = "H10: the border's proof does not hold; another one is waited for";
const PROVES_NOTHING: &str = "X1: evidence that proves nothing";

impl Replica {
    /// Carries out what ring 1 wants, and what it wants next when it meets its own messages, until
    /// it is quiet.
    pub(crate) fn carry_out(&mut self, at: Moment, actions: &mut Vec<Action>) {
        let mut done = 0usize;
        while let Some(output) = self.work.pop_front() {
            done += 1;
            assert!(done <= MAX_OUTPUTS_PER_STEP, "a step does not come to an end");
            match output {
                Output::Send { to, draft, after } => match self.gate.admit(Outgoing { to, draft }, after) {
                    Passage::Free(outgoing) => self.send(at, outgoing, actions),
                    Passage::Withheld => {
                        self.counters.withheld = self.counters.withheld.saturating_add(1);
                    }
                    Passage::Full => ignore(self.me, GATE_IS_FULL, actions),
                },
                other => self.hand_over(other, actions),
            }
        }
        self.work.shrink_to(SPARE_WORK);
    }

    /// Passes on what is not a message.
    fn hand_over(&mut self, output: Output, actions: &mut Vec<Action>) {
        let action = match output {
            Output::Send { .. } => unreachable!("sends are carried out before"),
            Output::Persist { records, ticket } => Action::Write { ticket, records },
            Output::Commit(block) => Action::ToLedger(ToLedger::Ordered(block)),
            Output::Certified(certificate) => Action::ToLedger(ToLedger::Certified(certificate)),
            Output::Ended(_) if self.has_ended => return,
            // H10: members that refuse the proof would stay behind.
            Output::Ended(proof) if !self.intake.checker().is_border(&proof) => {
                return ignore(self.me, NO_BORDER_PROOF, actions);
            }
            Output::Ended(proof) => {
                self.has_ended = true;
                Action::Ended(proof)
            }
            Output::Serve { to, fetch } => Action::ToLedger(ToLedger::Serve { to, fetch }),
            Output::FetchState { certificate, repair } => {
                self.fetches.clear();
                Action::ToLedger(ToLedger::FetchState { certificate, repair })
            }
            Output::Stable { certificate, retain_from } => {
                Action::ToLedger(ToLedger::Stable { certificate, retain_from })
            }
            Output::Refuse { session, nonce, busy } => Action::Refuse { session, nonce, busy },
            Output::Accuse(evidence) => match self.charge(&evidence) {
                Some(charge) => Action::Accuse { evidence, charge },
                // B4: what proves nothing is no reason to stop.
                None => return ignore(self.me, PROVES_NOTHING, actions),
            },
            Output::Note(note) => Action::Note(note),
        };
        actions.push(action);
    }

    fn charge(&self, evidence: &Evidence) -> Option<Charge> {
        evidence.charge(self.quorum, self.epoch)
    }

    /// Signs a draft, sends it, and gives ring 1 its own copy. What ring 1 wants then is carried
    /// out after all that it wanted before.
    fn send(&mut self, at: Moment, outgoing: Outgoing, actions: &mut Vec<Action>) {
        let Outgoing { to, draft } = outgoing;
        if !self.rules.may_sign(&draft) {
            return ignore(self.me, LOST_ITS_VOTE, actions);
        }
        // N16: a replica counts its own message like any other's once it is signed. It has the
        // ready ones already, and its own question would ask itself.
        let is_counted = !matches!(draft, Draft::Ready(_) | Draft::Fetch(_));
        if let (Recipients::One(peer), Draft::Fetch(Fetch::Range { .. } | Fetch::Block { .. })) = (to, &draft)
        {
            self.fetches.ask_for_blocks(peer);
        }
        let mut message = self.signer.complete(draft);
        if let Message::Propose(propose) = &message {
            self.intake.remember_own(propose);
        }
        let leaves = match to {
            Recipients::Myself => false,
            Recipients::One(peer) => peer != self.me,
            Recipients::Others => true,
        };
        if leaves {
            self.dispatch(to, &mut message, actions);
        }
        if is_counted {
            let own = Input::Message { from: self.me, message: Checker::own(message) };
            self.rules.step_into(at.now, at.wall, own, &mut self.work);
        }
    }

    /// Encodes a message once for all its recipients.
    fn dispatch(&mut self, to: Recipients, message: &mut Message, actions: &mut Vec<Action>) {
        let mut bytes = std::mem::take(&mut self.scratch);
        bytes.reserve(expected_bytes(message));
        encode_into(message, &mut bytes);
        if bytes.len() > MAX_MESSAGE_BYTES
            && let Message::Propose(propose) = message
        {
            // N9: a proposal too large for one message goes without its batches; who lacks them
            // fetches them.
            propose.batches = BoundedVec::default();
            bytes = encode(message);
        }
        if bytes.len() > MAX_MESSAGE_BYTES {
            ignore(self.me, TOO_LONG_TO_SEND, actions);
            return;
        }
        let urgent = is_urgent(message, bytes.len());
        actions.push(Action::Send { to, urgent, frame: Arc::from(&bytes[..]) });
        if bytes.capacity() <= SCRATCH_BYTES {
            bytes.clear();
            self.scratch = bytes;
        }
    }
}

/// Room for a message. Under load a proposal has hundreds of kilobytes, which would move again and
/// again while it is written.
fn expected_bytes(message: &Message) -> usize {
    let Message::Propose(propose) = message else { return USUAL_BYTES };
    // Its header and two signatures are short.
    let batches = propose.batches.iter().zip(propose.header.body.batches.iter());
    USUAL_BYTES + batches.map(|(_, named)| named.bytes as usize).sum::<usize>()
}

/// Whether a message travels on the connection that bulk data never blocks. Proposals always do:
/// all replicas wait for them, and elsewhere they would stand behind chunks of state.
const fn is_urgent(message: &Message, bytes: usize) -> bool {
    message.is_urgent() || matches!(message, Message::Relay(_)) && bytes <= URGENT_RELAY_BYTES
}
