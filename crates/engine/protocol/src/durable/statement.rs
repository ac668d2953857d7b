//! Extracts from any message the signed statements that bind their signers (D18).

use outvote_types::{
    Certificate, Data, Header, Message, NewView, NewViewBody, Reminder, ReplicaId, Signature, Signed,
    ViewChangeHead, Vote,
};

/// A signed statement that its signer must never contradict. Its signature was verified with the
/// enclosing message.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Statement<'a> {
    /// A PREPARE or COMMIT vote, on its own or in a certificate.
    Vote(Vote, &'a Signature),
    /// A proposed header. The leader always signs a PREPARE of the same rank with it.
    Header(&'a Header),
    /// The head of a VIEWCHANGE, on its own or in a NEWVIEW.
    Head(&'a Signed<ViewChangeHead>),
    /// The signed body of a NEWVIEW.
    Opening(&'a NewViewBody),
}

impl Statement<'_> {
    pub(crate) const fn signer(&self) -> ReplicaId {
        match self {
            Self::Vote(vote, _) => vote.replica,
            Self::Header(header) => header.leader,
            Self::Head(head) => head.body.replica,
            Self::Opening(body) => body.leader,
        }
    }
}

/// Calls `see` for every statement in a message.
pub(crate) fn of_message<'a>(message: &'a Message, see: &mut impl FnMut(Statement<'a>)) {
    match message {
        Message::Propose(propose) => {
            see(Statement::Header(&propose.header.body));
            of_vote(&propose.prepare, see);
        }
        Message::Prepare(prepare) => {
            see(Statement::Header(&prepare.header.body));
            of_vote(&prepare.vote, see);
        }
        Message::Commit(vote) => of_vote(vote, see),
        Message::Certificate(certificate) => of_certificate(certificate, see),
        Message::ViewChange(change) => {
            see(Statement::Head(&change.head));
            change.certificate.iter().for_each(|certificate| of_certificate(certificate, see));
        }
        Message::NewView(new_view) => of_new_view(new_view, see),
        Message::Data(Data::Block(block)) => see(Statement::Header(&block.header.body)),
        Message::Data(Data::Range { blocks, certificate }) => {
            blocks.iter().for_each(|block| see(Statement::Header(&block.header.body)));
            of_certificate(certificate, see);
        }
        Message::Reminder(reminder) => of_reminder(reminder, see),
        // D18: SUSPECT, STATUS, HEARTBEAT and CHECKPOINT cannot reveal lost voting state.
        _ => {}
    }
}

pub(crate) fn of_certificate<'a>(certificate: &'a Certificate, see: &mut impl FnMut(Statement<'a>)) {
    for (replica, signature) in certificate.votes.iter() {
        see(Statement::Vote(certificate.vote_of(*replica), signature));
    }
}

pub(crate) fn of_new_view<'a>(new_view: &'a NewView, see: &mut impl FnMut(Statement<'a>)) {
    see(Statement::Opening(&new_view.signed.body));
    new_view.signed.body.heads.iter().for_each(|head| see(Statement::Head(head)));
    new_view.certificate.iter().for_each(|certificate| of_certificate(certificate, see));
}

fn of_reminder<'a>(reminder: &'a Reminder, see: &mut impl FnMut(Statement<'a>)) {
    [&reminder.prepare, &reminder.commit].into_iter().flatten().for_each(|vote| of_vote(vote, see));
    reminder.head.iter().for_each(|head| see(Statement::Head(head)));
}

fn of_vote<'a>(vote: &'a Signed<Vote>, see: &mut impl FnMut(Statement<'a>)) {
    see(Statement::Vote(vote.body, &vote.signature));
}
