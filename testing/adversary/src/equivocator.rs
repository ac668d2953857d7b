//! A liar that equivocates: it sends conflicting signed messages to two halves of the cluster.

use crate::context::{LiarContext, read, send_each};
use crate::liar::Liar;
use outvote_replica::{Action, Event, Recipients};
use outvote_types::{
    BoundedVec, Digest, Instant, Message, NewView, NewViewBody, Phase, Prepare, Propose, Rank, ReplicaId,
    Sequence, SignedHeader, View, ViewChangeHead, Vote, merkle,
};
use std::collections::BTreeMap;

/// The number of slots whose headers are remembered, in order to vote for both blocks of a slot.
const MAX_SLOTS: usize = 64;

/// Signs two proposals and two votes for each slot, and two NEWVIEW messages for each view.
#[derive(Default)]
pub struct Equivocator {
    seen: BTreeMap<(View, Sequence), Vec<SignedHeader>>,
}

impl Equivocator {
    fn remember(&mut self, header: &SignedHeader) {
        let slot = self.seen.entry((header.body.view, header.body.sequence)).or_default();
        if slot.len() < 2 && slot.iter().all(|known| known.body != header.body) {
            slot.push(header.clone());
        }
        if self.seen.len() > MAX_SLOTS {
            self.seen.pop_first();
        }
    }

    fn propose(&mut self, context: &LiarContext, propose: Box<Propose>, out: &mut Vec<Action>) {
        let view = propose.header.body.view;
        let mut body = propose.header.body.clone();
        let mut batches = propose.batches.clone();
        // Changing only the timestamp is enough to make a different block.
        body.time = body.time.next();
        if is_federated(context) {
            // In crash-tolerant mode both blocks get committed, so make the fork visible by
            // emptying one.
            body.batches = BoundedVec::default();
            batches = BoundedVec::default();
            body.payload_root = merkle::root(&[]);
        }
        let vote =
            Vote { phase: Phase::Prepare, view, sequence: body.sequence, id: body.id(), replica: context.me };
        let other = Propose { header: context.sign(body), prepare: context.sign(vote), batches };
        self.remember(&propose.header);
        self.remember(&other.header);
        let votes = [propose.prepare.body, vote];
        let other = Message::Propose(Box::new(other));
        let first = Message::Propose(propose);
        send_each(context.others(), out, |peer| {
            Some(if context.is_in_second_half(peer, view) { other.clone() } else { first.clone() })
        });
        if is_federated(context) {
            // Send COMMIT immediately, so that both halves commit before they can compare blocks.
            let commit = |vote| Message::Commit(context.sign(Vote { phase: Phase::Commit, ..vote }));
            let [first, other] = votes.map(commit);
            send_each(context.others(), out, |peer| {
                Some(if context.is_in_second_half(peer, view) { other.clone() } else { first.clone() })
            });
        }
    }

    fn prepare(&mut self, context: &LiarContext, prepare: Box<Prepare>, out: &mut Vec<Action>) {
        self.remember(&prepare.header);
        let view = prepare.header.body.view;
        let slot = self.seen.get(&(view, prepare.header.body.sequence));
        let other = slot.and_then(|slot| slot.iter().find(|header| header.body != prepare.header.body));
        let other = other.map(|header| {
            let vote = Vote { id: header.body.id(), ..prepare.vote.body };
            Message::Prepare(Box::new(Prepare { vote: context.sign(vote), header: header.clone() }))
        });
        let first = Message::Prepare(prepare);
        send_each(context.others(), out, |peer| match &other {
            Some(other) if context.is_in_second_half(peer, view) => Some(other.clone()),
            _ => Some(first.clone()),
        });
    }

    fn new_view(&self, context: &LiarContext, opened: Box<NewView>, out: &mut Vec<Action>) {
        let body = &opened.signed.body;
        let view = body.view;
        // Build a second NEWVIEW in which this replica's head claims a lower lock. It is used only
        // if the other heads still give the same base.
        let heads = body.heads.iter().map(|head| {
            if head.body.replica != context.me {
                return head.clone();
            }
            let rank = Rank { sequence: Sequence(0), ..Rank::default() };
            context.sign(ViewChangeHead { rank, id: Digest::ZERO, ..head.body })
        });
        let heads = BoundedVec::truncated(heads.collect());
        let other = NewViewBody { view, leader: context.me, heads };
        let other = (other.base() == body.base() && other != *body).then(|| {
            let certificate = opened.certificate.clone();
            Message::NewView(Box::new(NewView { signed: context.sign(other), certificate }))
        });
        let first = Message::NewView(opened);
        send_each(context.others(), out, |peer| match &other {
            Some(other) if context.is_in_second_half(peer, view) => Some(other.clone()),
            _ => Some(first.clone()),
        });
    }
}

/// Returns true in crash-tolerant mode, where replicas trust each other and one lie can fork the
/// log.
const fn is_federated(context: &LiarContext) -> bool {
    context.quorum.f() == 0
}

/// Returns a conflicting COMMIT for a block that does not exist.
fn other_commit(vote: &Vote) -> Vote {
    Vote { id: Digest::of(&vote.id.0), ..*vote }
}

impl Liar for Equivocator {
    fn on_event(&mut self, _: &mut LiarContext, _: Instant, event: Event) -> Option<Event> {
        // Check the tag first, to avoid decoding other messages.
        if event.bytes().and_then(<[u8]>::first).is_some_and(|tag| *tag < 2) {
            match event.message().as_deref() {
                Some(Message::Propose(propose)) => self.remember(&propose.header),
                Some(Message::Prepare(prepare)) => self.remember(&prepare.header),
                _ => {}
            }
        }
        Some(event)
    }

    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        let Action::Send { to: Recipients::Others, frame, .. } = &action else {
            out.push(action);
            return;
        };
        match read(frame) {
            Some(Message::Propose(propose)) => self.propose(context, propose, out),
            Some(Message::Prepare(prepare)) => self.prepare(context, prepare, out),
            Some(Message::NewView(opened)) => self.new_view(context, opened, out),
            // These COMMIT votes were already sent with the proposals.
            Some(Message::Commit(vote)) if is_federated(context) && context.leads(vote.body.view) => {}
            Some(Message::Commit(vote)) => {
                let view = vote.body.view;
                let other = Message::Commit(context.sign(other_commit(&vote.body)));
                let first = Message::Commit(vote);
                let second = |peer: ReplicaId| context.is_in_second_half(peer, view);
                send_each(context.others(), out, |peer| {
                    Some(if second(peer) { other.clone() } else { first.clone() })
                });
                // Replicas do not forward COMMIT votes, so send both to one replica to let it catch
                // the lie.
                let witness = context.others().find(|peer| second(*peer));
                send_each(witness.into_iter(), out, |_| Some(first.clone()));
            }
            _ => out.push(action),
        }
    }
}
