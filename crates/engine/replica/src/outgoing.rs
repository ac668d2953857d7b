//! The outgoing pipeline: holds the protocol's messages until they may be sent, and then signs
//! them, sends them and loops them back.

use crate::action::Action;
use crate::counters::MessageType;
use crate::gate::{GateDecision, Outgoing};
use crate::replica::{Replica, StepTime, ignore};
use outvote_crypto::Checker;
use outvote_protocol::{Draft, Input, Output, Recipients};
use outvote_types::codec::encode_into;
use outvote_types::evidence::Charge;
use outvote_types::limits::MAX_MESSAGE_BYTES;
use outvote_types::{BoundedVec, Evidence, Fetch, Message, ToLedger, encode};
use std::sync::Arc;

/// Relayed requests up to this size use the priority connection. Otherwise a state transfer could
/// delay them and make an honest leader appear to ignore clients.
pub const URGENT_RELAY_BYTES: usize = 64 * 1024;
/// The typical size of a message without its batches.
const USUAL_BYTES: usize = 1024;
/// The largest encoding buffer that is kept for reuse. A proposal can be hundreds of times larger.
const SCRATCH_BYTES: usize = 16 * 1024;
/// The capacity of the output queue that is kept between steps.
const SPARE_WORK: usize = 64;
/// The maximum number of outputs per step, including those caused by looped-back messages. Each
/// such message causes a bounded number of outputs and never itself, so reaching this limit
/// indicates an infinite loop.
const MAX_OUTPUTS_PER_STEP: usize = 1 << 20;

const GATE_IS_FULL: &str = "B1: the disk is stalled, and too many messages are waiting for it";
const TOO_LONG_TO_SEND: &str = "B1: not sent, because the message exceeds the size limit";
const KEY_RETIRED: &str = "D18: not signed, because this key may no longer vote";
const INVALID_EPOCH_PROOF: &str = "H10: the epoch change proof is invalid; waiting for another one";
const INVALID_EVIDENCE: &str = "X1: the evidence does not prove misbehaviour";

impl Replica {
    /// Processes the protocol's outputs until none remain, including those caused by looping back
    /// this replica's own messages.
    pub(crate) fn process_outputs(&mut self, at: StepTime, actions: &mut Vec<Action>) {
        let mut done = 0usize;
        while let Some(output) = self.work.pop_front() {
            done += 1;
            assert!(done <= MAX_OUTPUTS_PER_STEP, "a step did not terminate");
            match output {
                Output::Send { to, draft, after } => match self.gate.admit(Outgoing { to, draft }, after) {
                    GateDecision::Free(outgoing) => self.send(at, outgoing, actions),
                    GateDecision::Withheld => {
                        self.counters.withheld = self.counters.withheld.saturating_add(1);
                    }
                    GateDecision::Full => ignore(self.me, GATE_IS_FULL, actions),
                },
                other => self.emit_action(other, actions),
            }
        }
        self.work.shrink_to(SPARE_WORK);
    }

    /// Converts an output other than a message into an action.
    fn emit_action(&mut self, output: Output, actions: &mut Vec<Action>) {
        let action = match output {
            Output::Send { .. } => unreachable!("send actions are handled earlier"),
            Output::Persist { records, ticket } => Action::Write { ticket, records },
            Output::Commit(block) => Action::ToLedger(ToLedger::Ordered(block)),
            Output::Forwarded { sequence, requests } => {
                Action::ToLedger(ToLedger::Forwarded { sequence, requests })
            }
            Output::Certified(certificate) => Action::ToLedger(ToLedger::Certified(certificate)),
            Output::Ended(_) if self.has_ended => return,
            // H10: wait for a valid proof, because replicas that reject it would stay in the old
            // epoch.
            Output::Ended(proof) if !self.intake.checker().is_epoch_change_valid(&proof) => {
                return ignore(self.me, INVALID_EPOCH_PROOF, actions);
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
            Output::StableLogged(sequence) => Action::ToLedger(ToLedger::StableLogged(sequence)),
            Output::Preview(block) => Action::ToLedger(ToLedger::Preview(block)),
            Output::Refuse { session, nonce, busy } => Action::Refuse { session, nonce, busy },
            Output::Accuse(evidence) => match self.charge(&evidence) {
                Some(charge) => Action::Accuse { evidence, charge },
                // B4: invalid evidence is ignored and must not cause a panic.
                None => return ignore(self.me, INVALID_EVIDENCE, actions),
            },
            Output::Note(note) => Action::Note(note),
        };
        actions.push(action);
    }

    fn charge(&self, evidence: &Evidence) -> Option<Charge> {
        evidence.charge(self.quorum, self.epoch)
    }

    /// Signs and sends a message, and loops it back to the protocol. The resulting outputs are
    /// queued after the existing ones.
    fn send(&mut self, at: StepTime, outgoing: Outgoing, actions: &mut Vec<Action>) {
        let Outgoing { to, draft } = outgoing;
        if !self.rules.may_sign(&draft) {
            return ignore(self.me, KEY_RETIRED, actions);
        }
        // N16: a replica counts its own message once it is signed. Complete messages are already
        // known to it, and looping back a fetch would make it ask itself.
        let is_counted = !matches!(draft, Draft::Ready(_) | Draft::Fetch(_));
        if let Recipients::One(peer) = to
            && let Draft::Fetch(Fetch::Range { .. } | Fetch::Block { .. }) = &draft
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

    /// Encodes a message once for all recipients, and emits the send action.
    fn dispatch(&mut self, to: Recipients, message: &mut Message, actions: &mut Vec<Action>) {
        let mut bytes = std::mem::take(&mut self.scratch);
        bytes.reserve(expected_bytes(message));
        encode_into(message, &mut bytes);
        if bytes.len() > MAX_MESSAGE_BYTES
            && let Message::Propose(propose) = message
        {
            // N9: send an oversized proposal without its batches. Peers fetch the ones that they
            // lack.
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

/// Estimates a message's encoded size. This avoids repeated reallocation for proposals, which reach
/// hundreds of kilobytes under load.
fn expected_bytes(message: &Message) -> usize {
    let Message::Propose(propose) = message else { return USUAL_BYTES };
    // `USUAL_BYTES` covers the header and the two signatures.
    let batches = propose.batches.iter().zip(propose.header.body.batches.iter());
    USUAL_BYTES + batches.map(|(_, named)| named.bytes as usize).sum::<usize>()
}

/// Returns true if a message should use the priority connection, which bulk data never blocks.
/// Proposals always do, because every replica waits for them and they must not queue behind a state
/// transfer.
const fn is_urgent(message: &Message, bytes: usize) -> bool {
    message.is_urgent() || matches!(message, Message::Relay(_)) && bytes <= URGENT_RELAY_BYTES
}

/// V25: returns true if a frame must not wait in a queue for a later connection. A peer counts a
/// SUSPECT from its arrival, when its sender may have withdrawn it long ago.
#[must_use]
pub fn is_perishable(frame: &[u8]) -> bool {
    frame.first() == Some(&(MessageType::Suspect as u8))
}

#[cfg(test)]
mod tests {
    use super::*;
    use outvote_types::{ReplicaId, Signature, Signed, Suspect, TimeoutCertificate, View};

    #[test]
    fn a_suspicion_is_perishable_but_its_certificate_is_not() {
        let body = Suspect { view: View(1), replica: ReplicaId(2) };
        let suspect = Message::Suspect(Signed { body, signature: Signature([0; 64]) });
        let timeout = Message::Timeout(TimeoutCertificate { view: View(1), votes: BoundedVec::default() });
        assert!(is_perishable(&encode(&suspect)));
        assert!(!is_perishable(&encode(&timeout)));
    }
}
