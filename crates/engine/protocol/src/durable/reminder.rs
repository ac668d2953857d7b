//! Remembers each peer's highest votes and sends them back to that peer, so that it can detect an
//! old copy of its disk (D22).

use crate::durable::statement::{self, Statement};
use crate::limits::REMINDER_REPEATS;
use crate::output::Recipients;
use crate::replica::Replica;
use alloc::boxed::Box;
use alloc::vec::Vec;
use outvote_types::{Message, Phase, Reminder, ReplicaId, Status};

/// One replica's highest verified PREPARE, COMMIT and VIEWCHANGE head. B2: one of each kind
/// suffices, because a disk that accounts for the highest also accounts for all lower ones.
#[derive(Clone, Debug, Default)]
pub(crate) struct HighestStatements(Reminder);

impl HighestStatements {
    pub(crate) fn keep(&mut self, statement: &Statement<'_>) {
        match statement {
            Statement::Vote(vote, signature) => {
                let place = match vote.phase {
                    Phase::Prepare => &mut self.0.prepare,
                    Phase::Commit => &mut self.0.commit,
                };
                if place.as_ref().is_none_or(|held| held.body.rank() < vote.rank()) {
                    *place = Some(outvote_types::Signed::new(*vote, **signature));
                }
            }
            Statement::Head(head) => {
                let held = self.0.head.as_ref().map(|held| (held.body.view, held.body.rank));
                if held.is_none_or(|held| held < (head.body.view, head.body.rank)) {
                    self.0.head = Some((*head).clone());
                }
            }
            // Not needed: a header comes with its leader's PREPARE, and a NEWVIEW with its leader's
            // head.
            Statement::Header(_) | Statement::Opening(_) => {}
        }
    }

    /// Returns true if `status` suggests that the signer has forgotten one of these statements.
    /// Also returns true if the signer restarted in the view of its last PREPARE, because STATUS
    /// does not show whether its lease covers that vote.
    fn exceed(&self, status: &Status) -> bool {
        let Reminder { prepare, commit, head } = &self.0;
        let abstains_in = |view| view == status.view && status.sitting_out;
        prepare.as_ref().is_some_and(|vote| vote.body.view > status.view || abstains_in(vote.body.view))
            || commit.as_ref().is_some_and(|vote| vote.body.rank() > status.rank)
            || head.as_ref().is_some_and(|head| head.body.view > status.view || head.body.rank > status.rank)
    }

    fn message(&self) -> Option<Message> {
        self.0.signer().map(|_| Message::Reminder(Box::new(self.0.clone())))
    }
}

/// The reminder sent to a peer when it connected. It is kept for repeating, because it may have
/// been lost, and the peer's newer votes replace the ones that it may have forgotten.
#[derive(Debug, Default)]
pub(crate) struct SentReminder {
    statements: HighestStatements,
    again: u32,
}

impl SentReminder {
    /// Returns the reminder again, or `None` once it has been repeated often enough.
    fn repeat(&mut self) -> Option<Message> {
        self.again = self.again.checked_sub(1)?;
        self.statements.message()
    }
}

impl Replica {
    /// D22: records the peers' statements in a verified message, so that this replica remembers
    /// every signer that it relies on.
    pub(crate) fn remember_statements(&mut self, message: &Message) {
        let me = self.config.me;
        let peers = &mut self.peers;
        statement::of_message(message, &mut |statement| {
            if let Some(peer) = peers.get_mut(statement.signer().index()).filter(|_| statement.signer() != me)
            {
                peer.statements.keep(&statement);
            }
        });
    }

    /// D22: sends a newly connected peer its own statements. This precedes all retransmissions, so
    /// that the peer can detect an old copy of its disk before it votes.
    pub(crate) fn remind(&mut self, peer: ReplicaId) {
        let Some(state) = self.peers.get_mut(peer.index()) else { return };
        state.shown = SentReminder { statements: state.statements.clone(), again: REMINDER_REPEATS };
        if let Some(reminder) = state.statements.message() {
            self.send_ready(Recipients::One(peer), reminder);
        }
    }

    /// H16: sends a reminder before every STATUS from epoch 1 on, regardless of connection events.
    /// A peer that is entering the epoch treats a STATUS as proof that it has been reminded.
    pub(crate) fn remind_before_status(&mut self, to: Recipients) {
        if self.config.committee.epoch.0 == 0 {
            return;
        }
        for peer in
            self.quorum.members().filter(|peer| [Recipients::Others, Recipients::One(*peer)].contains(&to))
        {
            if let Some(reminder) = self.peers.get(peer.index()).and_then(|peer| peer.statements.message()) {
                self.send_ready(Recipients::One(peer), reminder);
            }
        }
    }

    /// D22: returns the reminders to include in the response to this STATUS.
    pub(crate) fn reminders_for(&mut self, status: &Status) -> Vec<Message> {
        let Some(peer) = self.peers.get_mut(status.replica.index()) else { return Vec::new() };
        let exceeding = peer.statements.message().filter(|_| peer.statements.exceed(status));
        peer.shown.repeat().into_iter().chain(exceeding).collect()
    }
}
