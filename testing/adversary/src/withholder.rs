//! A liar that withholds its votes, blocks and state, while advertising that it has them.

use crate::context::{LiarContext, read, send};
use crate::liar::Liar;
use outvote_replica::{Action, Event, Recipients};
use outvote_types::{
    BoundedVec, Certificate, Data, Digest, Instant, Message, Phase, Rank, ReplicaId, Sequence, Signature,
    Signed, Status, ToLedger, Vote,
};
use std::collections::BTreeMap;

/// The maximum number of blocks whose PREPARE votes are tracked.
const BLOCKS_MAX: usize = 1_024;
/// The maximum number of hoarded certificates, which is more than a replica fetches at once.
const CERTIFICATES_MAX: usize = 128;
/// The minimum interval between sending the hoarded certificates, in microseconds.
const SHOWS_EVERY_US: u64 = 250_000;

/// The first byte of each message type's frame.
const PROPOSE: u8 = 0;
const PREPARE: u8 = 1;
const COMMIT: u8 = 2;
const SUSPECT: u8 = 4;
const STATUS: u8 = 9;
const CHECKPOINT: u8 = 10;
const DATA: u8 = 15;
/// The prefix of a DATA frame with a state manifest.
const MANIFEST: [u8; 2] = [DATA, 3];
/// The prefix of a DATA frame that says the requested data is gone.
const GONE: [u8; 2] = [DATA, 5];

/// Votes for only one block per view, and never sends COMMIT.
///
/// While its vote is needed for a quorum, nothing is committed, and it alone has certificates for
/// the other blocks. It then misleads a returning replica with certificates for blocks that the
/// others have discarded, and with the manifest of a state that it never delivers.
#[derive(Default)]
pub struct Withholder {
    /// The PREPARE votes for each block, including its own withheld ones.
    votes: BTreeMap<(Rank, Digest), BTreeMap<ReplicaId, Signature>>,
    certificates: Vec<Certificate>,
    /// The only slot of the latest view for which it sends its vote.
    announced: Option<Rank>,
    shows_at: Instant,
    /// Whether it has sent its state manifest to any peer.
    has_shown: bool,
}

impl Withholder {
    fn count(&mut self, context: &LiarContext, vote: &Signed<Vote>) {
        let Vote { view, sequence, id, replica, .. } = vote.body;
        let votes = self.votes.entry((vote.body.rank(), id)).or_default();
        let is_new = votes.insert(replica, vote.signature).is_none();
        if is_new && votes.len() == context.quorum.quorum() && self.certificates.len() < CERTIFICATES_MAX {
            let votes = votes.iter().map(|(replica, signature)| (*replica, *signature)).collect();
            let votes = BoundedVec::truncated(votes);
            self.certificates.push(Certificate { phase: Phase::Prepare, view, sequence, id, votes });
        }
        if self.votes.len() > BLOCKS_MAX {
            self.votes.pop_first();
        }
    }

    /// Sends a lagging replica certificates for blocks that the others have discarded, which
    /// happens once the view after a block's own view has ended.
    fn show(&mut self, context: &mut LiarContext, now: Instant, status: &Status) {
        let Some(announced) = self.announced.filter(|_| self.shows_at <= now) else { return };
        let is_selected = |certificate: &&Certificate| {
            certificate.rank() > status.rank && certificate.view.next() < announced.view
        };
        let shown = self.certificates.iter().filter(is_selected).cloned();
        let shown: Vec<Message> = shown.map(Message::Certificate).collect();
        if shown.is_empty() {
            return;
        }
        self.shows_at = now.plus(SHOWS_EVERY_US);
        for message in shown {
            // Queue these ahead of the replica's real response. Any that do not fit are sent next
            // time.
            context.keep(now, send(Recipients::One(status.replica), &message), &mut Vec::new());
        }
    }

    /// Returns true if this outgoing message should really be sent.
    fn should_send(&mut self, context: &LiarContext, message: &Message) -> bool {
        let vote = match message {
            Message::Propose(propose) => &propose.prepare,
            Message::Prepare(prepare) => &prepare.vote,
            // As leader, do not ask to be replaced, although nothing is being committed.
            Message::Suspect(suspect) => return !context.leads(suspect.body.view),
            _ => return true,
        };
        self.count(context, vote);
        let rank = vote.body.rank();
        let announced = self.announced.filter(|announced| announced.view >= rank.view).unwrap_or(rank);
        self.announced = Some(announced);
        announced == rank
    }

    /// Returns true if a DATA response is sent unchanged. Most are dropped, and are replaced with
    /// "gone" only after a manifest has been sent, because peers would otherwise never ask for
    /// that.
    fn passes_unchanged(&mut self, to: Recipients, frame: &[u8], out: &mut Vec<Action>) -> bool {
        if frame.starts_with(&MANIFEST) {
            self.has_shown = true;
            return true;
        }
        if self.has_shown && !frame.starts_with(&GONE) {
            out.push(send(to, &Message::Data(Data::Gone { oldest: Sequence(u64::MAX) })));
        }
        frame.starts_with(&GONE)
    }
}

impl Liar for Withholder {
    fn on_event(&mut self, context: &mut LiarContext, now: Instant, event: Event) -> Option<Event> {
        // Check the tag first, to avoid decoding other messages.
        match event.bytes().and_then(<[u8]>::first) {
            // Hide votes from the replica, or it would make progress or raise its lock while the
            // others are stuck.
            Some(&COMMIT) => return None,
            Some(&(PROPOSE | PREPARE | STATUS)) => {}
            _ => return Some(event),
        }
        let is_prepare = match event.message().as_deref() {
            Some(Message::Prepare(prepare)) => {
                self.count(context, &prepare.vote);
                true
            }
            Some(Message::Propose(propose)) => {
                self.count(context, &propose.prepare);
                false
            }
            Some(Message::Status(status)) => {
                self.show(context, now, &status.body);
                false
            }
            _ => false,
        };
        (!is_prepare).then_some(event)
    }

    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        if let Action::ToLedger(ToLedger::Ordered(block)) = &action {
            // Certificates for committed sequence numbers can no longer mislead anybody.
            let agreed = block.block.header.body.sequence;
            self.certificates.retain(|certificate| certificate.sequence > agreed);
        }
        let Action::Send { to, frame, .. } = &action else { return out.push(action) };
        let is_said = match frame.first() {
            Some(&(PROPOSE | PREPARE | SUSPECT)) => {
                read(frame).is_some_and(|message| self.should_send(context, &message))
            }
            Some(&(COMMIT | CHECKPOINT)) => false,
            Some(&DATA) => self.passes_unchanged(*to, frame, out),
            _ => true,
        };
        if is_said {
            out.push(action);
        }
    }
}
